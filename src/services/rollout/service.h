// Rollouts (hearsay/rollouts.h). Members publish reports, and records are in the shared
// configuration. This class keeps a Tracker for each prefix that any member reports on, or that is halted, and a
// Session for each in which this one takes part.
#pragma once

#include "services/rollout/departures.h"
#include "services/rollout/hand_over.h"
#include "services/rollout/own_end.h"
#include "services/rollout/refused_step.h"
#include "services/rollout/session.h"
#include "services/rollout/tracker.h"

namespace hearsay::services::rollout {

class Rollouts final : public Service {
 public:
  Rollouts(const Config& /*config*/, const base::Rng& /*rng*/) {}

  void on_command(Context& context, CommandId id, const StepRollout& step);
  void on_command(Context& context, CommandId id, const NoteRefusedStep& refused);
  void on_command(Context& context, CommandId id, const ControlRollout& control);
  void on_command(Context& context, CommandId id, const ListRollouts& list);
  void on_command(Context& context, CommandId id, const ResumeRolloutParticipants& last);
  void on_command(Context& context, CommandId id, const HandOverRollouts& command);
  std::vector<RolloutParticipant> read(const ReadRolloutParticipants& question, Time now) const;
  ReadRolloutVersion::Answer read(const ReadRolloutVersion& question, Time now) const;
  ReadUntriedGroups::Answer read(const ReadUntriedGroups& question, Time now) const;

  void meet(ServiceRegistry& registry) override { registry_ = &registry; }
  bool on_message(Context& context, const Origin& origin, wire::HearsayType type, ByteView body) override;
  void on_stream_end(Context& context, StreamId stream, const std::string& /*why*/) override {
    hand_over_.on_stream_end(context, stream);
  }
  void on_declined(Context& context, StreamId stream, const std::string& /*why*/) override {
    hand_over_.on_declined(context, stream);
  }
  void on_published(Context& context, std::string_view member, const std::vector<std::string>& keys) override;
  void on_kv_changed(Context& context, const std::vector<std::string>& keys) override;
  void on_outcome(Context& context, const component::Outcome& outcome) override;
  void on_zone_changed(Context& context) override;
  void on_identities_changed(Context& context) override;
  void on_time(Context& context) override;
  Time next_deadline() const override;
  void fill(NodeInfo& info) const override;
  void hash(component::HashArchive& archive) override;

 private:
  bool on_census(Context& context, const Origin& origin, ByteView body);
  bool on_departures(Context& context, const Origin& origin, ByteView body);
  bool on_ends(Context& context, const Origin& origin, ByteView body);
  void note_departure(const Context& context, const component::Outcome& outcome);
  bool is_permanent_bystander(const Context& context, MemberId id) const;
  std::vector<RolloutParticipant> missed_members(const Context& context) const;
  void ask_for_departures(Context& context);
  std::optional<Error> error_of_unwatched_step(const StepRollout& step) const;
  void on_heartbeat(Context& context, CommandId id, const StepRollout& heartbeat);
  void maybe_continue_trial(Context& context, const StepRollout& heartbeat);
  void end_deserted_trackers(const Context& context);
  void end_barred_sessions(Context& context);
  void share_own_result(const Context& context, const std::string& prefix);
  bool lacks_orderly_end(const std::string& prefix) const;
  // Null: there are too many.
  Tracker* track(const std::string& prefix);
  // No report leads to a prefix whose members are all gone, so its keys must. Such a tracker ends again unless the
  // present version is halted, or its stages are unfinished.
  void track_recorded_prefixes(const std::vector<std::string>& changed_keys);
  Report report_to_publish(const Context& context, const Session& session) const;
  void publish(Context& context, const Session& session);
  void publish(Context& context, const Report& report);

  // In service_hand_over.cc.
  void begin_new_run(Context& context);
  std::optional<Error> error_of_unheard_leave(const Context& context);
  void maybe_save_ends(Context& context);
  void write_last_records(Context& context, EndsByPrefix ends);
  EndsByPrefix ends_of_others(const Context& context);
  EndsByPrefix ends_to_hand_over(const Context& context);
  void continue_hand_over(Context& context);
  bool on_hand_over(Context& context, const Origin& origin, ByteView body);
  void take_over_ends(const Context& context, const std::string& sender, const wire::RolloutHandOver::Prefix& ends);

  enum class Life : std::uint8_t { running, shutting_down, leaving };
  Life life_ = Life::running;
  HandOver hand_over_;
  OwnEnds own_ends_;
  ServiceRegistry* registry_ = nullptr;
  FormerParticipants former_;
  Departures departures_{former_};
  std::map<std::string, Tracker> trackers_;  // by the key of its reports
  std::map<std::string, Session> sessions_;  // by prefix
  std::set<std::string> recorded_;           // see Ledger::has_open_run
};

}  // namespace hearsay::services::rollout
