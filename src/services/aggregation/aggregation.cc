#include "services/aggregation/aggregation.h"

#include <algorithm>
#include <bit>

#include "services/state/published_values.h"

namespace hearsay::services {

using component::Context;

namespace {

std::size_t bytes_of(const Selection& of) {
  std::size_t bytes = of.key.size();
  for (const auto& [key, pattern] : of.where) bytes += 2 + key.size() + pattern.size();
  return bytes;
}

std::optional<Error> validate_aggregation(const Selection& of) {
  if (auto error = fault_of(of)) return error;
  if (bytes_of(of) <= kTallyBytesMax) return std::nullopt;
  return Error{Errc::too_large,
               "the key and its conditions take " + std::to_string(bytes_of(of)) + " bytes, and " +
                   std::to_string(kTallyBytesMax) + " fit",
               "leave conditions out, or ask this agent alone"};
}

Duration interval(const Context& context) {
  return std::min(context.config.swim.gossip_interval, kAggregationIntervalMax);
}

Duration whole_time(const Context& context) {
  return interval(context) * aggregation_intervals(context.members.up());
}

// Other nodes may know more members than we do.
Duration longest(const Context& context) {
  return std::min(kAggregationTimeMax,
                  4 * interval(context) * aggregation_intervals(std::max(context.members.up(), 2u)));
}

}  // namespace

unsigned aggregation_intervals(std::size_t members) {
  return members < 2 ? 0 : 8 + 4 * static_cast<unsigned>(std::bit_width(members - 1));
}

void GossipAggregation::on_command(Context& context, CommandId id, const Tally& wanted) {
  if (auto error = validate_aggregation(wanted.of)) return refuse(context, id, *std::move(error));
  const auto same =
      std::ranges::find(running_, wanted.of, [](const Running& running) { return running.tally.of(); });
  if (same != running_.end()) {
    same->waiting.push_back(id);
  } else if (running_.size() >= kTalliesMax) {
    refuse(context, id,
           {Errc::wrong_state, std::to_string(kTalliesMax) + " aggregations run already",
            "wait until one of them ends"});
  } else {
    begin(context, rng_.next(), wanted.of, whole_time(context)).waiting.push_back(id);
    tick_ = context.now.steady;
  }
}

bool GossipAggregation::on_withdraw(Context& /*context*/, CommandId command) {
  return std::ranges::any_of(running_, [&](Running& running) { return std::erase(running.waiting, command) > 0; });
}

GossipAggregation::Running& GossipAggregation::begin(Context& context, std::uint64_t id, Selection of,
                                                     Duration left) {
  const auto own = answer_in<ReadState>(registry_->read(ReadState{context.config.name}, context.now.steady));
  const auto says = state::published_value(context.config.name, own ? &*own : nullptr, of);
  Running& running = running_.emplace_back(Running{RunningAggregation(id, std::move(of), context.after(left))});
  running.tally.join(context.config.name, says.said, 2 * left < whole_time(context));
  return running;
}

bool GossipAggregation::on_message(Context& context, const Origin& origin, wire::HearsayType /*type*/,
                                   ByteView body) {
  const auto share = wire::decode_aggregation(body);
  if (readable(context, share) == nullptr || !sender_of(context, origin, share->sender).valid()) return false;
  auto running =
      std::ranges::find(running_, share->id, [](const Running& candidate) { return candidate.tally.id(); });
  if (running == running_.end()) {
    if (std::ranges::contains(over_, share->id)) return false;
    Selection of{std::string(share->key)};
    for (const auto& [key, pattern] : share->where) of.where.emplace_back(key, pattern);
    const Duration left = std::chrono::milliseconds(share->left_ms);
    if (left > longest(context) || validate_aggregation(of) || running_.size() >= kTalliesMax ||
        !joins_.spend(context.now.steady)) {
      context.counters.add(Count::dropped_tallies);
      return false;
    }
    begin(context, share->id, std::move(of), left);
    running = std::prev(running_.end());
    tick_ = std::min(tick_, context.after(rng_.within(interval(context))));
  }
  running->tally.take(context.members, *share);
  return false;
}

void GossipAggregation::on_time(Context& context) {
  for (std::size_t i = 0; i < running_.size();) {
    if (context.now.steady < running_[i].tally.ends()) {
      ++i;
      continue;
    }
    const Running ended = std::move(running_[i]);
    running_.erase(running_.begin() + static_cast<std::ptrdiff_t>(i));
    end(context, ended);
  }
  if (running_.empty()) tick_ = kNever;
  if (context.now.steady < tick_) return;
  tick_ = context.after(interval(context));
  for (Running& running : running_) tell(context, running.tally);
}

void GossipAggregation::end(Context& context, const Running& running) {
  if (over_.size() >= kAggregationsRememberedMax) over_.erase(over_.begin());
  over_.push_back(running.tally.id());
  const auto answer = running.tally.answer(context.members);
  if (answer) context.out.notify({context.now, ServiceReport(*answer)});
  for (const CommandId id : running.waiting) {
    answer ? done<Tally>(context, id, *answer) : refuse(context, id, answer.error());
  }
}

void GossipAggregation::tell(Context& context, RunningAggregation& tally) {
  if (!table::is_up(context.members.self_row().verdict)) return;  // this node has left
  // In all zones, because the shares must mix evenly.
  const auto takes_part = [&](MemberId id, const table::Row& row) {
    return table::is_up(row.verdict) && component::speaks_hearsay(context, id) &&
           !context.members.is_unreachable(id);
  };
  broadcast::pick_among(context.members.order(), context.members, rng_, kAggregationPeers, takes_part, picked_);
  if (picked_.empty()) return;
  const wire::AggregationShare share = tally.cut(context, picked_.size(), rng_);
  for (const MemberId peer : picked_) context.out.send_bare(component::peer_of(context.members, peer), share);
}

Time GossipAggregation::next_deadline() const {
  Time next = tick_;
  for (const Running& running : running_) next = std::min(next, running.tally.ends());
  return next;
}

}  // namespace hearsay::services
