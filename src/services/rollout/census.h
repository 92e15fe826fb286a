// A node that begins to follow a prefix asks one participant whom that one counts. So it learns of members that are
// down or cut off, and of those that have gone since it saved its own list (former_participants.h).
//
// Only a participant can shorten the list, because that needs the permission to take part. A node without a saved
// list also asks whichever member it has heard last, because it may be the only participant on its side of a cut.
// If that member lacks the permission, only names with a certificate count, so that it cannot make up a majority.
#pragma once

#include <map>
#include <vector>

#include "services/rollout/facts.h"
#include "services/rollout/former_participants.h"
#include "services/service.h"
#include "wire/rollouts.h"

namespace hearsay::services::rollout {

class Census {
 public:
  explicit Census(FormerParticipants& former) : former_(&former) {}

  // Asks the next participant, if that is due.
  void on_time(component::Context& context, const Facts& facts);
  Time next_deadline() const { return due_; }
  // The answer refers to names in `facts` and among the former participants. It has no key yet.
  wire::RolloutCensus make_answer(const component::Context& context, const Facts& facts) const;
  // Sets Facts::has_census, unless another member must be asked.
  void on_answer(const component::Context& context, Facts& facts, StreamId stream,
                 const wire::RolloutCensus& answer);

 private:
  enum class Asked : std::uint8_t { participant, neighbor };
  struct Request {
    StreamId stream;
    Asked asked = Asked::participant;
    bool may_take_part = true;
  };
  void ask(component::Context& context, const Facts& facts, MemberId member, Asked asked);
  // Invalid: no other participant knows the fleet.
  MemberId pick_peer(const component::Context& context, const Facts& facts) const;
  wire::RolloutCensus::Coverage own_coverage(const component::Context& context, const Facts& facts) const;

  FormerParticipants* former_;
  std::map<MemberId, Time> asked_at_;
  std::vector<Request> requests_;  // the latest ones, because an answer may take longer than a pause
  unsigned neighbors_asked_ = 0;
  Duration pause_{};
  Time due_ = kNever;
  bool was_answer_complete_ = false;
};

}  // namespace hearsay::services::rollout
