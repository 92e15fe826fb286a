#include "membership/engine/notices.h"

#include "membership/component/subject.h"
#include "membership/component/suspicion_bounds.h"
#include "wire/serf.h"

namespace hearsay::engine {

using component::Context;
using component::Outcome;

namespace {
// A conflict repeats with every packet of both nodes, so it is reported only once in a while.
constexpr Duration kConflictPause = std::chrono::seconds(30);
constexpr Duration kConflictShown = std::chrono::minutes(5);
constexpr std::size_t kConflictsMax = 256;
// When a process ends and another one takes its address, late news of the first may still arrive for so long.
constexpr Duration kSharedFor = std::chrono::seconds(5);
constexpr Duration kSharedPause = std::chrono::minutes(10);

Member with_tags(Member member) {
  member.tags = wire::decode_tags(member.meta);
  member.zone = read_zone_tags(member.tags).zone;
  if (!member.zone.empty()) {
    member.tags.erase(kGatewayTag);
    member.tags.erase(kRunTag);
  }
  return member;
}

}  // namespace

Member describe(const table::MemberTable& members, MemberId id) { return with_tags(members.describe(id)); }

void Notices::on_outcome(Context& context, const Outcome& outcome) {
  if (component::is_overtaken(context, outcome)) return;
  if (outcome.kind == Outcome::Kind::conflict && outcome.claim->is_name_conflict()) tell_conflict(context, outcome);
  if (outcome.accepted() && outcome.what == MemberChange::What::refuted)
    tell_shared_address(context, outcome.member);
  // Accusers beyond those that shorten the suspicion change nothing.
  const bool confirms =
      outcome.kind == Outcome::Kind::confirmed &&
      outcome.accusers - 1u <=
          component::suspicion_bounds(context.config.swim, context.members.near_up()).confirmations;
  if (!confirms && (!outcome.accepted() || !outcome.what)) return;
  MemberChange change;
  change.what = confirms ? MemberChange::What::confirmed : *outcome.what;
  change.evidence = outcome.claim->evidence;
  const auto* forget = std::get_if<table::ForgetClaim>(&outcome.claim->body);
  change.member = forget != nullptr ? with_tags(context.members.take_forgotten(forget->name))
                                    : describe(context.members, outcome.member);
  history_.add(context.now, change);
  context.out.notify({context.now, std::move(change)});
}

void Notices::tell_conflict(Context& context, const Outcome& outcome) {
  const auto& alive = std::get<table::AliveClaim>(outcome.claim->body);
  const Time now = context.now.steady;
  auto found = conflicts_.find(alive.name);
  if (found == conflicts_.end()) {
    if (conflicts_.size() >= kConflictsMax)
      std::erase_if(conflicts_, [&](const auto& entry) { return now - entry.second.seen > kConflictShown; });
    if (conflicts_.size() >= kConflictsMax) conflicts_.clear();
    found = conflicts_.emplace(std::string(alive.name), Seen{}).first;
  }
  Seen& seen = found->second;
  const bool again = seen.told != Time{} && now - seen.told < kConflictPause;
  // A refused join is reported even if the conflict is known.
  const bool is_refused = outcome.claim->kind == table::Claim::Kind::join_refused;
  const bool refusal = is_refused && !seen.conflict.join_refused;
  seen.seen = now;
  seen.conflict = {std::string(alive.name), context.members.address(outcome.member),
                   Address::from_ip(alive.addr, alive.port), context.members.is_self(outcome.member),
                   is_refused || (again && seen.conflict.join_refused)};
  if (again && !refusal) return;
  seen.told = now;
  context.out.notify({context.now, seen.conflict});
}

// Only a running process refutes a suspicion. If another running member has the same address, two machines share
// it: packets reach sometimes one and sometimes the other, so both are suspected again and again.
void Notices::tell_shared_address(Context& context, MemberId member) {
  const Time now = context.now.steady;
  if (!context.members.shares_place(member)) return;
  if (shared_told_ != Time{} && now - shared_told_ < kSharedPause) return;
  const Address place = context.members.address(member);
  context.members.for_each_at(place, [&](MemberId other) {
    const auto& row = context.members.row(other);
    if (other == member || shared_told_ == now || !table::is_up(row.verdict) || now - row.status_since < kSharedFor)
      return;
    shared_told_ = now;
    context.out.notify(
        {context.now, Warning{std::string(context.members.name(member)) + " and " +
                              std::string(context.members.name(other)) + " are both at " + to_string(place) +
                              ", and both run: two machines have the same IP address. Give one "
                              "of them another one"}});
  });
}

std::vector<NameConflict> Notices::conflicts(Time now) const {
  std::vector<NameConflict> recent;
  for (const auto& [name, seen] : conflicts_) {
    if (now - seen.seen <= kConflictShown) recent.push_back(seen.conflict);
  }
  return recent;
}

}  // namespace hearsay::engine
