#include "cli/overview/text.h"

#include "cli/client/api_client.h"

namespace hearsay::cli {

std::vector<Cell> sentence_cells(const api::Summary& summary) {
  std::vector<Cell> cells;
  for (const auto& part : summary.parts) {
    if (!cells.empty()) cells.back().text += ",";
    const std::string& level = part.level;
    const Style style = level == "bad" ? Style::bad : level == "warn" ? Style::warn : Style::good;
    cells.push_back({printable(part.text), style});
  }
  return cells;
}

std::string sentence_text(const api::Summary& summary, const Terminal& terminal) {
  std::string out;
  for (const Cell& cell : sentence_cells(summary))
    out += (out.empty() ? "" : " ") + terminal.paint(cell.style, cell.text);
  return out + "\n";
}

Cell status_cell(const api::Member& member) {
  const std::string status = printable(member.status);
  if (member.unreachable_age_ms) return {status + " (unreachable)", Style::warn};
  const std::string reason = member.excuse ? member.excuse->reason : "";
  const std::string note = reason == "restarts" ? " (restarts)" : reason.empty() ? "" : " (paused)";
  return {status + note, style_of(status)};
}

Style style_of_kind(std::string_view kind) {
  if (kind == "joined" || kind == "refuted") return Style::good;
  if (kind == "failed" || kind == "conflict" || kind == "defunct") return Style::bad;
  if (kind == "suspected" || kind == "confirmed" || kind == "excused" || kind == "restarted" || kind == "link" ||
      kind == "leaving" || kind == "warning")
    return Style::warn;
  return kind == "command" || kind == "evidence" ? Style::dim : Style::plain;
}

}  // namespace hearsay::cli
