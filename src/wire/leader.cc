#include "wire/leader.h"

#include "wire/checked_reader.h"
#include "wire/identity.h"

namespace hearsay::wire {

namespace {

constexpr std::uint8_t kResigned = 1;
constexpr std::uint8_t kLapsed = 2;
constexpr std::uint8_t kWithProof = 4;
constexpr std::size_t kLeadBytesMin = 1 + 1 + 8 + 4 + 1 + 1 + 1 + 1 + 1;

Lead read_lead(CheckedReader& in) {
  Lead lead;
  lead.name = in.name();
  lead.epoch = in.u64();
  lead.version = in.u32();
  const std::uint8_t flags = in.u8();
  lead.resigned = (flags & kResigned) != 0;
  lead.state = (flags & kLapsed) != 0 ? Lead::State::lapsed : Lead::State::leads;
  lead.address = as_text(in.raw(in.u8()));
  lead.member = in.name();
  if ((flags & kWithProof) != 0) lead.proof = as_text(in.raw(kProofBytes));
  in.require(!fault_of_leader_name(lead.name) && !fault_of_leader_address(lead.address), DecodeError::malformed);
  in.require(lead.epoch > 0 && lead.epoch <= kEpochMax, DecodeError::malformed);
  in.require(lead.version <= Lead::kVersionMax, DecodeError::malformed);
  return lead;
}

}  // namespace

void encode(ByteWriter& out, const LeaderView& message) {
  begin_hearsay(out, HearsayType::leader_view);
  write_name(out, message.sender);
  out.u64(message.hash);
}

void encode(ByteWriter& out, const LeaderNews& message) {
  begin_hearsay(out, HearsayType::leader_news);
  out.u16(static_cast<std::uint16_t>(message.leads.size()));
  for (const Lead& lead : message.leads) {
    write_name(out, lead.name);
    out.u64(lead.epoch);
    out.u32(lead.version);
    out.u8(static_cast<std::uint8_t>((lead.resigned ? kResigned : 0) | (lead.proof.empty() ? 0 : kWithProof) |
                                     (lead.state == Lead::State::lapsed ? kLapsed : 0)));
    write_name(out, lead.address);
    write_name(out, lead.member);
    out.raw(lead.proof);
  }
  for (const std::uint64_t ended : message.ended_ms) out.u64(ended);
}

Decoded<LeaderView> decode_leader_view(ByteView body) {
  CheckedReader in(body);
  LeaderView message;
  message.sender = in.name();
  message.hash = in.u64();
  return in.result(message);
}

Decoded<LeaderNews> decode_leader_news(ByteView body) {
  CheckedReader in(body);
  LeaderNews message;
  const std::size_t count = in.count(in.u16(), kLeadBytesMin);
  in.require(count <= LeaderNews::kLeadsMax, DecodeError::malformed);
  for (std::size_t i = 0; i < count && in.good(); ++i) message.leads.push_back(read_lead(in));
  if (in.good() && in.left() >= count * sizeof(std::uint64_t)) message.ended_ms.resize(count);
  for (std::uint64_t& ended : message.ended_ms) ended = in.u64();
  return in.result(std::move(message));
}

}  // namespace hearsay::wire
