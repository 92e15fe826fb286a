#include "agent/checks/command_probe.h"

#include <string.h>

#include <utility>

#include "agent/checks/probe_tools.h"
#include "agent/handlers/program.h"
#include "base/duration_text.h"

namespace hearsay::agent {
namespace {

constexpr int kEnvFoundNothing = 127;

// Programs without a path are looked up as a shell does it. That happens in the new process, because the disk may
// hang.
bool has_path(const std::vector<std::string>& run) { return run.front().contains('/'); }
std::vector<std::string> with_path(std::vector<std::string> run) {
  if (!has_path(run)) run.insert(run.begin(), "/usr/bin/env");
  return run;
}

Health health_of_exit(const Ended& ended) {
  if (!ended.error.empty() || ended.signal != 0 || ended.late || ended.status > 1) return Health::critical;
  return ended.status == 1 ? Health::warning : Health::passing;
}

class CommandAttempt final : public Attempt {
 public:
  CommandAttempt(boost::asio::io_context& loop, const CheckDefinition& check)
      : loop_(loop), run_(check.run), timeout_(check.timeout) {}

  void start(Done done) override {
    if (run_.empty()) return done({Health::critical, "there is no program to run"});
    Job job{with_path(run_), {}, {}, timeout_, kCommandMercy / 2};
    program_ = Program::start(
        loop_, ProbeTools::of(loop_).starter(), std::move(job),
        [this, done = std::move(done)](const Ended& ended) { done({health_of_exit(ended), describe_end(ended)}); });
  }

  Probed out_of_time() const override { return {Health::critical, too_slow()}; }

 private:
  std::string too_slow() const {
    return "did not end within " + base::duration_text(timeout_) + ": " + run_.front();
  }

  // What it wrote; before that, what went wrong.
  std::string describe_end(const Ended& ended) const {
    if (!ended.error.empty()) return ended.error;
    std::string text;
    if (ended.late) {
      text = too_slow();
    } else if (ended.signal != 0) {
      text = run_.front() + ": was ended by signal " + std::to_string(ended.signal) + " (" +
             ::strsignal(ended.signal) + ")";
    } else if (ended.status == kEnvFoundNothing && !has_path(run_) && ended.last_words.contains("env: ") &&
               ended.last_words.contains(run_.front())) {
      text = run_.front() + ": the program was not found in the agent's PATH; write its whole path";
    } else if (ended.status != 0) {
      text = run_.front() + ": exit status " + std::to_string(ended.status);
    }
    for (const std::string& said : {ended.well() ? std::string() : ended.last_words, ended.output}) {
      if (!said.empty()) text += (text.empty() ? "" : "\n") + said;
    }
    return text;
  }

  boost::asio::io_context& loop_;
  const std::vector<std::string> run_;
  const Duration timeout_;
  std::shared_ptr<Program> program_;
};

}  // namespace

std::unique_ptr<Attempt> make_command_attempt(boost::asio::io_context& loop, const CheckDefinition& check) {
  return std::make_unique<CommandAttempt>(loop, check);
}

}  // namespace hearsay::agent
