// Services and their instances: who offers "web", and which of them are healthy. Every member registers its own
// instances. All members know them, and answer from memory.
//
//   host->ask(RegisterService{{.service = "web", .port = 8080}});
//   for (const FoundInstance& web : host->read(FindInstances{"web"})) connect(web.host(), web.port);
//
// An instance is published with its member's values (state.h), under the keys "service:ID" and "health:ID".
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/address.h"
#include "hearsay/member.h"
#include "hearsay/result.h"
#include "hearsay/service.h"
#include "hearsay/state.h"
#include "hearsay/state_values.h"

namespace hearsay {

inline constexpr std::size_t kServiceNameBytesMax = 63;  // a label in DNS
inline constexpr std::size_t kInstanceIdBytesMax = 512;
// For everything that an instance says about itself, its checks included.
inline constexpr std::size_t kInstanceBytesMax = std::size_t{64} << 10;

// The result of one check of an instance. Its output stays with its member.
struct CheckResult {
  std::string id;      // unique among the checks of its member: "service:web"
  std::string name{};  // for people
  std::string kind{};  // how it is checked: "http", "tcp", "ttl", ...
  Health health = Health::critical;
  std::string notes{};  // for people: what is checked, or the reason of a maintenance
  bool operator==(const CheckResult&) const = default;
};
// The kinds of checks that only say why something is out of service. They are published even if the member's values
// have reached their limit.
inline constexpr std::string_view kMaintenanceCheck = "maintenance", kProcessCheck = "process";

// Another place at which an instance can be reached.
struct TaggedAddress {
  std::string address;
  std::uint16_t port = 0;
  bool operator==(const TaggedAddress&) const = default;
};

struct ServiceInstance {
  std::string service;     // 1 .. 63 letters, digits, '-' and '_', so that DNS can carry it
  std::string id{};        // unique among the instances of a member; empty: the name of the service
  std::string address{};   // an IP address or a host name, without a port; empty, 0.0.0.0, "::": its member's
  std::uint16_t port = 0;  // 0: none
  std::vector<std::string> tags{};
  Tags meta{};
  std::uint16_t weight = 1;          // its share of the load, while it passes
  std::uint16_t weight_warning = 1;  // ... while its health is `warning`
  Health health = Health::passing;   // what its member found
  std::vector<CheckResult> checks{};
  // These two are kept for clients of Consul's API. hearsay does not use them.
  std::map<std::string, TaggedAddress> tagged_addresses{};
  bool enable_tag_override = false;
  // Its member has seen a process listen on `port` at the member's own address. So while the member restarts,
  // others take a refused connection to that port for the end of the instance.
  bool listens = false;
  bool operator==(const ServiceInstance&) const = default;
};

// Names that differ only in the case of letters mean the same service, as in DNS. This is the name in lower case.
std::string service_key(std::string_view service);

// What is wrong with an instance; none: it can be registered.
std::optional<Error> fault_of(const ServiceInstance& instance);

// ---- commands ----

// Registers an instance of this member, or replaces the one with the same id. If only its health and checks differ,
// only these are sent, and a change of health is never refused for lack of room. Without a restart it stays until
// it is deregistered. Errors: those of fault_of() and WriteState.
struct RegisterService {
  using Answer = NodeState;
  ServiceInstance instance;
  bool brief = false;  // as in WriteState
};
// Errors: not_found (this member has no such instance).
struct DeregisterService {
  using Answer = NodeState;
  std::string id;
  bool brief = false;
};
// Tells others about the checks of this whole member, so that they can show why it is not healthy. Its health
// itself is the value "health" (state.h). The answer has no items. Errors: those of WriteState.
struct PublishMemberChecks {
  using Answer = NodeState;
  std::vector<CheckResult> checks;
};

// ---- questions ----

// An instance, and what is known of its member.
struct FoundInstance : ServiceInstance {
  std::string member;
  Address member_address;
  // Critical: the member has failed, its machine refuses connections, it stands still, or its zone is cut off.
  // Otherwise the result of its own checks, which it publishes as "health".
  Health member_health = Health::passing;
  std::uint64_t created = 0;  // when this node learned of it, and of its latest change: as ServiceView::version
  std::uint64_t changed = 0;
  std::string datacenter{};  // of its member: the published value "dc", or else its zone; empty: it has neither
  bool member_is_up = true;  // false: `member_health` is critical for another reason than the member's own checks

  // The worse of both.
  Health overall() const { return member_health > health ? member_health : health; }
  // Where clients connect: its own address, or the IP address of its member.
  std::string host() const;
  // Its share of the load with its present health; 0: it should get none.
  std::uint16_t weight_now() const;
};

// All instances of a service at one moment.
struct ServiceView {
  std::string service;
  // Grows with each change of this service, and only then. Each node has its own numbers. They are about
  // milliseconds since 1970, so they also grow across restarts.
  std::uint64_t version = 0;
  std::vector<FoundInstance> instances;  // by member, then id; empty: there are none any more
};

// The instances of a service with at least this health, by member. `near`: those of the nearest members first,
// beginning with this one (coordinates.h); "self": with those of the node that answers.
struct FindInstances {
  static constexpr bool kIsQuestion = true;
  using Answer = std::vector<FoundInstance>;
  std::string service;
  Health worst = Health::warning;
  std::vector<std::string> tags{};  // all of them
  std::string near{};
};

// All instances, the critical ones too, as a shared, immutable snapshot. Null: there was never such a service. Each
// read() of a Host asks its thread, so a program that looks very often keeps the snapshot until ServiceChanged has
// a higher version.
struct ReadService {
  static constexpr bool kIsQuestion = true;
  using Answer = std::shared_ptr<const ServiceView>;
  std::string service;
};

// All services that have instances, by name.
struct ServiceSummary {
  std::string service;
  std::vector<std::string> tags;  // of all instances, sorted
  std::uint32_t passing = 0;
  std::uint32_t warning = 0;
  std::uint32_t critical = 0;
  std::uint64_t version = 0;
};
struct ServiceList {
  std::uint64_t version = 0;  // grows when an instance appears, disappears, or is described differently
  std::vector<ServiceSummary> services;
};
struct ListServices {
  static constexpr bool kIsQuestion = true;
  using Answer = ServiceList;
};

// The instances of one member, by id.
struct ReadInstances {
  static constexpr bool kIsQuestion = true;
  using Answer = std::vector<FoundInstance>;
  std::string member;
};

// What a member publishes about itself as a whole.
struct MemberFacts {
  std::string datacenter{};  // the value "dc"; empty: none
  Health health = Health::passing;
  std::vector<CheckResult> checks{};  // PublishMemberChecks
  bool operator==(const MemberFacts&) const = default;
};
struct ReadMemberFacts {
  static constexpr bool kIsQuestion = true;
  using Answer = MemberFacts;
  std::string member;
};

// A number that grows with each change of any instance or MemberFacts, as ServiceView::version does.
struct ReadCatalogueVersion {
  static constexpr bool kIsQuestion = true;
  using Answer = std::uint64_t;
};

// ---- notices ----

// An instance of this service appeared, changed or disappeared. Reported at once.
struct ServiceChanged {
  static constexpr std::string_view kKind = "service";
  void fields(Fields& to) const;
  std::string line() const;
  std::string service;
  std::uint64_t version = 0;
  std::uint32_t passing = 0;
  std::uint32_t warning = 0;
  std::uint32_t critical = 0;
  // Where its healthy instances are: "10.0.0.1:80". At most 64.
  std::vector<std::string> healthy{};
};

// Another member wants to know what the checks of this member's services found. The application that runs these
// checks answers with AnswerQuery and any text (queries.h). The other one asks with Query{kChecksQuery, "",
// {MEMBER}}.
inline constexpr std::string_view kChecksQuery = "_hearsay_checks";
struct ChecksAsked {
  static constexpr std::string_view kKind = "checks_asked";
  void fields(Fields& to) const;
  std::string line() const;
  std::uint64_t ticket = 0;
  std::string from;  // the member that asks
};

// Figures about services (NodeInfo::of).
struct CatalogueFigures {
  static constexpr std::string_view kKind = "catalogue";
  void fields(Fields& to) const;
  std::string line() const;
  std::uint32_t services = 0;
  std::uint32_t passing = 0;  // instances
  std::uint32_t warning = 0;
  std::uint32_t critical = 0;
  std::uint64_t changes = 0;
};

}  // namespace hearsay
