// Makes a new member's first copy of the cluster's data, and tells when it is done (hearsay/readiness.h).
//
// Each service makes its own transfer (Service::copy_from). This one picks the peer, and picks another if that one
// fails or has just started itself. Nothing is sent until the application asks.
#pragma once

#include <vector>

#include "hearsay/readiness.h"
#include "services/readiness/questions.h"
#include "services/service.h"

namespace hearsay::services {

class Readiness final : public Service {
 public:
  Readiness(const Config& /*config*/, base::Rng rng) : rng_(rng) {}

  void on_command(Context& context, CommandId id, const AwaitReady& command);
  CopyState read(const ReadCopyState& question, Time now) const;
  bool read(const HasFirstCopy& question, Time now) const;

  void meet(ServiceRegistry& registry) override { registry_ = &registry; }
  void on_outcome(Context& context, const component::Outcome& outcome) override;
  void on_time(Context& context) override;
  Time next_deadline() const override { return due_; }
  void hash(component::HashArchive& archive) override;

 private:
  enum class Stage : std::uint8_t {
    unasked,
    seeking,  // it has seeds, and has met nobody yet
    alone,    // the same, but the application no longer waits
    copying,
    failing,  // the same, but the application no longer waits
    founder,  // it had nobody to join, so it is a complete cluster by itself
    merging,  // a founder that was told to join others, and copies from them
    ready,
  };
  bool is_in_background() const { return stage_ == Stage::failing || stage_ == Stage::merging; }
  bool is_awaited() const { return stage_ == Stage::seeking || stage_ == Stage::copying; }
  void enter(Context& context, Stage stage);
  void continue_copy(Context& context);
  void on_failed_copy(Context& context);
  // No transfer is possible now, or one has failed.
  void on_no_copy(Context& context);
  // No member is left that could give a complete copy.
  void on_all_asked(Context& context);
  // The peer is not known to run hearsay yet.
  Copy probe_peer(const Context& context);
  bool may_give(const Context& context, MemberId id) const;
  bool has_only_ephemeral_sources(const Context& context) const;
  // All copies were partial, and there is a sign that the cluster is older than the members that gave them.
  bool awaits_older_members(const Context& context) const;
  // Invalid: there is none now.
  MemberId pick_peer(const Context& context);

  base::Rng rng_;
  ServiceRegistry* registry_ = nullptr;
  Stage stage_ = Stage::unasked;
  Time since_{};  // of the stage
  Time due_ = kNever;
  std::vector<CommandId> commands_;
  MemberId peer_;
  MemberId seeker_;  // the last peer that lacked its seed
  Time picked_at_{};
  unsigned picks_ = 0;
  bool has_failed_ = false;
  bool was_peer_silent_ = false;   // the last one has failed, and has never been heard
  Address introducer_;             // the first member that has told us of others
  std::vector<MemberId> partial_;  // all that these peers have was copied
};

}  // namespace hearsay::services
