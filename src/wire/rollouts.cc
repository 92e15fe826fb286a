#include "wire/rollouts.h"

#include "wire/checked_reader.h"

namespace hearsay::wire {

void encode(ByteWriter& out, const RolloutDepartures& message) {
  begin_hearsay(out, HearsayType::rollout_departures);
  out.u16(static_cast<std::uint16_t>(message.members.size()));
  for (const auto& member : message.members) {
    write_name(out, member.name);
    out.u32(member.within_seconds);
  }
}

Decoded<RolloutDepartures> decode_rollout_departures(ByteView body) {
  CheckedReader in(body);
  const std::size_t count = in.u16();
  in.require(count <= RolloutDepartures::kMembersMax, DecodeError::malformed);
  RolloutDepartures message;
  while (in.good() && message.members.size() < count) message.members.push_back({in.name(), in.u32()});
  return in.result(std::move(message));
}

}  // namespace hearsay::wire
