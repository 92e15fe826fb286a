#include "cli/client/api_client.h"

#include <algorithm>

#include <boost/json/value.hpp>
#include <filesystem>
#include <iostream>
#include <iterator>

#include "agent/config/config.h"
#include "api/bytes.h"
#include "base/ascii.h"
#include "cli/client/incomplete.h"
#include "cli/client/trace.h"
#include "http/json.h"
#include "http/message.h"
#include "runtime/disk/file.h"

namespace hearsay::cli {
namespace {

constexpr const char* kOlderAgentCure = "the agent is older than this command: `hearsay info` shows its version";

Result<std::string> read_token_file(const std::string& path) {
  const auto text = disk::read_text_file(path);
  if (!text) return text;
  if (text->contains('\0'))
    return fail(Errc::invalid_argument, path + " holds no token", "if it is in UTF-16, save it as UTF-8");
  return text->substr(0, text->find_first_of("\r\n"));
}

// Agents answer 404 both for a missing key or member and for a path that they do not know. A method that no route
// takes tells the two apart: every release answers it with 405 if it knows the path.
bool lacks_route(http::Client client, const http::Call& call) {
  http::Call probe;
  probe.method = "OPTIONS";
  probe.target = call.target.substr(0, call.target.find('?'));
  probe.timeout = std::min(probe.timeout, call.timeout);
  if (probe.target.ends_with('/')) return false;  // an empty name matches no route in any version
  const auto response = client.call(probe);
  return response && response->status == 404;
}

}  // namespace

Result<ApiClient> ApiClient::create(const ClientOptions& options) {
  const std::uint16_t port = http::is_https(options.http) ? agent::kHttpsPort : agent::kHttpPort;
  auto endpoint = http::parse_endpoint(options.http, port, {options.ca_file, "", "", "--ca-file"});
  if (!endpoint) return Failure(endpoint.error());
  const auto token = options.token_file.empty() ? std::string() : read_token_file(options.token_file);
  if (!token) return Failure(token.error());
  return ApiClient(std::move(*endpoint), options.token_file, *token);
}

http::Client ApiClient::client() const {
  std::error_code ignored;  // a pipe can be read only once
  const std::string now =
      std::filesystem::is_regular_file(token_file_, ignored) ? read_token_file(token_file_).value_or("") : "";
  return http::Client(endpoint_, now.empty() ? token_ : now);
}

Error ApiClient::with_cure(Error error) {
  if (error.code == Errc::unreachable && error.cure.empty()) {
    error.cure = "Is one running? `hearsay agent` starts one; --http ADDR or HEARSAY_HTTP_ADDR names another.";
  }
  return error;
}

bool ApiClient::is_unknown_route(const Error& error) { return error.cure == kOlderAgentCure; }

Result<http::Response> ApiClient::fetch(http::Call call, Duration timeout) const {
  call.timeout = std::chrono::ceil<std::chrono::milliseconds>(timeout);
  auto response = client().call(call);
  if (!response) return Failure(with_cure(response.error()));
  trace_answer(call, response->status, "", response->type == "application/json" ? response->body : "");
  if (response->status < 400) {
    warn_if_incomplete(*response);
    return response;
  }
  Error error = http::error_of(*response);
  if (error.code == Errc::not_found && lacks_route(client(), call)) error.cure = kOlderAgentCure;
  if (!response->body.starts_with('{'))
    error.cure = "is this the port of `http` or `https`? Consul's API does not take commands";
  return Failure(std::move(error));
}

std::optional<Error> ApiClient::exchange(const api::AnyRoute& route, const void* request, Duration timeout,
                                         boost::json::value& answer) const {
  const auto response = fetch(api::write_request(route, request), timeout);
  if (!response) return response.error();
  auto value = http::parse_json(response->body);
  if (!value) {
    return Error{Errc::refused, "what answers at " + address() + " is not a hearsay agent: " + value.error().cause,
                 "name the agent's address with --http ADDR or HEARSAY_HTTP_ADDR"};
  }
  answer = *std::move(value);
  return std::nullopt;
}

Result<Tags> pairs_of(const std::vector<std::string>& options, const std::string& example) {
  Tags pairs;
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

api::Payload read_payload(const std::string& word) {
  return api::payload_of(word == "-" ? std::string(std::istreambuf_iterator<char>(std::cin), {}) : word);
}

void print_notes(Terminal& terminal, const std::vector<std::string>& notes) {
  for (const std::string& note : notes) terminal.err(printable(note) + "\n");
}

int report(Terminal& terminal, std::string_view command, const Error& error) {
  // A cause may have several lines, for example all errors of a configuration.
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

int wrong_usage(Terminal& terminal, std::string_view command, const Error& error) {
  return wrong_usage(terminal, command, error.cause, error.cure);
}

int print_json(Terminal& terminal, const boost::json::value& value) {
  terminal.out(http::pretty(value) + "\n");
  return kDone;
}

std::string age_text(std::optional<std::int64_t> ms) {
  if (!ms) return "-";
  const std::int64_t seconds = std::max<std::int64_t>(0, *ms / 1000);
  if (seconds < 120) return std::to_string(seconds) + "s";
  if (seconds < 2 * 3600) return std::to_string(seconds / 60) + "m";
  if (seconds < 2 * 86400) return std::to_string(seconds / 3600) + "h";
  return std::to_string(seconds / 86400) + "d";
}

std::string tags_text(const Tags& tags) {
  std::string out;
  for (const auto& [key, value] : tags) out += (out.empty() ? "" : ",") + key + "=" + value;
  return printable(out);
}

std::string or_dash(std::string text) { return text.empty() ? "-" : printable(text); }

std::string listed(const std::vector<std::string>& items) {
  std::string out;
  for (const auto& item : items) out += (out.empty() ? "" : ", ") + item;
  return out;
}

}  // namespace hearsay::cli
