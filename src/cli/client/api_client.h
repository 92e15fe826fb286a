// The command line's client of the agent's HTTP interface.
#pragma once

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <chrono>
#include <concepts>
#include <string>
#include <string_view>

#include "api/routes.h"
#include "cli/command.h"
#include "cli/options.h"
#include "hearsay/result.h"
#include "http/client.h"

namespace hearsay::cli {

// For slow commands. A join may wait for each peer's stream timeout (30 s on a WAN), a leave for its rumors.
inline constexpr std::chrono::seconds kLong{120};
// For an answer, in addition to the time that the agent is asked to wait.
inline constexpr std::chrono::seconds kPatience{10};

// The fields of an answer, and its JSON as the agent sent it, which may be of another version.
template <class Fields>
struct Answer : Fields {
  boost::json::value json{};
};

// An answer or an error. It is used like a Result, which would take several times as long to compile for each
// route.
template <class Fields>
struct Outcome {
  Answer<Fields> answer;
  std::optional<Error> failure;

  explicit operator bool() const { return !failure; }
  const Answer<Fields>& operator*() const {
    if (failure) throw_no_value(*failure);
    return answer;
  }
  const Answer<Fields>* operator->() const { return &**this; }
  const Error& error() const { return failure.value(); }
  Result<void> without_answer() const { return failure ? Failure(*failure) : Result<void>(); }
};

class ApiClient {
 public:
  // Errors: invalid_argument, if the address is invalid; io, if the token's file cannot be read.
  static Result<ApiClient> create(const ClientOptions& options);

  // Errors: those of the agent; if none answers, with the command that starts one.
  template <class Request, class Fields>
  Outcome<Fields> call(const api::Route<Request, Fields>& route, const std::type_identity_t<Request>& request = {},
                       Duration timeout = kPatience) const {
    Outcome<Fields> out;
    out.failure = exchange(route, &request, timeout, out.answer.json);
    api::read_json(out.answer.json, *route.answer, static_cast<Fields*>(&out.answer));
    return out;
  }
  // For an answer that is not JSON; api::call_of makes the call. Errors: as above.
  Result<http::Response> fetch(http::Call call, Duration timeout = kPatience) const;
  // With the token that its file has now, so that a command which runs for long takes a new one.
  http::Client client() const;
  bool has_empty_token_file() const { return !token_file_.empty() && token_.empty(); }
  std::string address() const { return http::to_string(endpoint_); }
  // Adds the cure for "no agent answers".
  static Error with_cure(Error error);
  // Whether a call has failed because the agent is of a release that lacks its route.
  static bool is_unknown_route(const Error& error);

 private:
  ApiClient(http::Endpoint endpoint, std::string token_file, std::string token)
      : endpoint_(std::move(endpoint)), token_file_(std::move(token_file)), token_(std::move(token)) {}
  std::optional<Error> exchange(const api::AnyRoute& route, const void* request, Duration timeout,
                                boost::json::value& answer) const;

  http::Endpoint endpoint_;
  std::string token_file_;
  std::string token_;  // at the start
};

// An option that is empty was not given.
inline std::optional<std::string> if_given(const std::string& option) {
  return option.empty() ? std::nullopt : std::optional(option);
}
// Prints what the agent remarks about the filters of a request to standard error.
void print_notes(Terminal& terminal, const std::vector<std::string>& notes);

// Prints "hearsay join: cause", and the cure on its own line. Returns kFailed.
int report(Terminal& terminal, std::string_view command, const Error& error);
// The same for options that exclude each other. Returns kUsage.
int wrong_usage(Terminal& terminal, std::string_view command, std::string cause, std::string cure);
int wrong_usage(Terminal& terminal, std::string_view command, const Error& error);

// For --format json. Returns kDone.
int print_json(Terminal& terminal, const boost::json::value& value);
// Ends a command that has no text to print: reports the error, or prints the answer as JSON.
template <class Fields>
int error_or_json(Terminal& terminal, std::string_view command, const Outcome<Fields>& answer) {
  return answer ? print_json(terminal, answer->json) : report(terminal, command, answer.error());
}

// Reads KEY=VALUE arguments. Errors: invalid_argument, with the example as cure.
Result<Tags> pairs_of(const std::vector<std::string>& options, const std::string& example);
// A PAYLOAD argument; "-" reads it from standard input.
api::Payload read_payload(const std::string& word);

// "3s", "12m", "5h", "9d": precise enough to compare rows.
std::string age_text(std::optional<std::int64_t> ms);
// "role=web,dc=eu".
std::string tags_text(const Tags& tags);
std::string or_dash(std::string text);
// "1 member", "2 members".
std::string counted(std::integral auto count, const char* singular, const char* many) {
  return std::to_string(count) + " " + (count == 1 ? singular : many);
}
// "a, b".
std::string listed(const std::vector<std::string>& items);

}  // namespace hearsay::cli
