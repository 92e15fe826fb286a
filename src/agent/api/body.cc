#include "agent/api/body.h"

#include "agent/api/views.h"
#include "base/base64.h"
#include "http/json.h"

namespace hearsay::agent {

namespace json = boost::json;

Result<void> read_entries(const std::string& body, const std::string& cure, const TakeEntry& take) {
  const auto wrong = [&](const std::string& cause) { return fail(Errc::invalid_argument, cause, cure); };
  const auto parsed = http::parse_body(body);
  if (!parsed) return wrong(parsed.error().cause);
  for (const auto& entry : parsed->get_object()) {
    const std::string_view key(entry.key().data(), entry.key().size());
    const auto taken = take(key, entry.value());
    if (!taken) return wrong(taken.error().cause);
    if (!*taken) return wrong(in_quotes(key) + " in the body is unknown, or has the wrong type");
  }
  return {};
}

Result<void> read_parameters(const http::Request& request, const std::string& cure, const TakeParameter& take) {
  for (const auto& [name, value] : request.query) {
    const auto taken = take(name, value);
    if (!taken) return fail(Errc::invalid_argument, taken.error().cause, cure);
    if (!*taken) return fail(Errc::invalid_argument, "there is no parameter " + in_quotes(name), cure);
  }
  return {};
}

http::Response bad_request(std::string cause, std::string cure) {
  return http::error_response(Error{Errc::invalid_argument, std::move(cause), std::move(cure)});
}

Result<bool> take_payload(std::string_view key, const boost::json::value& value,
                          std::optional<std::string>& payload) {
  if ((key != "payload" && key != "base64") || !value.is_string()) return false;
  if (payload) return fail(Errc::invalid_argument, "the body has two payloads", "");
  const std::string_view text(value.get_string().data(), value.get_string().size());
  if (key == "payload") {
    payload = text;
    return true;
  }
  const auto bytes = base::from_base64(text);
  if (!bytes) return fail(Errc::invalid_argument, "\"base64\" is none", "");
  payload = as_text(*bytes);
  return true;
}

Result<bool> Wait::take(std::string_view key, const boost::json::value& value) {
  if (key == "wait" && value.is_string()) {
    const auto holders = parse_holders({value.get_string().data(), value.get_string().size()});
    if (!holders) return Failure(holders.error());
    wanted = *holders;
  } else if (key == "timeout_ms" && value.is_int64()) {
    constexpr Duration kWaitMax = std::chrono::minutes(10);
    if (value.get_int64() < 1 || value.get_int64() > kWaitMax / std::chrono::milliseconds(1))
      return fail(Errc::invalid_argument, "\"timeout_ms\" is out of range: it is 1 ms to 10 minutes", "");
    timeout = std::chrono::milliseconds(value.get_int64());
  } else {
    return false;
  }
  return true;
}

std::optional<std::string> Wait::fault() const {
  if (!timeout || wanted) return std::nullopt;
  return "there is nothing to wait for: \"timeout_ms\" needs \"wait\"";
}

json::object wait_view(const QueryEnd& end, std::string_view did) {
  std::optional<Error> error;
  if (end.answered < end.needed) {
    error = Error{Errc::timed_out,
                  std::to_string(end.answered) + " of " + std::to_string(end.asked) + " are known to have " +
                      std::string(did) + ", " + std::to_string(end.needed) + " were wanted",
                  end.silent.empty() && end.gone > 0
                      ? std::to_string(end.gone) +
                            " failed or left meanwhile (`hearsay members`); it may reach them when they return"
                      : "look at those that are missing; it may reach them all the same"};
  }
  return {{"needed", end.needed},
          {"held", end.answered},
          {"members", end.asked},
          {"others", end.others},
          {"missing", list_view(end.silent)},
          {"more", end.more},
          {"took_ms", end.took / std::chrono::milliseconds(1)},
          {"error", error ? json::value(error_view(*error)) : json::value()}};
}

}  // namespace hearsay::agent
