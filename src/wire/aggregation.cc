#include "wire/aggregation.h"

#include <bit>

#include "hearsay/state_values.h"
#include "wire/checked_reader.h"

namespace hearsay::wire {

namespace {

double read_real(CheckedReader& in) { return std::bit_cast<double>(in.u64()); }

}  // namespace

std::size_t encoded_bytes(const AggregationShare& share) {
  std::size_t bytes = 3 + 1 + share.sender.size() + 8 + 4 + 1 + share.key.size() + 1 + 3 * 8 + 1;
  for (const auto& [key, pattern] : share.where) bytes += 2 + key.size() + pattern.size();
  return bytes;
}

void encode(ByteWriter& out, const AggregationShare& share) {
  begin_hearsay(out, HearsayType::tally);
  write_name(out, share.sender);
  out.u64(share.id);
  out.u32(share.left_ms);
  write_name(out, share.key);
  out.u8(static_cast<std::uint8_t>(share.where.size()));
  for (const auto& [key, pattern] : share.where) {
    write_name(out, key);
    write_name(out, pattern);
  }
  for (const double part : {share.push_sum.weight, share.push_sum.count, share.push_sum.sum})
    out.u64(std::bit_cast<std::uint64_t>(part));
  out.u8(static_cast<std::uint8_t>(share.entries.size()));
  for (const auto& entry : share.entries) {
    write_name(out, entry.member);
    out.u64(entry.said);
  }
}

Decoded<AggregationShare> decode_aggregation(ByteView body) {
  CheckedReader in(body);
  AggregationShare share;
  share.sender = in.name();
  share.id = in.u64();
  share.left_ms = in.u32();
  share.key = as_text(in.raw(in.u8()));
  share.where.resize(in.count(in.u8(), 2));
  for (auto& [key, pattern] : share.where) {
    key = as_text(in.raw(in.u8()));
    pattern = as_text(in.raw(in.u8()));
  }
  share.push_sum.weight = read_real(in);
  share.push_sum.count = read_real(in);
  share.push_sum.sum = read_real(in);
  in.require(share.push_sum.can_be(kStateNumberMax), DecodeError::malformed);
  share.entries.resize(in.count(in.u8(), 10));
  for (auto& entry : share.entries) {
    entry.member = in.name();
    entry.said = in.u64();
    in.require(is_number(entry.said) || entry.said >= kIsElsewhere, DecodeError::malformed);
  }
  return in.result(std::move(share));
}

}  // namespace hearsay::wire
