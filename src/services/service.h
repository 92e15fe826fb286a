// The interface of a service: a feature on top of membership that works with both protocols (published values,
// events, ...).
//
// A service is a folder here with a class that implements this interface, a public header (hearsay/state.h), and a
// line in all.cc. That line lists its commands, questions and messages. The service uses the context of the node
// (component/context.h): the members, rumors, messages and streams to single peers, and notices. It knows neither
// which membership protocol runs nor whether time is virtual. ARCHITECTURE.md has a recipe for new services,
// decision 0025 the reasons.
#pragma once

#include <algorithm>
#include <any>
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <typeinfo>
#include <utility>

#include "base/rng.h"
#include "hearsay/node.h"
#include "hearsay/service.h"
#include "membership/broadcast/peer_picker.h"
#include "membership/component/archive.h"
#include "membership/component/context.h"
#include "membership/component/stream_end.h"
#include "services/copying.h"

namespace hearsay::services {

// Connects the services of a node with each other.
class ServiceRegistry {
 public:
  virtual ~ServiceRegistry() = default;
  // A command for another service, as an application would give it. With number 0, nobody waits for its end.
  virtual void on_command(component::Context& context, const Ask& ask) = 0;
  // Offers a query of another node (component::kOwnQueries) to the services. `asker` is that node's name.
  enum class Reply : std::uint8_t { none, later, yes };
  virtual Reply on_own_query(component::Context& context, std::string_view asker, std::uint64_t ticket,
                             std::string_view name, ByteView payload) = 0;
  // These published values of a member have changed. All services hear of it.
  virtual void on_published(component::Context& /*context*/, std::string_view /*member*/,
                            const std::vector<std::string>& /*keys*/) {}
  // These keys of the shared configuration have changed.
  virtual void on_kv_changed(component::Context& /*context*/, const std::vector<std::string>& /*keys*/) {}
  // This peer has none of a member's published values, and is about to be sent some. All services hear of it.
  virtual void on_first_values(component::Context& /*context*/, std::string_view /*member*/, MemberId /*peer*/) {}
  // Service::copy_from for all services, one after the other. The result is that of the least successful one.
  virtual Copy copy_from(component::Context& /*context*/, MemberId /*peer*/) { return Copy::complete; }
  virtual void forget_copies() {}
  // Has this member probed at once, which shows whether it is up, and runs hearsay.
  virtual void request_probe(MemberId /*member*/) {}
  // What another service knows (Node::read).
  virtual std::any read(const std::any& question, Time now) const = 0;
};

// In addition to this interface, a service has a method for each command and question that all.cc lists for it:
//
//   void on_command(Context& context, CommandId id, const FireEvent& event);  // ends it by done() or refuse()
//   std::vector<UserEvent> read(const ReadEvents& question, Time now) const;  // now: the time of the last input
class Service {
 public:
  using Context = component::Context;
  using Origin = component::Origin;

  virtual ~Service() = default;

  // Withdraws a command. False: it is not one of this service, or has ended.
  virtual bool on_withdraw(Context& /*context*/, CommandId /*command*/) { return false; }
  // Called once, before anything else. The registry outlives the service.
  virtual void meet(ServiceRegistry& /*registry*/) {}
  // A query from the same service on another node. later: AnswerQuery will answer it; none: it is for another
  // service.
  virtual ServiceRegistry::Reply on_own_query(Context& /*context*/, std::string_view /*asker*/,
                                              std::uint64_t /*ticket*/, std::string_view /*name*/,
                                              ByteView /*payload*/) {
    return ServiceRegistry::Reply::none;
  }

  // A message of this service; `body` begins after the type. On a stream from a peer, true means that the peer has
  // its answer. On a stream of ours, true means that this was the answer; otherwise on_stream_end follows.
  virtual bool on_message(Context& /*context*/, const Origin& /*origin*/, wire::HearsayType /*type*/,
                          ByteView /*body*/) {
    return false;
  }
  // A request of ours has ended without an answer.
  virtual void on_stream_end(Context& /*context*/, StreamId /*stream*/, const std::string& /*why*/) {}
  // The same if the peer has closed the stream without an error, as it does with a request that it cannot serve.
  virtual void on_declined(Context& context, StreamId stream, const std::string& why) {
    on_stream_end(context, stream, why);
  }
  // A name is resolved. The call may be that of another component.
  virtual void on_resolved(Context& /*context*/, CallId /*call*/, const Resolved& /*resolved*/) {}
  // A request with wire::NoMessage has ended. `closed`: the connection was accepted.
  virtual void on_connect_end(Context& /*context*/, StreamId /*stream*/, component::StreamEnd /*how*/) {}
  virtual void on_outcome(Context& /*context*/, const component::Outcome& /*outcome*/) {}
  // These published values of a member, or of this node, have changed (hearsay/state.h).
  virtual void on_published(Context& /*context*/, std::string_view /*member*/,
                            const std::vector<std::string>& /*keys*/) {}
  // These keys of the shared configuration have changed, or were read from the disk. It must not give commands now.
  virtual void on_kv_changed(Context& /*context*/, const std::vector<std::string>& /*keys*/) {}
  // This peer is about to get the first published values of a member, so it may have missed the rumors about it.
  virtual void on_first_values(Context& /*context*/, std::string_view /*member*/, MemberId /*peer*/) {}
  // One of our probes has ended. Only with the swim protocol.
  virtual void on_probe(Context& /*context*/, const component::ProbeReport& /*report*/) {}
  // This node is a gateway, and this member of another zone answers it. A service that compares its data with
  // random members does so with this one now: only near members are picked at random.
  virtual void compare_with(Context& /*context*/, MemberId /*peer*/) {}
  // Fetches all of this service's data from a peer, for a node that has just started. It is called again and again
  // while the result is Copy::running.
  virtual Copy copy_from(Context& /*context*/, MemberId /*peer*/) { return Copy::complete; }
  // The next copy_from makes a new transfer, even from the same peer.
  virtual void forget_copy() {}
  // A zone is cut off, or back (MemberTable::is_unreachable). There are no outcomes for its members.
  virtual void on_zone_changed(Context& /*context*/) {}

  // Identities are required now, or their records have changed (trust::Records::changes).
  virtual void on_identities_changed(Context& /*context*/) {}
  // As for every component (component/context.h).
  virtual void on_time(Context& /*context*/) {}
  virtual Time next_deadline() const { return kNever; }

  // Data that our acks carry for the prober, Serf agents included (memberlist's AckPayload). Must always be at the
  // same address. Empty: this service never has any. At most one service may have some.
  virtual component::AckPayload ack_payload() const { return {}; }

  // The settings have changed.
  virtual void on_reconfigured(const Config& /*config*/) {}
  // Adds the service's figures and other parts of the info.
  virtual void fill(NodeInfo& /*info*/) const {}
  // Adds everything that affects later behaviour.
  virtual void hash(component::HashArchive& archive) = 0;
};

// ---- how commands end ----

template <ServiceCommand T>
void done(component::Context& context, CommandId id, typename T::Answer answer) {
  if (id.value == 0) return;  // nobody waits
  context.out.notify({context.now, CommandDone{id, 0, std::nullopt, std::any(std::move(answer))}});
}
template <ServiceCommand T>
void tell_part(component::Context& context, CommandId id, typename T::Part part) {
  context.out.notify({context.now, PartOfAnswer{id, std::any(std::move(part))}});
}
inline void refuse(component::Context& context, CommandId id, Error error) {
  if (id.value == 0) return;
  context.out.notify({context.now, CommandDone{id, 0, std::move(error)}});
}

// Why a service should not add a rumor now; none: it may.
inline std::optional<Error> too_much_news(const component::Context& context) {
  if (context.rumors.size() < context.config.limits.rumors_max / 2) return std::nullopt;
  return Error{Errc::wrong_state, std::to_string(context.rumors.size()) + " pieces of news wait to be told already",
               "tell less, or wait a moment"};
}

// Whether to pass on rumors of other nodes. They may use a quarter of the queue, so that a flood leaves room for
// our own.
inline bool tells_on(component::Context& context) {
  if (context.rumors.size() < context.config.limits.rumors_max / 4) return true;
  context.counters.add(Count::dropped_rumor_limit);
  return false;
}

// Picks random near members that are up, and understand hearsay's own messages.
inline void pick_hearsay_peers(const component::Context& context, base::Rng& rng, std::size_t count,
                               std::vector<MemberId>& picked) {
  broadcast::pick_peers(
      context.members, rng, count,
      [&](MemberId id, const table::Row& row) {
        return table::is_up(row.verdict) && component::speaks_hearsay(context, id);
      },
      picked);
}

// Whether a member that is up may yet turn out to run hearsay. With SWIM, only a probe shows what a new member
// runs.
inline bool is_unprobed(const component::Context& context, MemberId id) {
  const table::Row& row = context.members.row(id);
  return !context.members.is_self(id) && table::is_up(row.verdict) && !row.is_plain &&
         !component::speaks_hearsay(context, id);
}
inline bool has_unprobed_member(const component::Context& context) {
  return std::ranges::any_of(context.members.order(), [&](MemberId id) { return is_unprobed(context, id); });
}

// Whether this node has peers to join, or an invitation, and has met none of them.
inline bool is_still_joining(const component::Context& context) {
  const bool has_identity = context.keys != nullptr && context.keys->own_certificate() != nullptr;
  if (context.members.size() == 1 && !context.config.invitation.empty() && !has_identity) return true;
  return context.members.size() == 1 && std::ranges::any_of(context.config.contact.seeds, [&](const auto& seed) {
           const auto address = parse_address(seed);
           return !address || *address != context.config.advertise;
         });
}

// Whether this node is in its first run, and has met none of its seeds. Others may have joined it, but
// together they are no new cluster: the seeds lead to one that exists.
inline bool lacks_seed(const component::Context& context) {
  const table::Arrival& arrival = context.members.arrival();
  const std::vector<std::string>& seeds = context.config.contact.seeds;
  if (seeds.empty() || arrival.joined_at != kNever || arrival.is_with_seed) return false;
  const auto is_member = [&](const std::string& seed) {
    bool found = false;
    if (const auto address = parse_address(seed))
      context.members.for_each_at(*address, [&](MemberId) { found = true; });
    return found;
  };
  return context.config.first_incarnation <= Config{}.first_incarnation && std::ranges::none_of(seeds, is_member);
}

using component::readable;
using component::sender_of;

// ---- the list ----

// Passes one type of command or question to the service's method.
struct Handler {
  const std::type_info* type;
  void (*command)(Service& service, component::Context& context, const Ask& ask);    // null: a question
  std::any (*question)(const Service& service, const std::any& question, Time now);  // null: a command
};
// The messages of a service (wire/extension.h): the first and the last type, if it has any, and the Serf messages
// that it reads.
struct Messages {
  wire::HearsayType first{};
  wire::HearsayType last{};
  std::array<wire::HearsayType, 3> of_serf{};
};
struct Entry {
  std::string_view name;
  std::span<const Handler> handlers;
  Messages messages;
  bool (*is_on)(const Config&);
  std::unique_ptr<Service> (*make)(const Config&, base::Rng rng);
};
// In the order in which they are called (all.cc).
std::span<const Entry> all();

}  // namespace hearsay::services
