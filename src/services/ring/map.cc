// Lookups in a ring, and the differences between two rings.
#include <algorithm>
#include <bit>
#include <limits>
#include <utility>

#include "base/hash.h"
#include "hearsay/ring.h"
#include "services/ring/layout.h"

namespace hearsay {

namespace {

constexpr std::uint32_t kLastHash = std::numeric_limits<std::uint32_t>::max();

Error out_of_range(std::string_view what, std::uint64_t value, std::uint64_t most) {
  return {Errc::invalid_argument, std::to_string(value) + " " + std::string(what) + " cannot be had",
          "choose 1 to " + std::to_string(most)};
}

ring::Who who_of(bool home) { return home ? ring::Who::owners : ring::Who::up; }

// A pointer to a member that keeps the whole ring alive.
std::shared_ptr<const Member> held(const std::shared_ptr<const ring::Layout>& layout, std::uint32_t participant) {
  return {layout, &layout->member(participant)};
}

// Goes once around a ring, from range to range.
class Walk {
 public:
  Walk(const ring::Layout* layout, bool home)
      : layout_(layout != nullptr && layout->anybody(who_of(home)) ? layout : nullptr), who_(who_of(home)) {}

  // The owners of all hashes from here to last().
  ring::Picked owners() const {
    if (layout_ == nullptr) return {};
    return layout_->pick(is_behind() ? 0 : at_, layout_->options.replicas, who_);
  }
  std::uint32_t last() const { return is_behind() ? kLastHash : layout_->tokens->last(at_); }
  void pass(std::uint32_t hash) {
    while (!is_behind() && layout_->tokens->last(at_) <= hash) ++at_;
  }

  const std::string& name(std::uint32_t participant) const { return layout_->member(participant).name; }
  std::vector<std::string> names(const ring::Picked& picked) const {
    std::vector<std::string> names;
    for (const std::uint32_t participant : picked) names.push_back(name(participant));
    return names;
  }

 private:
  // True after the last token; the remaining hashes belong to the first one.
  bool is_behind() const { return layout_ == nullptr || at_ == layout_->tokens->size(); }

  const ring::Layout* layout_;  // null: there are no owners
  ring::Who who_;
  std::size_t at_ = 0;
};

}  // namespace

std::optional<Error> fault_of(const RingOptions& options) {
  if (options.replicas == 0 || options.replicas > kRingReplicasMax)
    return out_of_range("replicas", options.replicas, kRingReplicasMax);
  if (options.tokens == 0 || options.tokens > kRingTokensMax)
    return out_of_range("tokens", options.tokens, kRingTokensMax);
  if (options.slots == 0 ||
      (options.slots > 1 && options.slots <= kRingSlotsMax && (options.slots & (options.slots - 1)) == 0))
    return std::nullopt;
  return Error{Errc::invalid_argument, std::to_string(options.slots) + " slots cannot be had",
               "choose a power of two from 2 to " + std::to_string(kRingSlotsMax) + ", such as 16384"};
}

std::uint32_t ring_hash(std::string_view key) {
  base::Hasher hasher;
  hasher.add(key);
  return static_cast<std::uint32_t>(hasher.value() >> 32);
}

std::uint32_t slot_of(std::uint32_t hash, std::uint32_t slots) { return hash >> (32 - std::countr_zero(slots)); }

RingMap::RingMap(MemberList members, const RingOptions& options, const RingMap& before) {
  if (const auto error = fault_of(options)) throw_no_value(*error);
  layout_ = std::make_shared<const ring::Layout>(std::move(members), options, before.layout_.get());
}

RingMap::RingMap(MemberList members, const RingOptions& options)
    : RingMap(std::move(members), options, RingMap()) {}

RingMap::RingMap(std::vector<Member> members, const RingOptions& options)
    : RingMap(MemberList(std::make_shared<const std::vector<Member>>(std::move(members))), options) {}

std::shared_ptr<const Member> RingMap::owner(std::string_view key) const {
  if (layout_ == nullptr || !layout_->anybody(who_of(home_))) return nullptr;
  return held(layout_, layout_->first(layout_->tokens->find(ring_hash(key)), who_of(home_)));
}

std::vector<std::shared_ptr<const Member>> RingMap::owners(std::string_view key) const {
  std::vector<std::shared_ptr<const Member>> owners;
  if (layout_ == nullptr || !layout_->anybody(who_of(home_))) return owners;
  const std::size_t token = layout_->tokens->find(ring_hash(key));
  for (const std::uint32_t participant : layout_->pick(token, layout_->options.replicas, who_of(home_)))
    owners.push_back(held(layout_, participant));
  return owners;
}

RingMap RingMap::home() const {
  RingMap home = *this;
  home.home_ = true;
  return home;
}

std::size_t RingMap::places() const { return layout_ == nullptr ? 0 : layout_->tokens->size(); }

std::vector<RingShare> RingMap::shares() const {
  std::vector<RingShare> shares;
  if (layout_ == nullptr) return shares;
  double weights = 0;
  for (std::uint32_t participant = 0; participant < layout_->participants.size(); ++participant) {
    const auto& [weight, note] = layout_->weightings[participant];
    const double counted = layout_->participants[participant].counts[ring::index(who_of(home_))] ? weight : 0;
    weights += counted;
    shares.push_back({held(layout_, participant), weight, counted, 0, note});
  }
  for (RingShare& share : shares) share.due /= std::max(weights, 0.01);
  Walk walk(layout_.get(), home_);
  for (std::uint32_t first = 0;;) {
    const std::uint32_t last = walk.last();
    const ring::Picked owners = walk.owners();
    const double part = (static_cast<double>(last - first) + 1) / 0x1p32;
    for (const std::uint32_t participant : owners) shares[participant].owns += part / owners.size();
    if (last == kLastHash) return shares;
    walk.pass(last);
    first = last + 1;
  }
}

bool RingMap::same_owners(const RingMap& other) const {
  if (layout_ == nullptr || other.layout_ == nullptr) return layout_ == other.layout_;
  const auto same_participant = [](const ring::Participant& a, const ring::Participant& b) {
    return a.rack == b.rack && a.counts == b.counts;
  };
  const auto same_rack = [](const ring::Rack& a, const ring::Rack& b) { return a.zone == b.zone; };
  return home_ == other.home_ && *layout_->tokens == *other.layout_->tokens &&
         layout_->options.replicas == other.layout_->options.replicas &&
         std::ranges::equal(layout_->participants, other.layout_->participants, same_participant) &&
         std::ranges::equal(layout_->racks, other.layout_->racks, same_rack);
}

std::vector<MovedRange> moved(const RingMap& before, const RingMap& after) {
  std::vector<MovedRange> ranges;
  if (before.same_owners(after)) return ranges;
  Walk was(before.layout_.get(), before.home_);
  Walk is(after.layout_.get(), after.home_);
  for (std::uint32_t first = 0;;) {
    const std::uint32_t last = std::min(was.last(), is.last());
    const ring::Picked from = was.owners();
    const ring::Picked to = is.owners();
    const bool same =
        std::ranges::equal(from, to, [&](std::uint32_t a, std::uint32_t b) { return was.name(a) == is.name(b); });
    if (!same) {
      MovedRange range{first, last, was.names(from), is.names(to)};
      const bool goes_on = !ranges.empty() && ranges.back().last + 1 == first && ranges.back().from == range.from &&
                           ranges.back().to == range.to;
      if (goes_on) {
        ranges.back().last = last;
      } else {
        ranges.push_back(std::move(range));
      }
    }
    if (last == kLastHash) return ranges;
    was.pass(last);
    is.pass(last);
    first = last + 1;
  }
}

}  // namespace hearsay
