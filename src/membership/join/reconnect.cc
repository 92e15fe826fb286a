#include "membership/join/reconnect.h"

#include <algorithm>

#include "membership/broadcast/peer_picker.h"
#include "membership/component/ephemeral.h"
#include "membership/component/join_target.h"
#include "membership/join/presence.h"

namespace hearsay::join {

using component::Context;

double reconnect_chance(std::uint32_t failed, std::uint32_t up) {
  return up == 0 ? 1.0 : std::min(1.0, static_cast<double>(failed) / up);
}

double seek_chance(std::uint32_t missing, std::uint32_t up) { return reconnect_chance(16 * missing, up); }

namespace {
// With a majority's verdict, a suspect may never become failed. If only this node suspects it, contact may help.
bool seeks_suspects(const Config& config) {
  return config.family == Family::heartbeat && config.heartbeat.verdict == VerdictRule::majority;
}
bool is_sought(const Config& config, const table::Row& row) {
  const Status status = table::status_of(row);
  return status == Status::failed || (status == Status::suspect && seeks_suspects(config));
}
// A seed with a node's name is present if we know that member at all. If it failed, it is contacted as such.
bool is_present(const Context& context, const std::string& seed) {
  if (const Wanted wanted = read_wanted(seed); !wanted.node.empty())
    return context.members.find(wanted.node).valid();
  const auto address = parse_address(seed);
  return address && is_there(context, *address);
}
void join_member(Context& context, MemberId member) {
  context.out.join({component::join_target(context.members, member)});
}
}  // namespace

void Reconnect::start(Context& context) {
  attempt_ = context.after(rng_.within(context.config.contact.reconnect_interval));
  plan_while_alone(context);
}

// Other new nodes may have joined this one before any of its seeds has answered.
bool Reconnect::is_outside(const Context& context) const {
  return join_->is_alone(context.members) || !join_->has_joined();
}

void Reconnect::plan_while_alone(Context& context) {
  alone_ = kNever;
  if (context.config.contact.seeds.empty() || !is_outside(context)) return;
  if (alone_pause_ >= context.config.contact.reconnect_interval) return;
  alone_ = context.after(alone_pause_ + alone_rng_.within(alone_pause_));
  alone_pause_ *= 2;
}

// The others may have forgotten an ephemeral member meanwhile. They would still answer its pings, so it would not
// miss them, but they would tell it no news.
void Reconnect::on_pause(Context& context, Duration length) {
  constexpr std::size_t kPeersAsked = 2;
  if (!context.config.ephemeral || length < context.config.crash.silence_max ||
      table::is_leaving_or_left(context.members.self_row()))
    return;
  const auto stays = [&](MemberId id, const table::Row& row) {
    return table::is_up(row.verdict) && !component::is_ephemeral(context.members, id);
  };
  std::vector<MemberId> peers;
  broadcast::pick_among(context.members.order(), context.members, rng_, kPeersAsked, stays, peers);
  for (const MemberId peer : peers) join_member(context, peer);
}

void Reconnect::on_time(Context& context) {
  join_->on_time(context);
  const bool due = context.now.steady >= attempt_;
  if (context.now.steady >= alone_) {
    const bool tries = !due && is_outside(context) && table::is_up(context.members.self_row().verdict);
    if (tries) try_seed(context);
    plan_while_alone(context);
  }
  if (!due) return;
  attempt_ = context.after(context.config.contact.reconnect_interval);
  if (!table::is_up(context.members.self_row().verdict)) return;
  try_failed(context);
  try_absentee(context);
  try_seed(context);
}

void Reconnect::try_failed(Context& context) {
  const std::uint32_t failed = context.members.count(Status::failed) +
                               (seeks_suspects(context.config) ? context.members.count(Status::suspect) : 0);
  if (failed == 0 || !rng_.chance(reconnect_chance(failed, context.members.near_up()))) return;
  const MemberId failed_one = broadcast::pick_lost(
      context.members, rng_, [&](MemberId, const table::Row& row) { return is_sought(context.config, row); });
  if (failed_one.valid()) join_member(context, failed_one);
}

bool Reconnect::misses_seed(const Context& context) const {
  for (std::size_t i = 0; i < join_->contacts(context.config); ++i) {
    const auto address = parse_address(read_wanted(join_->contact(context.config, i)).place);
    if (!address || !is_there(context, *address)) return true;
  }
  return false;
}

void Reconnect::try_absentee(Context& context) {
  absentees_->expire(context);
  const auto count = static_cast<std::uint32_t>(absentees_->size());
  if (count > 0 && misses_seed(context) && rng_.chance(reconnect_chance(count, context.members.near_up())))
    context.out.join({absentees_->next_join_target()});
}

// Any of the seeds may be up first.
void Reconnect::try_all(Context& context) {
  std::vector<std::string> all;
  for (std::size_t i = 0; i < join_->contacts(context.config) && all.size() < kJoinPeersMax; ++i) {
    if (!is_present(context, join_->contact(context.config, i))) all.push_back(join_->contact(context.config, i));
  }
  context.out.join(std::move(all));
}

void Reconnect::try_seed(Context& context) {
  const std::size_t seeds = join_->contacts(context.config);
  std::size_t next = seeds;
  std::uint32_t missing = 0;
  for (std::size_t i = 0; i < seeds; ++i) {
    const std::size_t place = (next_seed_ + i) % seeds;
    if (is_present(context, join_->contact(context.config, place))) continue;
    ++missing;  // a host name counts as missing until it is resolved
    if (next == seeds) next = place;
  }
  const double chance = join_->has_joined() ? seek_chance(missing, context.members.up()) : 1.0;
  if (next == seeds || !rng_.chance(chance)) return;
  // Another restarted member may have joined this one, while most of its saved peers are jobs that have ended.
  const bool misses_its_cluster = !join_->has_joined() && context.members.arrival().missed > 0;
  if (join_->is_alone(context.members) || misses_its_cluster) return try_all(context);
  next_seed_ = next + 1;
  context.out.join({join_->contact(context.config, next)});
}

}  // namespace hearsay::join
