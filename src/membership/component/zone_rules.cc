#include "membership/component/zone_rules.h"

#include "wire/serf.h"

namespace hearsay::component {

ZoneTags zone_tags_in(ByteView meta) { return read_zone_tags(wire::decode_tags(meta)); }

Bytes own_meta(const Config& config, const Tags& tags) {
  return wire::encode_tags(with_zone_tags(tags, config.zone, config.zones));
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

}  // namespace

table::Outcome apply_in_zones(table::MemberTable& members, Now now, table::Claim& claim) {
  table::Outcome outcome;
  outcome.member = foreign_accused(members, claim);
  if (outcome.member.valid()) {
    outcome.kind = table::Outcome::Kind::foreign;
    return outcome;
  }
  if (is_far_move(members, claim)) claim.kind = table::Claim::Kind::moved;
  outcome = members.apply(now, claim);
  if (outcome.accepted() && std::holds_alternative<table::AliveClaim>(claim.body))
    update_zone(members, outcome.member);
  return outcome;
}

}  // namespace hearsay::component
