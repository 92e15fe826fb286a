#include "cli/client/api_client.h"

#include <algorithm>

#include <boost/json/value.hpp>
#include <iostream>
#include <iterator>

#include "agent/config/config.h"
#include "base/base64.h"
#include "http/json.h"
#include "http/message.h"
#include "runtime/disk/file.h"

namespace hearsay::cli {

Result<ApiClient> ApiClient::create(const ClientOptions& options) {
  const std::uint16_t port = http::is_https(options.http) ? agent::kHttpsPort : agent::kHttpPort;
  auto endpoint = http::parse_endpoint(options.http, port, {options.ca_file, "", "", "--ca-file"});
  if (!endpoint) return Failure(endpoint.error());
  std::string token;
  if (!options.token_file.empty()) {
    auto text = disk::read_text_file(options.token_file);
    if (!text) return Failure(text.error());
    if (text->find('\0') != std::string::npos)
      return fail(Errc::invalid_argument, options.token_file + " holds no token",
                  "if it is in UTF-16, save it as UTF-8");
    token = text->substr(0, text->find_first_of("\r\n"));
  }
  return ApiClient(std::move(*endpoint), std::move(token));
}

Error ApiClient::with_cure(Error error) {
  if (error.code == Errc::unreachable && error.cure.empty()) {
    error.cure = "Is one running? `hearsay agent` starts one; --http ADDR or HEARSAY_HTTP_ADDR names another.";
  }
  return error;
}

Result<http::Response> ApiClient::fetch(const http::Call& call) const {
  auto response = client_.call(call);
  if (!response) return Failure(with_cure(response.error()));
  if (response->status < 400) return response;
  Error error = http::error_of(*response);
  if (!response->body.starts_with('{'))
    error.cure = "is this the port of `http` or `https`? Consul's API does not take commands";
  return Failure(std::move(error));
}

Result<boost::json::value> ApiClient::call(std::string_view method, std::string target, std::string body,
                                           std::chrono::milliseconds timeout) const {
  const auto response = fetch({std::string(method), std::move(target), std::move(body), timeout});
  if (!response) return Failure(response.error());
  auto value = http::parse_json(response->body);
  if (!value) {
    return fail(Errc::refused, "what answers at " + address() + " is not a hearsay agent: " + value.error().cause,
                "name the agent's address with --http ADDR or HEARSAY_HTTP_ADDR");
  }
  return value;
}

Result<boost::json::object> pairs_of(const std::vector<std::string>& options, const std::string& example) {
  boost::json::object pairs;
  for (const auto& pair : options) {
    const std::size_t equals = pair.find('=');
    if (equals == std::string::npos || equals == 0) {
      return fail(Errc::invalid_argument, "\"" + pair + "\" is not of the form KEY=VALUE",
                  "write for example " + example);
    }
    pairs[http::clean_text(pair.substr(0, equals))] = http::clean_text(pair.substr(equals + 1));
  }
  return pairs;
}

void put_payload(boost::json::object& body, const std::string& word) {
  std::string payload = word;
  if (word == "-") payload.assign(std::istreambuf_iterator<char>(std::cin), {});
  if (http::clean_text(payload) == payload) {
    body["payload"] = payload;
  } else {
    body["base64"] = base::to_base64(as_bytes(payload));
  }
}

std::string members_target(const MemberFilter& who) {
  std::string target = "/v1/members";
  char separator = '?';
  const auto add = [&](const char* key, std::string_view value) {
    target += separator + std::string(key) + "=" + http::percent_encode(value);
    separator = '&';
  };
  for (const auto& status : who.status) add("status", status);
  if (!who.name.empty()) add("name", who.name);
  if (!who.zone.empty()) add("zone", who.zone);
  for (const auto& tag : who.tags) add("tag", tag);
  return target;
}

void print_notes(Terminal& terminal, const boost::json::value& answer) {
  for (const auto& note : list_at(answer, "notes")) {
    if (const auto* text = note.if_string()) terminal.err(printable({text->data(), text->size()}) + "\n");
  }
}

int report(Terminal& terminal, std::string_view command, const Error& error) {
  // A cause may have several lines, for example all faults of a configuration.
  std::string text = "hearsay " + std::string(command) + ": ";
  for (std::size_t begin = 0; begin <= error.cause.size();) {
    const std::size_t end = std::min(error.cause.find('\n', begin), error.cause.size());
    text += (begin == 0 ? "" : "  ") + printable(std::string_view(error.cause).substr(begin, end - begin)) + "\n";
    begin = end + 1;
  }
  if (!error.cure.empty()) text += "  " + printable(error.cure) + "\n";
  terminal.err(text);
  return kFailed;
}

int wrong_usage(Terminal& terminal, std::string_view command, std::string cause, std::string cure) {
  report(terminal, command, {Errc::invalid_argument, std::move(cause), std::move(cure)});
  return kUsage;
}

const boost::json::value& at(const boost::json::value& object, std::string_view key) {
  static const boost::json::value kNothing;
  if (!object.is_object()) return kNothing;
  const auto* found = object.get_object().if_contains(boost::json::string_view(key.data(), key.size()));
  return found == nullptr ? kNothing : *found;
}

std::string text_at(const boost::json::value& object, std::string_view key) {
  const auto& value = at(object, key);
  return value.is_string() ? std::string(value.get_string().data(), value.get_string().size()) : std::string();
}

std::int64_t number_at(const boost::json::value& object, std::string_view key) {
  const auto& value = at(object, key);
  if (value.is_int64()) return value.get_int64();
  return value.is_uint64() ? static_cast<std::int64_t>(value.get_uint64()) : 0;
}

double real_at(const boost::json::value& object, std::string_view key) {
  const auto& value = at(object, key);
  return value.is_number() ? value.to_number<double>() : 0;
}

const boost::json::array& list_at(const boost::json::value& object, std::string_view key) {
  static const boost::json::array kNone;
  const auto& list = at(object, key);
  return list.is_array() ? list.get_array() : kNone;
}

std::string age_text(const boost::json::value& ms) {
  if (!ms.is_int64() && !ms.is_uint64()) return "-";
  const std::int64_t seconds = std::max<std::int64_t>(0, ms.to_number<std::int64_t>() / 1000);
  if (seconds < 120) return std::to_string(seconds) + "s";
  if (seconds < 2 * 3600) return std::to_string(seconds / 60) + "m";
  if (seconds < 2 * 86400) return std::to_string(seconds / 3600) + "h";
  return std::to_string(seconds / 86400) + "d";
}

std::string tags_text(const boost::json::value& tags) {
  std::string out;
  if (!tags.is_object()) return out;
  for (const auto& entry : tags.get_object()) {
    const std::string_view key(entry.key().data(), entry.key().size());
    out += (out.empty() ? "" : ",") + std::string(key) + "=";
    if (entry.value().is_string()) out += std::string_view(entry.value().get_string());
  }
  return printable(out);
}

std::string or_dash(std::string text) { return text.empty() ? "-" : printable(text); }

std::string counted(std::int64_t count, const char* one, const char* many) {
  return std::to_string(count) + " " + (count == 1 ? one : many);
}

std::string listed(const std::vector<std::string>& items) {
  std::string out;
  for (const auto& item : items) out += (out.empty() ? "" : ", ") + item;
  return out;
}

}  // namespace hearsay::cli
