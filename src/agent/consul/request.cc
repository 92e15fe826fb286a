#include "agent/consul/request.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <charconv>
#include <cmath>

#include "api/route.h"
#include "base/ascii.h"
#include "base/duration_text.h"
#include "base/words.h"
#include "http/json.h"

namespace hearsay::agent::consul {
namespace {

// Parameters that say how to answer, not what. Go's client adds them to all requests.
constexpr std::string_view kManner = "token index wait stale consistent cached max_stale leader";
// Some clients send all parameters that they know, and leave those empty that were not set.
constexpr std::string_view kEmptyMeansNothing = "filter near node-meta peer tag node service note reason segment";

bool is_among(std::string_view name, std::string_view names) {
  while (!names.empty()) {
    const std::string_view next = names.substr(0, names.find(' '));
    if (next == name) return true;
    names.remove_prefix(std::min(next.size() + 1, names.size()));
  }
  return false;
}

// "1.8416055979102e+15". A client that does not encode the plus has sent a space.
std::optional<std::uint64_t> read_rounded_index(std::string text) {
  std::ranges::replace(text, ' ', '+');
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const bool is_whole = number >= 0 && number < 0x1p64 && number == std::floor(number);
  if (error != std::errc() || end != text.data() + text.size() || !is_whole) return std::nullopt;
  return static_cast<std::uint64_t>(number);
}

// Consul takes these for parameters that were not given.
bool has_unknown_value(const http::Request& request, const std::string& name, const std::string& value,
                       bool can_wait) {
  if (value.empty()) return false;
  if (name == "format") return value != "text" && value != "json";
  if (name == "replace-existing-checks") return !read_switch(request, name);
  if (name == "index") return !can_wait && !read_rounded_index(value);
  return name == "wait" && !can_wait && !base::parse_duration(value);
}

}  // namespace

http::Response text_answer(unsigned status, std::string text) {
  return {status, "text/plain; charset=utf-8", std::move(text), {}};
}

http::Response error_answer(const Error& error) {
  if (error.is_forbidden) return text_answer(403, "Permission denied: " + http::clean_text(describe(error)));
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

std::vector<std::string> remove_ignored_parameters(http::Request& request, std::string_view understood,
                                                   bool can_wait) {
  std::vector<std::string> ignored;
  http::Fields kept;
  for (const auto& [name, value] : request.query) {
    const bool is_known =
        is_among(name, understood) || is_among(name, kManner) || is_among(name, "dc pretty ns partition");
    if (is_known && !has_unknown_value(request, name, value, can_wait)) {
      kept.emplace_back(name, value);
    } else if (!value.empty() || !is_among(name, kEmptyMeansNothing)) {
      ignored.push_back(name.substr(0, name.find('=')));  // a client that encodes too much has its token there
    }
  }
  request.query = std::move(kept);
  // Consul skips them, too, but its clients may believe that they protect a write.
  for (const char* field : api::kPreconditionFields) {
    const std::string condition = base::lower_case(field);
    if (request.method != "GET" && request.field(condition)) ignored.emplace_back(condition);
  }
  return ignored;
}

std::optional<http::Response> refuse_parameters(const http::Request& request) {
  for (const auto& [parameter, field] :
       {std::pair("ns", "x-consul-namespace"), {"partition", "x-consul-partition"}}) {
    for (const auto& value : {request.parameter(parameter), request.field(field)}) {
      if (value && !value->empty() && *value != "default")
        return text_answer(400, std::string("hearsay has no namespaces or partitions; leave out ?") + parameter);
    }
  }
  for (const char* other : {"stale", "cached"}) {
    if (has(request, other) && has(request, "consistent"))
      return text_answer(400,
                         std::string("Cannot specify ?") + other + " with ?consistent, conflicting semantics.");
  }
  if (const std::string age = value_of(request, "max_stale"); !age.empty() && !base::parse_duration(age))
    return text_answer(400, "Invalid max_stale value");
  return std::nullopt;
}

http::Response no_such_datacenter() { return text_answer(500, "No path to datacenter"); }

http::Request essence_of(const http::Request& request) {
  http::Request essence;
  essence.path = request.path;
  for (const auto& parameter : request.query) {
    if (!is_among(parameter.first, kManner) && parameter.first != "hash") essence.query.push_back(parameter);
  }
  if (request.path.starts_with("/v1/agent/health/") &&
      request.field("accept").value_or("").starts_with("text/plain"))
    essence.query.emplace_back("format", "text");
  essence.target = http::percent_encode(request.path);
  for (const auto& [name, value] : essence.query) essence.target += "&" + name + "=" + http::percent_encode(value);
  return essence;
}

Result<Patience> read_patience(const http::Request& request) {
  constexpr Duration kWaitMax = std::chrono::minutes(10);
  Patience patience;
  if (const auto index = value_of(request, "index"); !index.empty()) {
    const auto exact = base::to_number<std::uint64_t>(index);
    const auto number = exact ? exact : read_rounded_index(index);
    patience.is_rounded = !exact;
    if (!number) return fail(Errc::invalid_argument, "Invalid index");
    patience.index = *number;
  }
  if (const std::string hash = value_of(request, "hash"); !hash.empty()) {
    patience = {};  // the index stays 0 if no answer has had this hash
    std::from_chars(hash.data(), hash.data() + hash.size(), patience.index, 16);
  }
  if (const auto wait = value_of(request, "wait"); !wait.empty()) {
    const auto duration = base::parse_duration(wait);
    if (!duration) return fail(Errc::invalid_argument, "Invalid wait time");
    if (*duration > Duration::zero()) patience.wait = std::min(*duration, kWaitMax);
  }
  return patience;
}

}  // namespace hearsay::agent::consul
