// An agent without a sync has no report in which to say whom it misses after a restart (Facts::own_unheard). But it
// may be the only one that knows of such a member, because that one joined while all participants were down. So it
// publishes its doubts under a key of their own, for as long as it has any. It adds a failure that nobody has been
// able to record (Report::failure), because it may become the last witness of that.
#pragma once

#include "services/rollout/judge.h"
#include "services/service.h"

namespace hearsay::services::rollout {

inline constexpr std::string_view kDoubtsSuffix = ":doubts";  // of the report's key

class Doubts {
 public:
  explicit Doubts(ServiceRegistry& services) : services_(&services) {}

  // Fills in Facts::bystander_doubts and unconfirmed_failure. REQUIRES: the records in `facts` are up to date.
  void read(const component::Context& context, Facts& facts);
  // Some member has published or withdrawn its doubts.
  void note_change() { may_exist_ = true; }
  // Publishes this node's doubts if they have changed, and withdraws them when it has none.
  // `due_for`: how long the record that the verdicts call for has been missing.
  void publish(component::Context& context, const Facts& facts, const Verdicts& verdicts, Duration due_for);
  bool are_published() const { return published_ != Report{}; }

 private:
  ServiceRegistry* services_;
  Report published_;
  bool may_exist_ = true;  // false saves a look at all members
};

}  // namespace hearsay::services::rollout
