#include "wire/rollouts.h"

#include "wire/checked_reader.h"

namespace hearsay::wire {
namespace {

constexpr std::uint8_t kEndHasLeft = 1;
constexpr std::uint8_t kEndIsAnnounced = 2;
constexpr std::uint8_t kEndHasRunBefore = 4;
constexpr std::uint8_t kEndWasTrying = 8;

void write_departures(ByteWriter& out, const RolloutDepartures& departures) {
  out.u16(static_cast<std::uint16_t>(departures.members.size()));
  for (const auto& member : departures.members) {
    write_name(out, member.name);
    out.u32(member.within_seconds);
  }
}

RolloutDepartures read_departures(CheckedReader& in) {
  const std::size_t count = in.u16();
  in.require(count <= RolloutDepartures::kMembersMax, DecodeError::malformed);
  RolloutDepartures departures;
  while (in.good() && departures.members.size() < count) departures.members.push_back({in.name(), in.u32()});
  return departures;
}

void write_ends(ByteWriter& out, const std::vector<RolloutEnds::Member>& members) {
  out.u16(static_cast<std::uint16_t>(members.size()));
  for (const auto& member : members) {
    write_name(out, member.name);
    out.u64(member.run);
    out.u32(member.seconds_ago);
    out.u8((member.has_left ? kEndHasLeft : 0) | (member.is_announced ? kEndIsAnnounced : 0) |
           (member.run_before != 0 ? kEndHasRunBefore : 0) | (member.was_trying ? kEndWasTrying : 0));
    if (member.run_before != 0) out.u64(member.run_before);
  }
}

std::vector<RolloutEnds::Member> read_ends(CheckedReader& in, std::size_t count_max) {
  const std::size_t count = in.u16();
  in.require(count <= count_max, DecodeError::malformed);
  std::vector<RolloutEnds::Member> members;
  while (in.good() && members.size() < count) {
    RolloutEnds::Member member{in.name(), in.u64(), in.u32()};
    const std::uint8_t flags = in.u8();
    // An unknown flag might limit what the others say, and an end lets a version go on to the next member.
    in.require(flags <= (kEndHasLeft | kEndIsAnnounced | kEndHasRunBefore | kEndWasTrying), DecodeError::malformed);
    member.has_left = (flags & kEndHasLeft) != 0;
    member.is_announced = (flags & kEndIsAnnounced) != 0;
    member.was_trying = (flags & kEndWasTrying) != 0;
    if ((flags & kEndHasRunBefore) != 0) {
      member.run_before = in.u64();
      in.require(member.run_before != 0, DecodeError::malformed);
    }
    members.push_back(member);
  }
  return members;
}

}  // namespace

void encode(ByteWriter& out, const RolloutDepartures& message) {
  begin_hearsay(out, HearsayType::rollout_departures);
  write_departures(out, message);
}

Decoded<RolloutDepartures> decode_rollout_departures(ByteView body) {
  CheckedReader in(body);
  return in.result(read_departures(in));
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
  write_ends(out, message.members);
}

Decoded<RolloutEnds> decode_rollout_ends(ByteView body) {
  CheckedReader in(body);
  return in.result(RolloutEnds{in.name(), read_ends(in, RolloutEnds::kMembersMax)});
}

void encode(ByteWriter& out, const RolloutHandOver& message) {
  begin_hearsay(out, HearsayType::rollout_hand_over);
  write_name(out, message.sender);
  out.u8(message.is_witness ? 1 : 0);
  write_departures(out, message.departures);
  out.u16(static_cast<std::uint16_t>(message.prefixes.size()));
  for (const auto& [prefix, members, failed_run] : message.prefixes) {
    out.u16(static_cast<std::uint16_t>(prefix.size()));
    out.raw(as_bytes(prefix));
    out.u64(failed_run);
    write_ends(out, members);
  }
}

Decoded<RolloutHandOver> decode_rollout_hand_over(ByteView body) {
  CheckedReader in(body);
  RolloutHandOver message{in.name()};
  const std::uint8_t is_witness = in.u8();
  message.is_witness = is_witness == 1;
  message.departures = read_departures(in);
  const std::size_t count = in.u16();
  in.require(is_witness <= 1 && count <= RolloutHandOver::kPrefixesMax, DecodeError::malformed);
  std::size_t room = RolloutEnds::kMembersMax;  // for all prefixes together
  while (in.good() && message.prefixes.size() < count) {
    const std::string_view prefix = as_text(in.raw(in.u16()));
    const std::uint64_t failed_run = in.u64();
    message.prefixes.push_back({prefix, read_ends(in, room), failed_run});
    room -= message.prefixes.back().members.size();
  }
  return in.result(std::move(message));
}

}  // namespace hearsay::wire
