// Offers each large event of a stream to each member once more. Earlier releases fetch only what they are offered,
// and their comparisons cover only the last few large events.
//
// The first offer may have been lost. Or it was not sent, because the member had just joined or changed its tags:
// until this node hears it again, it may be a Serf agent, which does not understand offers.
#pragma once

#include <map>
#include <vector>

#include "membership/component/context.h"

namespace hearsay::services {

class SecondOffers {
 public:
  void add(const component::Context& context, ByteView offer);
  void on_time(component::Context& context);
  Time next_deadline() const { return due_; }

 private:
  struct Offer {
    Bytes message;
    Time added_at;
  };
  std::uint64_t end() const { return first_ + offers_.size(); }
  void drop_old_offers(Time now);

  std::vector<Offer> offers_;
  std::uint64_t first_ = 0;                 // the number of the oldest offer
  std::map<MemberId, std::uint64_t> next_;  // the number of the next offer for each member that lacks some
  Time due_ = kNever;
};

}  // namespace hearsay::services
