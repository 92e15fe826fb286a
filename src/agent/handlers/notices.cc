#include "agent/handlers/notices.h"

#include "base/duration_text.h"

namespace hearsay::agent {
namespace {

constexpr std::size_t kShellLineBytesShown = 120;

std::chrono::milliseconds in_ms(Duration duration) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(duration);
}

}  // namespace

void HandlerEnded::fields(Fields& to) const {
  to.text("program", program);
  to.text("news", news);
  to.flag("well", ended.well());
  to.number("status", static_cast<std::uint64_t>(ended.status));
  to.number("signal", static_cast<std::uint64_t>(ended.signal));
  to.flag("late", ended.late);
  to.number("took_ms", static_cast<std::uint64_t>(in_ms(ended.took).count()));
  to.text("last_words", ended.last_words);
  if (!ended.error.empty()) to.text("fault", ended.error);
}

std::string HandlerEnded::line() const {
  if (!ended.error.empty()) return program + " did not start on " + news + ": " + ended.error;
  const std::string after = " after " + base::duration_text(in_ms(ended.took)) + " on " + news;
  std::string words = ended.last_words.empty() ? "" : ": " + ended.last_words;
  if (!shell_line.empty()) words += " (it runs `" + shell_line.substr(0, kShellLineBytesShown) + "`)";
  if (ended.hurried) {
    return program + " was ended" + after +
           ": this agent is exiting, and stops its programs; `setsid -f` starts one that stays" + words;
  }
  if (ended.late) return program + " was ended" + after + ": its time was up" + words;
  if (ended.signal != 0) return program + " was killed by signal " + std::to_string(ended.signal) + after + words;
  return program + " exited with status " + std::to_string(ended.status) + after + (ended.status == 0 ? "" : words);
}

void HandlerWarning::fields(Fields& to) const {
  to.text("program", program);
  to.text("warning", text);
}

void HandlerFigures::fields(Fields& to) const {
  to.number("running", running, "programs of [[on]] that run");
  to.number("waiting", waiting, "updates that wait for them");
  to.number("ended_total", ended, "programs of [[on]] that exited, successfully or not, or could not be started");
  to.number("failures_total", failures, "those that did not exit with status 0");
  to.number("late_total", late, "those that timed out");
  to.number("dropped_total", dropped, "updates that no program ran for: too many waited, or they waited too long");
  to.number("run_ms_total", static_cast<std::uint64_t>(in_ms(took).count()), "how long they ran, all together");
}

std::string HandlerFigures::line() const {
  return std::to_string(running) + " handlers run, " + std::to_string(waiting) + " updates are waiting";
}

}  // namespace hearsay::agent
