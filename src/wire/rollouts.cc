#include "wire/rollouts.h"

#include "wire/checked_reader.h"

namespace hearsay::wire {
namespace {

constexpr std::uint8_t kEndHasLeft = 1;
constexpr std::uint8_t kEndIsAnnounced = 2;

}  // namespace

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

void encode(ByteWriter& out, const RolloutCensus& message) {
  begin_hearsay(out, HearsayType::rollout_census);
  write_name(out, message.key);
  out.u8(static_cast<std::uint8_t>(message.coverage));
  out.u16(static_cast<std::uint16_t>(message.members.size()));
  for (const auto& member : message.members) {
    write_name(out, member.name);
    out.u32(member.absent_seconds);
  }
}

Decoded<RolloutCensus> decode_rollout_census(ByteView body) {
  CheckedReader in(body);
  RolloutCensus message{in.name(), static_cast<RolloutCensus::Coverage>(in.u8())};
  const std::size_t count = in.u16();
  in.require(message.coverage <= RolloutCensus::Coverage::complete && count <= RolloutCensus::kMembersMax,
             DecodeError::malformed);
  while (in.good() && message.members.size() < count) message.members.push_back({in.name(), in.u32()});
  return in.result(std::move(message));
}

void encode(ByteWriter& out, const RolloutEnds& message) {
  begin_hearsay(out, HearsayType::rollout_ends);
  write_name(out, message.key);
  out.u16(static_cast<std::uint16_t>(message.members.size()));
  for (const auto& member : message.members) {
    write_name(out, member.name);
    out.u64(member.run);
    out.u32(member.seconds_ago);
    out.u8((member.has_left ? kEndHasLeft : 0) | (member.is_announced ? kEndIsAnnounced : 0));
  }
}

Decoded<RolloutEnds> decode_rollout_ends(ByteView body) {
  CheckedReader in(body);
  RolloutEnds message{in.name()};
  const std::size_t count = in.u16();
  in.require(count <= RolloutEnds::kMembersMax, DecodeError::malformed);
  while (in.good() && message.members.size() < count) {
    RolloutEnds::Member member{in.name(), in.u64(), in.u32()};
    const std::uint8_t flags = in.u8();
    // An unknown flag might limit what the others say, and an end lets a version go on to the next member.
    in.require(flags <= (kEndHasLeft | kEndIsAnnounced), DecodeError::malformed);
    member.has_left = (flags & kEndHasLeft) != 0;
    member.is_announced = (flags & kEndIsAnnounced) != 0;
    message.members.push_back(member);
  }
  return in.result(std::move(message));
}

}  // namespace hearsay::wire
