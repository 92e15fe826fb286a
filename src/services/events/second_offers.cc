#include "services/events/second_offers.h"

#include <algorithm>
#include <span>

#include "services/events/recent.h"

namespace hearsay::services {

using component::Context;

namespace {

// By then, a fetch that followed the first offer has usually ended.
constexpr Duration kSecondOfferAfter = std::chrono::seconds(1);
// This is faster than the throttle lets large events come, and leaves a member the time to fetch each.
constexpr Duration kSecondOfferStep = std::chrono::milliseconds(100);
// As long as the events of a stream can be fetched.
constexpr Duration kSecondOfferKept = std::chrono::minutes(2);

bool may_take_offers(const table::MemberTable& members, MemberId id) {
  return members.contains(id) && !members.is_self(id) && table::is_up(members.row(id).verdict) &&
         !members.row(id).is_plain;
}

}  // namespace

void SecondOffers::add(const Context& context, ByteView offer) {
  for (const MemberId id : context.members.nearby()) {
    if (may_take_offers(context.members, id)) next_.try_emplace(id, end());
  }
  offers_.push_back({to_bytes(offer), context.now.steady});
  due_ = std::min(due_, context.after(kSecondOfferAfter));
}

void SecondOffers::drop_old_offers(Time now) {
  while (offers_.size() > kEventTimesMax ||
         (!offers_.empty() && now - offers_.front().added_at > kSecondOfferKept)) {
    offers_.erase(offers_.begin());
    ++first_;
  }
}

void SecondOffers::on_time(Context& context) {
  if (context.now.steady < due_) return;
  drop_old_offers(context.now.steady);
  std::erase_if(next_, [&](const auto& entry) {
    return std::max(entry.second, first_) == end() || !may_take_offers(context.members, entry.first);
  });
  for (auto& [id, number] : next_) {
    number = std::max(number, first_);
    const Offer& offer = offers_[number - first_];
    if (!component::speaks_hearsay(context, id) || context.now.steady - offer.added_at < kSecondOfferAfter)
      continue;
    const ByteView message = offer.message;
    context.out.send_encoded(component::peer_of(context.members, id), std::span<const ByteView>(&message, 1));
    ++number;
  }
  if (next_.empty()) offers_.clear();
  due_ = next_.empty() ? kNever : context.after(kSecondOfferStep);
}

}  // namespace hearsay::services
