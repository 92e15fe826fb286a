// The heartbeat protocol: its components, and where its messages go (docs/protocol/heartbeat.md).
//
// The components are constructed, polled and offered outcomes in the order in which they are declared below.
#pragma once

#include "membership/engine/protocol.h"
#include "membership/heartbeat/catch_up.h"
#include "membership/heartbeat/exchange.h"
#include "membership/heartbeat/heartbeat_table.h"
#include "membership/heartbeat/join_request.h"
#include "membership/heartbeat/leave.h"
#include "membership/heartbeat/opinions.h"
#include "membership/heartbeat/rejoin.h"
#include "membership/heartbeat/verdicts.h"
#include "membership/join/former.h"
#include "membership/join/join.h"
#include "membership/join/moves.h"
#include "membership/join/outsiders.h"
#include "membership/join/reap.h"
#include "membership/join/reconnect.h"
#include "membership/serf/own_queries.h"

namespace hearsay::engine {

class HeartbeatProtocol final : public MembershipProtocol {
 public:
  HeartbeatProtocol(const Shared& shared, const Resources& resources, serf::Keys& keys,
                    serf::KeyRounds& key_rounds);

  void start(Context& context) override;
  void on_message(Context& context, Origin& origin, ByteView message) override;
  void on_outsider(Context& context, const Address& from) override {
    join::ask_outsider(context, join_request_, from);
  }
  bool on_request(Context& context, const Origin& origin, const wire::StreamMessage& message) override;
  std::optional<std::string> on_answer(Context& context, const Origin& origin,
                                       const wire::StreamMessage& message) override;
  void on_stream_end(Context& context, StreamId stream, const std::string& why, component::StreamEnd how,
                     component::RequestError error) override {
    moves_.on_stream_end(context, stream, how);
    join_.on_stream_end(context, stream, why, error);
    catch_up_.on_stream_end(stream);
  }
  void on_reply(Context& context, CallId call, const Reply& reply) override;
  void on_outcome(Context& context, const component::Outcome& outcome) override;
  void after_outcome(Context& context) override;
  void on_known(Context& context, MemberId member) override { heartbeats_.on_known(context, member); }
  void on_pause(Context& context, Duration length) override {
    heartbeats_.on_pause(context.now.steady, length);
    catch_up_.on_pause(context, length);
    rejoin_.on_heard(context.now.steady);
  }
  void on_time(Context& context, const Drain& drain) override;
  Time next_deadline() const override;

  bool is_leaving() const override { return leave_.running(); }
  bool accepts(Context& context, const hearsay::Join& join) const override { return join_.accepts(context, join); }
  Result<void> come_back(Context& context) override;
  void join(Context& context, const hearsay::Join& join, bool quiet) override {
    join_.on_command(context, join, quiet);
  }
  void leave(Context& context, CommandId id) override { leave_.on_command(context, id); }
  void on_shutdown(Context& context) override {
    exchange_.introduce_newcomers(context);
    heartbeats_.say_farewell_to_newcomers(context);
  }
  Result<void> set_meta(Context& context, Bytes meta) override;
  void manage_keys(Context& context, const hearsay::ManageKeys& command) override {
    key_rounds_->on_command(context, command);
  }
  void why(Context& context, const hearsay::Why& command) override;
  std::optional<Error> force_leave(Context& context, std::string_view name, bool prune) override;
  void on_reconfigured(Context& context) override { heartbeats_.configure(context.config); }

  void fill(NodeInfo& info) const override;
  void hash(component::HashArchive& archive) override;

 private:
  // Reads a heartbeat message from the payload of a user message. Null if it is another one, which is counted, or
  // if a service has handled it. `answered`: a service has answered a request.
  const wire::Heartbeat* read(Context& context, const Origin& origin, ByteView payload, bool& answered);
  // Returns false for messages of strangers, and for those that were received before.
  bool is_welcome(Context& context, const Origin& origin, const wire::Heartbeat& message);
  // Returns false for a replay. Any other message from the member's own address counts as a sign of life.
  bool accept_from_member(Context& context, const Origin& origin, const wire::Heartbeat& message, MemberId sender,
                          bool answers);
  void forget_ended_absentees(const wire::Heartbeat& message);
  // A message told something about us that we believe only in an answer, so we ask its sender.
  void ask_doubted(Context& context);
  void on_refused(Context& context, const wire::Heartbeat& message);

  template <class Self, class F>
  static void each_timed(Self& self, F f) {
    f(self.exchange_);
    f(self.verdicts_);
    f(self.catch_up_);
    f(self.leave_);
    f(self.reap_);
    f(self.former_);
    f(self.reconnect_);
  }

  Shared shared_;
  heartbeat::HeartbeatTable heartbeats_;
  heartbeat::Opinions opinions_;
  heartbeat::Exchange exchange_;
  heartbeat::Verdicts verdicts_;
  heartbeat::JoinRequest join_request_;
  heartbeat::CatchUp catch_up_;
  heartbeat::Rejoin rejoin_;
  join::Join join_;
  heartbeat::Leave leave_;
  join::Moves moves_;
  join::Reap reap_;
  join::Former former_;
  join::Absentees absentees_{former_};
  join::Reconnect reconnect_;
  serf::KeyRounds* key_rounds_;
  serf::OwnQueries own_queries_;
  Time doubted_{};     // when we last asked about that
  Time introduced_{};  // when we last introduced ourselves to a peer that did not believe us
  Time warned_{};
  std::uint64_t news_ = 0;   // rumors that had been queued at the last check
  wire::Heartbeat message_;  // scratch: the message being processed
};

}  // namespace hearsay::engine
