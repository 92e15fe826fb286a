#include "cli/client/follow.h"

#include <optional>

#include "cli/client/api_client.h"
#include "cli/client/incomplete.h"
#include "cli/client/trace.h"

namespace hearsay::cli {
namespace {

// The agent sends something at least every 15 s.
constexpr std::chrono::seconds kSilenceMax{45};
constexpr int kRetryMs = 2000;

}  // namespace

int follow(const ClientOptions& options, const Stream& stream, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, stream.command, client.error());
  const auto say = [&](const std::string& text) { terminal.err("hearsay " + stream.command + ": " + text + "\n"); };
  std::optional<console::Interrupts> own;
  if (stream.interrupts == nullptr) own.emplace();
  const console::Interrupts& interrupts = own ? *own : *stream.interrupts;
  bool ever_open = false;
  bool lost = false;
  std::string refusal;
  for (;;) {
    const http::Call call = stream.request(ever_open);
    const auto ended = client->client().events(
        call, kSilenceMax, interrupts.fd(),
        [&] {
          if (lost) say("connected again" + stream.again);
          ever_open = true;
          lost = false;
        },
        [&](const http::Client::Event& event) {
          trace_answer(call, 200, event.name, event.data);
          if (event.name == "bye") say("the agent stops");
          return event.name == "bye" || stream.take(event);
        },
        &warn_if_incomplete);
    if (ended || interrupts.wait(0)) return kDone;
    if (!ever_open && !stream.patient) return report(terminal, stream.command, ApiClient::with_cure(ended.error()));
    const bool is_refused = ended.error().code == Errc::refused;
    const bool is_new = std::exchange(refusal, is_refused ? ended.error().cause : "") != refusal && is_refused;
    if (!lost || is_new) say(printable(ended.error().cause) + "; trying again every 2 s, Ctrl-C exits");
    lost = true;
    if (interrupts.wait(kRetryMs)) return kDone;
  }
}

int follow(const ClientOptions& options, unsigned last, const std::function<void(const std::string&)>& show,
           Terminal& terminal) {
  const auto take = [&](const http::Client::Event& event) {
    if (event.name == "notice") {
      show(event.data);
    } else if (event.name == "dropped") {
      const auto count = api::parse<api::Dropped>(event.data).dropped;
      terminal.err("hearsay monitor: " + std::to_string(count) +
                   " notices are missing here: this reader was too slow\n");
    }
    return true;
  };
  const auto target = [last](bool again) { return api::call_of(api::kMonitor, {again ? 0 : last}); };
  return follow(options, {"monitor", target, take, "; `hearsay members` shows what has changed meanwhile"},
                terminal);
}

}  // namespace hearsay::cli
