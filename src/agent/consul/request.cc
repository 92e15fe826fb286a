#include "agent/consul/request.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "agent/text.h"
#include "http/json.h"

namespace hearsay::agent::consul {

http::Response text_answer(unsigned status, std::string text) {
  return {status, "text/plain; charset=utf-8", std::move(text), {}};
}

http::Response error_answer(const Error& error) {
  const unsigned status = error.code == Errc::invalid_argument ? 400
                          : error.code == Errc::not_found      ? 404
                          : error.code == Errc::too_large      ? 413
                                                               : 500;
  return text_answer(status, http::clean_text(describe(error)));
}

http::Response json_answer(const http::Request& request, const boost::json::value& value) {
  return {200,
          "application/json",
          has(request, "pretty") ? http::pretty(value) + "\n" : boost::json::serialize(value),
          {}};
}

bool has(const http::Request& request, std::string_view parameter) {
  return request.parameter(parameter).has_value();
}

std::optional<bool> read_switch(const http::Request& request, std::string_view parameter) {
  const auto value = request.parameter(parameter);
  if (!value) return false;
  static constexpr std::string_view kOn[] = {"", "1", "t", "T", "true", "TRUE", "True"};
  static constexpr std::string_view kOff[] = {"0", "f", "F", "false", "FALSE", "False"};
  if (std::ranges::find(kOn, *value) != std::end(kOn)) return true;
  return std::ranges::find(kOff, *value) != std::end(kOff) ? std::optional(false) : std::nullopt;
}

std::string value_of(const http::Request& request, std::string_view parameter) {
  return std::string(request.parameter(parameter).value_or(""));
}

std::optional<http::Response> refuse_parameters(const http::Request& request, const std::string& datacenter) {
  const auto dc = value_of(request, "dc");
  if (!dc.empty() && dc != datacenter) return text_answer(500, "No path to datacenter");
  if (has(request, "stale") && has(request, "consistent"))
    return text_answer(400, "Cannot specify ?stale with ?consistent, conflicting semantics.");
  return std::nullopt;
}

Result<Patience> read_patience(const http::Request& request) {
  constexpr Duration kWaitMax = std::chrono::minutes(10);
  Patience patience;
  if (const auto index = value_of(request, "index"); !index.empty()) {
    const auto number = to_number<std::uint64_t>(index);
    if (!number) return fail(Errc::invalid_argument, "Invalid index");
    patience.index = *number;
  }
  if (const auto wait = value_of(request, "wait"); !wait.empty()) {
    const auto duration = parse_duration(wait);
    if (!duration) return fail(Errc::invalid_argument, "Invalid wait time");
    if (*duration > Duration::zero()) patience.wait = std::min(*duration, kWaitMax);
  }
  return patience;
}

}  // namespace hearsay::agent::consul
