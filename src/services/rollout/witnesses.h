// Which members a node asks or tells how participants have ended, and how it writes such an end.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "services/rollout/facts.h"
#include "services/service.h"
#include "wire/rollouts.h"

namespace hearsay::services::rollout {

// At once, because neither a halt nor a shutdown waits for long.
inline constexpr std::size_t kWitnessesAsked = 3;

// Only a member that may take part is believed, because its word lets a version go on to the next member.
bool can_bear_witness(const component::Context& context, const Facts& facts, MemberId id);
// Nobody believes a member without the permission, so it is no witness. But it may write the records, and must not
// take an orderly end for a crash. So it is told if there are too few witnesses.
bool can_only_listen(const component::Context& context, const std::string& prefix, MemberId id);
// The member that was heard last is first, because others may be behind a cut.
std::vector<MemberId> members_by_last_contact(const component::Context& context,
                                              const std::function<bool(MemberId)>& is_wanted);

// `message`: as wire::encoded() returns it.
StreamId send_request(component::Context& context, MemberId member, ByteView message);
void send_answer(component::Context& context, StreamId stream, ByteView message);

wire::RolloutEnds::Member to_wire(std::string_view name, const OrderlyEnd& end);
// A barred member is believed only about itself.
std::vector<wire::RolloutEnds::Member> only_end_of(std::string_view name,
                                                   const std::vector<wire::RolloutEnds::Member>& ends);
OrderlyEnd from_wire(const wire::RolloutEnds::Member& told);

}  // namespace hearsay::services::rollout
