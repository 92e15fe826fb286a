// Checks the members of our own zone that only other zones still know.
//
// A zone that lost all its machines is cut off, and other zones keep its members as they were. The first member
// that returns learns of them there. SWIM would need minutes to find them all failed, one probe at a time and
// without anybody to confirm it. So this node pings them all at once, and declares those failed that stay silent
// for CrashConfig::silence_max. Until then it does not answer other zones, which therefore keep the zone cut off.
#pragma once

#include <map>

#include "base/rng.h"
#include "membership/component/context.h"

namespace hearsay::swim {

class RollCall {
 public:
  explicit RollCall(base::Rng rng) : seq_{static_cast<std::uint32_t>(rng.next())} {}

  void on_outcome(component::Context& context, const component::Outcome& outcome);
  // Returns false if the ack answers no ping of ours.
  bool on_message(component::Context& context, const component::Origin& origin, const wire::Ack& ack);
  void on_time(component::Context& context);
  Time next_deadline() const { return round_; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(seq_, called_, round_);
  }

 private:
  struct Called {
    MemberId member;
    Incarnation incarnation;
    Time since{};
    unsigned pings = 0;  // counted instead of the time, so that a pause of this process accuses nobody
    template <class Archive>
    void fields(Archive& archive) {
      archive(member, incarnation, since, pings);
    }
  };
  // Pings the member again, or decides. Returns false if its check is over.
  static bool call(component::Context& context, SeqNo seq, Called& called);

  SeqNo seq_;
  std::map<SeqNo, Called> called_;
  Time round_ = kNever;
};

}  // namespace hearsay::swim
