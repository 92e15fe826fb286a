#include "cli/overview/text.h"

#include "cli/client/api_client.h"

namespace hearsay::cli {

std::vector<Cell> sentence_cells(const boost::json::value& summary) {
  std::vector<Cell> cells;
  for (const auto& part : list_at(summary, "parts")) {
    if (!cells.empty()) cells.back().text += ",";
    const std::string level = text_at(part, "level");
    const Style style = level == "bad" ? Style::bad : level == "warn" ? Style::warn : Style::good;
    cells.push_back({printable(text_at(part, "text")), style});
  }
  return cells;
}

std::string sentence_text(const boost::json::value& summary, const Terminal& terminal) {
  std::string out;
  for (const Cell& cell : sentence_cells(summary))
    out += (out.empty() ? "" : " ") + terminal.paint(cell.style, cell.text);
  return out + "\n";
}

Cell status_cell(const boost::json::value& member) {
  const std::string status = printable(text_at(member, "status"));
  if (!at(member, "unreachable_age_ms").is_null()) return {status + " (unreachable)", Style::warn};
  const std::string reason = text_at(at(member, "excuse"), "reason");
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

std::string names_at(const boost::json::value& object, std::string_view key) {
  std::vector<std::string> names;
  for (const auto& name : list_at(object, key)) {
    if (name.is_string()) names.push_back(printable(name.get_string()));
  }
  return listed(names);
}

}  // namespace hearsay::cli
