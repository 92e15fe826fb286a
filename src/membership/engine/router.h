// The router: one switch per input, without protocol logic. The components of the membership protocol do the rest.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/check.h"
#include "base/interner.h"
#include "hearsay/node.h"
#include "membership/broadcast/rumor_queue.h"
#include "membership/component/archive.h"
#include "membership/component/context.h"
#include "membership/component/sleeper.h"
#include "membership/crash/detector.h"
#include "membership/engine/held_tables.h"
#include "membership/engine/notices.h"
#include "membership/engine/packer.h"
#include "membership/engine/pair_links.h"
#include "membership/engine/protocol.h"
#include "membership/engine/scratch.h"
#include "membership/engine/secrets.h"
#include "membership/engine/streams.h"
#include "membership/engine/unread.h"
#include "membership/engine/zone_layer.h"
#include "membership/serf/key_rounds.h"
#include "membership/serf/keys.h"
#include "membership/table/member_table.h"
#include "wire/envelope.h"

namespace hearsay::engine {

class Router {
 public:
  Router(const Config& config, const Resources& resources, Now now);

  void on_datagram(Now now, const Address& source, ByteView bytes);
  void on_stream(Now now, const StreamInput& input);
  void on_time(Now now);
  void on_command(Now now, const Command& command);
  void on_reply(Now now, CallId call, const Reply& reply);
  void on_send_failed(Now now, const Address& to, NetFault error);

  std::span<const Action> actions() const { return scratch_->actions; }
  Time next_deadline() const { return next_; }

  std::vector<Member> members() const;
  std::optional<Member> member(std::string_view name) const;
  std::vector<Notice> history() const { return notices_.history().all(); }
  std::any read(const std::any& question) const;
  NodeInfo info() const;
  const Counters& counters() const { return counters_; }
  const Sent& sent() const { return packer_.sent(); }
  std::uint64_t members_version() const { return members_.version(); }
  std::uint64_t state_hash();

 private:
  using Context = component::Context;
  using Origin = component::Origin;

  // Processes one input: calls components, offers outcomes, makes actions. A failed CHECK ends here.
  template <class Handle>
  void input(Now now, Handle handle);
  void reconnect(Context& context);
  void turn_defunct(Now now, std::string why);
  void guard_pause(Context& context);
  void on_unopened_datagram(Context& context, const Address& source, ByteView bytes, wire::DecodeError error);
  void drain(Context& context);
  void offer(Context& context);
  void offer_to_components(Context& context, const component::Outcome& outcome);
  // Adds the members that the node knows from the start.
  void recall(Context& context, std::span<const Member> known);
  void pack();
  // Where to send so many bytes that are meant for this address.
  Address outward(const Address& to, std::size_t bytes);
  void pack_request(const component::Outbox::Request& request);
  void pack_answer(const component::Outbox::Answer& answer);

  void route_stream(Context& context, const Streams::Event& event, bool was_held = false);
  void close_answered(StreamId stream);
  // Handles a message of the crash detector. Its streams may stay open.
  void route_crash(Context& context, const Streams::Event& event, const Origin& origin, ByteView payload);
  // A message on a stream that a service opened.
  void route_answer(Context& context, const Streams::Event& event, const Origin& origin,
                    const wire::StreamMessage& message);
  // A stream of ours has ended without an answer.
  void end_stream(Context& context, const Streams::Event& event, const std::string& why,
                  component::StreamEnd how = component::StreamEnd::closed);

  void command(Context& context, const hearsay::Join& join);
  void command(Context& context, const hearsay::Leave& leave);
  void command(Context& context, const hearsay::Goodbye& goodbye);
  void command(Context& context, const hearsay::SetTags& set_tags);
  void command(Context& context, const hearsay::ChangeTags& change);
  void command(Context& context, const hearsay::ManageKeys& manage_keys);
  void command(Context& context, const hearsay::Why& why);
  void command(Context& context, const hearsay::ForceLeave& force_leave);
  void command(Context& context, const hearsay::Reconfigure& reconfigure);
  void command(Context& context, const hearsay::ChangeAddress& change);
  void command(Context& context, const hearsay::Ask& ask);
  void command(Context& context, const hearsay::Withdraw& withdraw);
  void take_keys(Context& context, CommandId id, const std::vector<Bytes>& keys);
  // This node is leaving or has left, so no peer listens to it.
  bool is_gone() const;
  std::optional<Error> reconfigure(Context& context, const Config& wanted);
  void forget_refused(Context& context);

  // ---- identities (router_identity.cc) ----
  void open_identity(const Resources& resources, Now now);
  // Stops using the shared key.
  void use_pair_keys_only();
  // Erases old keys of the transport, and announces a new link key.
  void renew_link_key(Context& context);
  // Applies new certificates and revocations to the members, the streams and the services.
  void apply_identities(Context& context);
  void announce_new_key(Context& context);
  void forget_other_members(Context& context);
  void end_prunes_of_new_members();
  void remove_revoked(Context& context);
  void compare_digest(Context& context, const Address& from, const wire::Sealer& sealer);
  void merge_held_table(Context& context);
  // False: the message is not for the components.
  bool passes_link(Context& context, const Streams::Event& event);
  // Why other members would refuse what this command sends.
  std::optional<Error> validate_role(const Ask& ask) const;
  std::optional<Error> error_of_role(const std::vector<trust::Subject>& subjects) const;
  Secrets secrets() const;

  Config config_;
  std::shared_ptr<base::Interner> interner_;
  std::shared_ptr<Scratch> scratch_;
  Counters counters_;
  wire::InflationBudget inflation_;
  wire::Envelope envelope_;
  table::MemberTable members_;
  broadcast::RumorQueue rumors_;
  component::Outbox out_;
  component::Outcomes outcomes_;
  component::Admission admission_;
  Notices notices_;
  Packer packer_;
  Streams streams_;
  Unread unread_;

  services::Services services_;
  serf::Keys keys_;
  serf::KeyRounds key_rounds_;
  component::Sleeper<crash::Detector> crash_;
  component::Sleeper<services::Inquiry> inquiry_;
  std::unique_ptr<MembershipProtocol> protocol_;
  std::unique_ptr<ZoneLayer> zones_;    // null: this node has no zone
  trust::Keys* identity_ = nullptr;     // null: this node cannot have one
  trust::Keys* required_ = nullptr;     // the same, once the cluster requires identities
  std::unique_ptr<PairLinks> links_;    // null as identity_
  std::uint64_t identity_version_ = 0;  // the last one that was applied
  wire::KeyId announced_key_ = 0;       // the one that has signed our facts
  Address sender_;                      // of the present input, if it has one; only with zones

  HeldTables held_tables_;
  bool has_checked_members_ = false;  // remove_revoked has run since identities are required

  std::vector<std::string> refused_;  // scratch
  std::string defunct_;               // why; empty: it works
  Time latest_{};                     // the last input
  Time backlog_until_{};              // see Context::is_backlog
  Time pause_told_{};                 // when we last reported a pause of this process
  Time next_ = kNever;                // the components' next deadline after the last input
};

}  // namespace hearsay::engine
