// The command line's client of the agent's HTTP interface.
#pragma once

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <chrono>
#include <string>
#include <string_view>

#include "cli/command.h"
#include "cli/options.h"
#include "hearsay/result.h"
#include "http/client.h"

namespace hearsay::cli {

class ApiClient {
 public:
  // Errors: invalid_argument, if the address is invalid; io, if the token's file cannot be read.
  static Result<ApiClient> create(const ClientOptions& options);

  // The answer as JSON. Errors: those of the agent; if none answers, with the command that starts one.
  Result<boost::json::value> call(std::string_view method, std::string target, std::string body = {},
                                  std::chrono::milliseconds timeout = std::chrono::seconds(10)) const;
  // The unchanged answer. Errors: as above.
  Result<http::Response> fetch(const http::Call& call) const;
  const http::Client& client() const { return client_; }
  std::string address() const { return http::to_string(endpoint_); }
  // Adds the cure for "no agent answers".
  static Error with_cure(Error error);

 private:
  ApiClient(http::Endpoint endpoint, std::string token)
      : endpoint_(endpoint), client_(std::move(endpoint), std::move(token)) {}
  http::Endpoint endpoint_;
  http::Client client_;
};

// For slow commands. A join may wait for each peer's stream timeout (30 s on a WAN), a leave for its rumors.
inline constexpr std::chrono::seconds kLong{120};
// For an answer, in addition to the time that the agent is asked to wait.
inline constexpr std::chrono::seconds kPatience{10};

// Selects members; * and ? stand for any text.
struct MemberFilter {
  std::vector<std::string> status;
  std::string name;
  std::vector<std::string> tags;  // KEY=PATTERN
  std::string zone{};
};
// The target /v1/members with this filter.
std::string members_target(const MemberFilter& who);
// Prints what the agent remarks about the filters of a request to standard error.
void print_notes(Terminal& terminal, const boost::json::value& answer);

// Prints "hearsay join: cause", and the cure on its own line. Returns kFailed.
int report(Terminal& terminal, std::string_view command, const Error& error);
// The same for options that exclude each other. Returns kUsage.
int wrong_usage(Terminal& terminal, std::string_view command, std::string cause, std::string cure);

// Makes an object from KEY=VALUE arguments. Errors: invalid_argument, with the example as cure.
Result<boost::json::object> pairs_of(const std::vector<std::string>& options, const std::string& example);
// Adds a PAYLOAD argument to a request's body; "-" reads it from standard input.
void put_payload(boost::json::object& body, const std::string& word);

// These read answers. They return an empty text or 0 if a field is missing or has another type.
std::string text_at(const boost::json::value& object, std::string_view key);
std::int64_t number_at(const boost::json::value& object, std::string_view key);
double real_at(const boost::json::value& object, std::string_view key);
const boost::json::array& list_at(const boost::json::value& object, std::string_view key);
const boost::json::value& at(const boost::json::value& object, std::string_view key);

// "3s", "12m", "5h", "9d": precise enough to compare rows.
std::string age_text(const boost::json::value& ms);
// "role=web,dc=eu".
std::string tags_text(const boost::json::value& tags);
std::string or_dash(std::string text);
// "1 member", "2 members".
std::string counted(std::int64_t count, const char* one, const char* many);
// "a, b".
std::string listed(const std::vector<std::string>& items);

}  // namespace hearsay::cli
