// How a service of this agent is described: in [[service]] of the configuration, over HTTP, and in Consul's
// registrations. All have the same keys, which are Consul's: "tls_skip_verify" is "TLSSkipVerify", too.
#pragma once

#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "hearsay/catalogue.h"
#include "hearsay/result.h"
#include "hearsay/time.h"

namespace hearsay::agent {

// Of one agent, wherever they are registered.
inline constexpr std::size_t kInstancesMax = 10'000;
inline constexpr std::size_t kAllChecksMax = 40'000;
inline constexpr std::size_t kCheckIdBytesMax = 2 * kInstanceIdBytesMax;

struct CheckDefinition {
  enum class Kind : std::uint8_t { none, ttl, http, tcp, command, grpc, alias, h2ping, udp, member_alias };
  std::string id;    // empty: "service:ID", with several checks "service:ID:1", ...
  std::string name;  // for people
  std::string notes;
  Kind kind = Kind::none;
  std::string target;            // http: the URL; tcp, grpc: "HOST:PORT[/SERVICE]"; alias: the id of an instance
  std::string member;            // member_alias: whose instance `target` is; without one, the member itself counts
  std::vector<std::string> run;  // command: the program and its arguments
  Duration interval = std::chrono::seconds(10);
  Duration timeout = std::chrono::seconds(10);
  Duration ttl{};
  std::string original_id;  // if it was renamed, because another check has this id. `id` begins with it.
  // http
  std::string method = "GET";
  std::vector<std::pair<std::string, std::string>> header;
  std::string body;
  bool follow_redirects = true;
  // of all kinds that connect
  bool tls = false;
  bool tls_verify = true;
  std::string tls_server_name;
  // How many results in a row make a change. 0 and 1: the first one; without failures_before_warning, there is no
  // warning before it is critical.
  unsigned success_before_passing = 0;
  unsigned failures_before_warning = 0;
  unsigned failures_before_critical = 0;
  std::optional<Health> initial;
  // After being critical for this long, the instance is deregistered; 0: never.
  Duration deregister_after{};
  // Whether it has an interval and a timeout.
  bool runs() const { return kind != Kind::none && kind != Kind::ttl && kind != Kind::alias; }
  bool is_alias() const { return kind == Kind::alias || kind == Kind::member_alias; }
  bool operator==(const CheckDefinition&) const = default;
};
const char* name_of(CheckDefinition::Kind kind);
// A check that stands for a value that cannot be used. It is always critical, and its notes have the reason.
CheckDefinition make_unusable_check(std::string id, std::string name, const Error& reason);
// Checks that are defined outside a service, each after the id of its instance. Empty: the whole member.
using SeparateChecks = std::vector<std::pair<std::string, CheckDefinition>>;

struct ServiceDefinition {
  ServiceInstance instance;  // without health and checks
  std::vector<CheckDefinition> checks;
  // Set: it is in maintenance, for this reason (may be empty).
  std::optional<std::string> maintenance;
  bool operator==(const ServiceDefinition&) const = default;
};

// Whether it is like the ids of the agent's own checks. Such a check gets this prefix, and is still found without
// it.
bool is_reserved_check_id(std::string_view id);
inline constexpr std::string_view kRenamedCheckId = "check:";

// Gives each check without an id its default one, which depends on the number and order of the checks.
void fill_check_ids(ServiceDefinition& service);

// Who describes it decides what is allowed.
enum class Source : std::uint8_t {
  file,         // commands are allowed, unknown keys are errors
  api,          // no commands, unknown keys are errors
  consul,       // no commands; unknown keys, and those that have no effect, are skipped
  consul_file,  // commands are allowed; keys that only Consul needs are skipped, unknown ones are errors
};
inline bool is_for_consul(Source source) { return source == Source::consul || source == Source::consul_file; }

// A key that was accepted, although its value is not used as it was given.
struct SkippedKey {
  std::string name;
  std::string why;  // continues the name: "has no effect in hearsay"
};
using SkippedKeys = std::vector<SkippedKey>;

// Errors: invalid_argument, with cause and cure. In a file, an address such as 10.0.0.256 is no error, so that it
// does not keep the agent from starting: see fault_of(ServiceInstance). In Consul's files, an unusable value with
// which Consul starts yields a placeholder: a check of the kind `none`, with the reason in its notes.
Result<ServiceDefinition> read_service(const boost::json::object& from, Source source,
                                       SkippedKeys* skipped = nullptr);
// What read_service accepts, although something else was probably meant.
std::vector<std::string> doubts_about_service(const boost::json::object& from);
// A check by itself, as Consul's agent/check/register takes it. `service`: the "service_id" in it; empty: none.
Result<std::pair<std::string, CheckDefinition>> read_check(const boost::json::object& from, Source source,
                                                           SkippedKeys* skipped = nullptr);
// The same form, to be saved and shown. read_service(…, Source::file) reads it again.
boost::json::object definition_view(const ServiceDefinition& service);
boost::json::object definition_view(const CheckDefinition& check);

}  // namespace hearsay::agent
