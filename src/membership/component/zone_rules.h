// What zones change about claims. Context::submit applies these rules on a node that has a zone.
#pragma once

#include "base/types/zone_tags.h"
#include "membership/table/member_table.h"

namespace hearsay::component {

ZoneTags zone_tags_in(ByteView meta);
// What this node publishes if it has these tags.
Tags own_tags(const Config& config, const table::MemberTable& members, const Tags& tags);
Bytes own_meta(const Config& config, const table::MemberTable& members, const Tags& tags);
// A value for the run tag. Clocks may start at the same time on every boot, and programs may give the same seed.
std::string make_run(std::uint64_t seed, WallTime start);
// Whether a member of another zone is up whose run tag is not from make_run, so that it runs 0.4 or earlier.
bool has_far_member_of_earlier_release(const table::MemberTable& members);

// MemberTable::apply with two more rules. It also keeps the zones in the table up to date.
//
// Only its own zone judges a member. Its death counts everywhere if the accuser is in that zone, and a suspicion
// only within it. Other accusations change nothing, and their outcome is `foreign`.
//
// A far member may move to another address without the check of join/moves. Its zone has done that, and we may
// reach neither address.
//
// Another run tag is no update for users. For a far member it sets Outcome::new_run.
table::Outcome apply_in_zones(table::MemberTable& members, Now now, table::Claim& claim);

}  // namespace hearsay::component
