// The swim protocol with Serf's layer: its components, and where its messages go (swim_messages.cc).
//
// The components are constructed, polled and offered outcomes in the order in which they are declared below.
#pragma once

#include <string>

#include "membership/component/lamport_clock.h"
#include "membership/engine/protocol.h"
#include "membership/join/former.h"
#include "membership/join/join.h"
#include "membership/join/moves.h"
#include "membership/join/outsiders.h"
#include "membership/join/reachability.h"
#include "membership/join/reap.h"
#include "membership/join/reconnect.h"
#include "membership/serf/intents.h"
#include "membership/serf/key_rounds.h"
#include "membership/serf/keys.h"
#include "membership/serf/leave.h"
#include "membership/serf/name_vote.h"
#include "membership/serf/own_queries.h"
#include "membership/serf/sync.h"
#include "membership/swim/announcements.h"
#include "membership/swim/correct.h"
#include "membership/swim/gossip_round.h"
#include "membership/swim/introductions.h"
#include "membership/swim/local_health.h"
#include "membership/swim/newcomer_check.h"
#include "membership/swim/probe.h"
#include "membership/swim/push_pull.h"
#include "membership/swim/refute.h"
#include "membership/swim/relay.h"
#include "membership/swim/roll_call.h"
#include "membership/swim/suspicion.h"
#include "membership/swim/unknown_prober.h"
#include "membership/swim/view_repair.h"

namespace hearsay::engine {

class SwimProtocol final : public MembershipProtocol {
 public:
  SwimProtocol(const Shared& shared, const Resources& resources, serf::Keys& keys, serf::KeyRounds& key_rounds);

  void start(Context& context) override;
  void on_known(Context& /*context*/, MemberId member) override { probe_.note_form(member, true); }
  ByteView extension() override { return repair_.extension(shared_.members); }
  void on_message(Context& context, Origin& origin, ByteView message) override;
  void on_packet(Context& context, const Address& from) override { reachability_.on_packet(context, from); }
  void on_outsider(Context& context, const Address& from) override {
    join::ask_outsider(context, push_pull_, from);
  }
  bool on_request(Context& context, const Origin& origin, const wire::StreamMessage& message) override;
  std::optional<std::string> on_answer(Context& context, const Origin& origin,
                                       const wire::StreamMessage& message) override;
  void on_stream_end(Context& context, StreamId stream, const std::string& why, component::StreamEnd how,
                     component::RequestError error) override;
  void on_reply(Context& context, CallId call, const Reply& reply) override;
  void on_outcome(Context& context, const component::Outcome& outcome) override;
  void on_probe(Context& context, const component::ProbeReport& report) override;
  void on_pause(Context& context, Duration length) override;
  void on_time(Context& context, const Drain& drain) override;
  Time next_deadline() const override;
  void on_input_end(const Context& context) override;
  std::string_view must_stop() const override { return name_vote_.lost(); }

  bool is_leaving() const override { return leave_.running(); }
  bool accepts(Context& context, const hearsay::Join& join) const override { return join_.accepts(context, join); }
  Result<void> come_back(Context& context) override { return refute_.come_back(context); }
  void join(Context& context, const hearsay::Join& join, bool quiet) override;
  void exchange_tables(Context& context, MemberId peer) override { push_pull_.exchange_with(context, peer); }
  void on_zone_changed(Context& context) override {
    reap_.on_zone_changed(context);
    intents_.repeat_forced_leaves(context);
  }
  void leave(Context& context, CommandId id) override {
    leave_.on_command(context, id);
    probe_.hurry(context);  // an ack shows that somebody hears us
  }
  void on_shutdown(Context& context) override { swim::introduce_newcomers(context); }
  Result<void> set_meta(Context& context, Bytes meta) override {
    return refute_.set_meta(context, std::move(meta));
  }
  void manage_keys(Context& context, const hearsay::ManageKeys& command) override {
    former_.list_far_members(context);  // so that the answers name them
    key_rounds_->on_command(context, command);
  }
  void why(Context& context, const hearsay::Why& command) override;
  std::optional<Error> force_leave(Context& context, std::string_view name, bool prune) override {
    return intents_.force_leave(context, name, prune);
  }
  void on_reconfigured(Context& context) override;

  void fill(NodeInfo& info) const override;
  void hash(component::HashArchive& archive) override;

 private:
  // If the sender of this table remembers our previous run, it knows which former members are gone for good.
  void compare_memories(Context& context, const wire::PushPull& table);
  // Returns true if it came on a stream and was answered there.
  bool route_user(Context& context, const Origin& origin, ByteView payload);
  void on_dead(Context& context, Origin origin, const wire::Dead& dead);
  void merge_table(Context& context, const Origin& origin, const wire::PushPull& table, swim::PushPull::Role role);
  bool route_hearsay(Context& context, const Origin& origin, ByteView payload);

  // Calls f with every component that has deadlines, in the order in which they are polled.
  template <class Self, class F>
  static void each_timed(Self& self, F f) {
    f(self.probe_);
    f(self.relay_);
    f(self.newcomer_check_);
    f(self.roll_call_);
    f(self.suspicion_);
    f(self.gossip_round_);
    f(self.announcements_);
    f(self.push_pull_);
    f(self.unknown_prober_);
    f(self.correct_);
    f(self.reap_);
    f(self.intents_);
    f(self.leave_);
    f(self.former_);
    f(self.reconnect_);
    f(self.reachability_);
    f(self.name_vote_);
  }

  Shared shared_;
  swim::LocalHealth health_;
  component::LamportClock clock_;
  serf::Intents intents_;
  serf::Leave leave_;
  serf::Sync sync_;
  serf::KeyRounds* key_rounds_;
  swim::Refute refute_;
  swim::Probe probe_;
  swim::Relay relay_;
  swim::NewcomerCheck newcomer_check_;
  swim::RollCall roll_call_;
  swim::Suspicion suspicion_;
  swim::GossipRound gossip_round_;
  swim::Announcements announcements_;
  swim::PushPull push_pull_;
  swim::UnknownProber unknown_prober_{push_pull_};
  join::Join join_;
  join::Moves moves_;
  swim::Correct correct_;
  join::Reap reap_;
  swim::ViewRepair repair_;
  join::Former former_;
  join::Absentees absentees_{former_};
  join::Reconnect reconnect_;
  join::Reachability reachability_;
  serf::NameVote name_vote_;
  serf::OwnQueries own_queries_;
};

}  // namespace hearsay::engine
