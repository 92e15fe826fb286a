#include "services/aggregation/running.h"

#include <algorithm>

#include "base/hash.h"
#include "base/math.h"
#include "services/state/published_values.h"
#include "wire/zones.h"

namespace hearsay::services {

using state::value_of;
using table::MemberTable;

namespace {

constexpr std::uint64_t kBehindNumbers = std::uint64_t{1} << 63;

bool is_there(const MemberTable& members, std::string_view name) {
  const MemberId id = members.find(name);
  return id.valid() && table::is_up(members.row(id).verdict);
}

}  // namespace

std::uint64_t RunningAggregation::chance_of(std::string_view member) const {
  base::Hasher hash;
  hash.add(id_);
  hash.add(member);
  return hash.value() >> 1;
}

bool RunningAggregation::has(std::uint64_t chance) const {
  return std::ranges::binary_search(sample_, chance, {}, &Entry::rank) ||
         std::ranges::binary_search(sample_, chance | kBehindNumbers, {}, &Entry::rank);
}

void RunningAggregation::add(std::string_view member, std::uint64_t said) {
  const std::uint64_t chance = chance_of(member);
  if (has(chance)) return;  // only the first value counts
  const Entry entry{wire::is_number(said) ? chance : chance | kBehindNumbers, std::string(member), said};
  if (wire::is_number(said)) {
    if (!wire::is_number(least_.said) || said < least_.said) least_ = entry;
    if (!wire::is_number(most_.said) || said > most_.said) most_ = entry;
  }
  sample_.insert(std::ranges::lower_bound(sample_, entry.rank, {}, &Entry::rank), entry);
  if (sample_.size() > kSampleMax) sample_.pop_back();
}

void RunningAggregation::join(const std::string& self, std::uint64_t said, bool late) {
  add(self, said);
  if (late) return;
  const bool counts = wire::is_number(said);
  push_sum_.add({1, counts ? 1.0 : 0.0, counts ? value_of(said) : 0.0});
}

void RunningAggregation::take(const MemberTable& members, const wire::AggregationShare& share) {
  push_sum_.add(share.push_sum);
  for (const auto& entry : share.entries) {
    if (is_there(members, entry.member)) add(entry.member, entry.said);
  }
}

wire::AggregationShare RunningAggregation::cut(const component::Context& context, std::size_t peers,
                                               base::Rng& rng) {
  wire::AggregationShare share;
  share.sender = context.config.name;
  share.id = id_;
  share.left_ms = static_cast<std::uint32_t>((ends_ - context.now.steady) / std::chrono::milliseconds(1));
  share.key = of_.key;
  for (const auto& [key, pattern] : of_.where) share.where.emplace_back(key, pattern);
  share.push_sum = push_sum_.cut(static_cast<unsigned>(peers) + 1);
  std::size_t room = context.rumors.message_bytes_max() - wire::encoded_bytes(share);
  if (context.members.zones().is_on())
    room -= std::min(room, wire::relay_bytes(context.config.name, {}) + kNameBytesMax);
  const auto tell = [&](const Entry& entry) {
    const wire::AggregationShare::Entry told{entry.member, entry.said};
    if (wire::encoded_bytes(told) > room) return false;
    room -= wire::encoded_bytes(told);
    share.entries.push_back(told);
    return true;
  };
  for (const Entry* extreme : {&least_, &most_}) {
    if (wire::is_number(extreme->said)) tell(*extreme);
  }
  // Entries that do not fit are sent another time.
  const std::size_t first = rng.bounded(sample_.size());
  for (std::size_t i = 0; i < sample_.size() && tell(sample_[(first + i) % sample_.size()]); ++i) {
  }
  return share;
}

Result<Aggregate> RunningAggregation::answer(const MemberTable& members) const {
  const bool has_all = sample_.size() < kSampleMax;
  std::vector<state::PublishedValue> published;
  for (const Entry& entry : sample_) {
    if (is_there(members, entry.member)) published.push_back({entry.member, entry.said});
  }
  double could_take_part = 0;
  for (const MemberId id : members.order()) {
    if (!table::is_up(members.row(id).verdict) || members.row(id).is_plain) continue;
    ++could_take_part;
    const std::string_view name = members.name(id);
    if (has_all && !has(chance_of(name))) published.push_back({std::string(name), state::kIsSilent});
  }
  auto found = state::sum_up(of_, std::move(published));
  if (!found || has_all) return found;
  found->left_out.clear();  // only some of the members are known
  found->left_out_count = 0;
  return sample_.back().rank < kBehindNumbers ? estimate(*std::move(found), could_take_part) : found;
}

Result<Aggregate> RunningAggregation::estimate(Aggregate sampled, double members) const {
  Aggregate out = std::move(sampled);
  const double least = value_of(least_.said);
  const double most = value_of(most_.said);
  // No set of values between these ends with this average has a larger standard deviation.
  const auto deviation = [most](double average, double from) {
    return base::square_root(std::max(0.0, (most - average) * (average - from)));
  };
  const double average = push_sum_.sum / push_sum_.count;
  const double rounding = 1e-9 * most;
  const double allowed = 4 * deviation(average, least) / base::square_root(kSampleMax) + rounding;
  const double apart = average - out.avg.value;
  if (!(average >= least - rounding && average <= most + rounding && apart <= allowed && -apart <= allowed)) {
    return fail(
        Errc::wrong_state, "what members told of " + describe(of_) + " contradicts itself",
        "ask again; if it stays so, one of them lies, and what this agent knows of all is nearer to the truth");
  }
  const double share = push_sum_.count / push_sum_.weight;  // share of the members that have a number
  const double each = push_sum_.sum / push_sum_.weight;
  const double root = base::square_root(members);
  out.sampled = true;
  out.count = {members * share, root * base::square_root(share * (1 - share))};
  out.avg = {average, deviation(average, least) / base::square_root(out.count.value)};
  out.sum = {members * each, root * deviation(each, share < 1 ? 0 : least)};
  out.min = {least, least_.member};
  out.max = {most, most_.member};
  return out;
}

}  // namespace hearsay::services
