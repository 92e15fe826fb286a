#include "membership/component/zone_rules.h"

#include <algorithm>

#include "base/base64.h"
#include "base/hash.h"
#include "base/types/ephemeral.h"
#include "wire/serf.h"

namespace hearsay::component {

ZoneTags zone_tags_in(ByteView meta) { return read_zone_tags(wire::decode_tags(meta)); }

Tags own_tags(const Config& config, const table::MemberTable& members, const Tags& tags) {
  return with_zone_tags(with_ephemeral_tag(tags, config), config.zone, config.zones, members.zones().own_run);
}

Bytes own_meta(const Config& config, const table::MemberTable& members, const Tags& tags) {
  return wire::encode_tags(own_tags(config, members, tags));
}

std::string make_run(std::uint64_t seed, WallTime start) {
  base::Hasher hash;
  hash.add(seed);
  hash.add(static_cast<std::uint64_t>(start.time_since_epoch() / std::chrono::microseconds(1)));
  Bytes bytes;
  base::ByteWriter(bytes).u64(hash.value());
  return kRunMark + base::to_base64(bytes).substr(0, kRunBytes - 1);
}

bool has_far_member_of_earlier_release(const table::MemberTable& members) {
  return members.zones().is_on() && std::ranges::any_of(members.order(), [&](MemberId id) {
           if (!members.is_far(id) || !table::is_up(members.row(id).verdict)) return false;
           // Only members that were known from the start have none, and those run this version.
           const std::string run = wire::decode_tags(members.meta(id))[kRunTag];
           return !run.empty() && !run.starts_with(kRunMark);
         });
}

namespace {

// The accused member, if the accusation does not count.
MemberId foreign_accused(const table::MemberTable& members, const table::Claim& claim) {
  const auto* suspect = std::get_if<table::SuspectClaim>(&claim.body);
  const auto* dead = std::get_if<table::DeadClaim>(&claim.body);
  if (suspect == nullptr && dead == nullptr) return {};
  const MemberId accused = members.find(suspect != nullptr ? suspect->name : dead->name);
  const MemberId accuser = members.find(suspect != nullptr ? suspect->from : dead->from);
  const auto* zone = members.zones().of(accused);
  if (zone == nullptr || members.is_self(accused)) return {};
  const bool counts = members.zones().of(accuser) == zone && (dead != nullptr || !members.is_far(accused));
  return counts ? MemberId{} : accused;
}

bool is_far_move(const table::MemberTable& members, const table::Claim& claim) {
  const auto* alive = std::get_if<table::AliveClaim>(&claim.body);
  if (alive == nullptr || claim.kind != table::Claim::Kind::news || claim.trust == table::Trust::stranger)
    return false;
  const MemberId id = members.find(alive->name);
  if (!members.is_far(id)) return false;
  const table::Row& row = members.row(id);
  if (alive->incarnation.value <= row.incarnation ||
      Address::from_ip(alive->addr, alive->port) == members.address(id))
    return false;
  // The same name in another zone may be another node.
  return !table::is_up(row.verdict) || zone_tags_in(alive->meta).zone == members.zones().of(id)->name;
}

void update_zone(table::MemberTable& members, MemberId id) {
  const ZoneTags tags = zone_tags_in(members.meta(id));
  members.set_zone(id, tags.zone, tags.gateway, tags.outside);
  // Far members never ping us, which would show what they run.
  if (!tags.zone.empty() && !members.is_self(id)) members.heard_extension(id, true, true);
}

// Removes the run tag, and returns its value.
std::string take_run(Tags& tags) {
  const auto run = tags.extract(kRunTag);
  return run.empty() ? std::string() : run.mapped();
}

table::Outcome apply_alive(table::MemberTable& members, Now now, const table::Claim& claim) {
  const auto& alive = std::get<table::AliveClaim>(claim.body);
  const MemberId known = members.find(alive.name);
  const bool other_meta = known.valid() && !same_bytes(members.meta(known), alive.meta);
  Tags before = other_meta ? wire::decode_tags(members.meta(known)) : Tags();
  const Address was_at = other_meta ? members.address(known) : Address();
  table::Outcome outcome = members.apply(now, claim);
  if (!outcome.accepted()) return outcome;
  update_zone(members, outcome.member);
  if (!other_meta || outcome.what == MemberChange::What::joined) return outcome;
  Tags after = wire::decode_tags(members.meta(known));
  const std::string last_run = take_run(before);
  if (take_run(after) == last_run) return outcome;
  outcome.new_run = members.is_far(known);
  if (outcome.what == MemberChange::What::updated && before == after && was_at == members.address(known))
    outcome.what.reset();
  return outcome;
}

}  // namespace

table::Outcome apply_in_zones(table::MemberTable& members, Now now, table::Claim& claim) {
  table::Outcome outcome;
  outcome.member = foreign_accused(members, claim);
  if (outcome.member.valid()) {
    outcome.kind = table::Outcome::Kind::foreign;
    return outcome;
  }
  if (is_far_move(members, claim)) claim.kind = table::Claim::Kind::moved;
  return std::holds_alternative<table::AliveClaim>(claim.body) ? apply_alive(members, now, claim)
                                                               : members.apply(now, claim);
}

}  // namespace hearsay::component
