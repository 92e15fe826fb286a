#include "cli/client/waiting.h"

#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>

#include "agent/text.h"
#include "cli/client/api_client.h"
#include "hearsay/queries.h"

namespace hearsay::cli {

void add_waiting_options(CLI::App& app, WaitingOptions& options, const std::string& help) {
  auto* wait = app.add_option("--wait", options.wait, help)->type_name("SHARE");
  app.add_option("--timeout", options.timeout, "how long to wait, at most 10m (default: 10s)")
      ->type_name("TIME")
      ->needs(wait);
}

Result<std::chrono::milliseconds> put_waiting(boost::json::object& body, const WaitingOptions& options) {
  if (!options.wait) return kPatience;
  if (const auto wanted = parse_holders(*options.wait); !wanted) return Failure(wanted.error());
  const auto timeout = agent::parse_duration(options.timeout.value_or("10s"));
  if (!timeout || *timeout < std::chrono::milliseconds(1) || *timeout > kQueryTimeoutMax) {
    return fail(Errc::invalid_argument, "\"" + *options.timeout + "\" is not a valid timeout",
                "write for example --timeout 30s, at most 10m");
  }
  const auto whole = std::chrono::duration_cast<std::chrono::milliseconds>(*timeout);
  body["wait"] = *options.wait;
  body["timeout_ms"] = whole.count();
  return kPatience + whole;
}

void print_waiting(Terminal& terminal, const boost::json::value& answer, const WaitingText& options) {
  const auto& wait = at(answer, "wait");
  if (number_at(wait, "members") == 0) return;
  const auto number = [&](const char* key) { return std::to_string(number_at(wait, key)); };
  std::string text = options.done + number("held") + " of " + number("members") + " members after " +
                     agent::duration_text(std::chrono::milliseconds(number_at(wait, "took_ms")));
  if (number_at(wait, "others") > 0) text += "; " + number("others") + options.others;
  text += "\n";
  if (wait.as_object().contains("answers")) {
    text += "cost: " + number("answer_bytes") + " bytes in " + number("answers") + " answers to this agent; " +
            number("question_bytes") + " bytes in " + number("questions") +
            " questions, forwarded like any rumor\n";
  }
  const auto& missing = at(wait, "missing");
  if (at(wait, "error").is_object() && missing.is_array()) {
    for (const auto& name : missing.get_array())
      text +=
          options.missing + printable(std::string_view(name.as_string().data(), name.as_string().size())) + "\n";
    if (const auto& more = at(wait, "more"); more.is_bool() && more.get_bool())
      text += options.missing + "and others\n";
  }
  terminal.out(text);
}

int report_waiting(Terminal& terminal, std::string_view command, const boost::json::value& answer) {
  const auto& error = at(at(answer, "wait"), "error");
  if (!error.is_object()) return kDone;
  return report(terminal, command, {Errc::timed_out, text_at(error, "cause"), text_at(error, "cure")});
}

}  // namespace hearsay::cli
