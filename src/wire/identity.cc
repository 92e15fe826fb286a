#include "wire/identity.h"

#include <algorithm>

namespace hearsay::wire {

std::string id_text(std::uint64_t id) {
  std::string text;
  for (int shift = 60; shift >= 0; shift -= 4) text += "0123456789abcdef"[id >> shift & 15];
  return text;
}

ByteView proof_in_meta(ByteView meta) {
  const std::size_t bytes = kFactsMark.size() + kProofBytes;
  return meta.size() >= bytes && as_text(meta.last(bytes)).starts_with(kFactsMark) ? meta.last(kProofBytes)
                                                                                   : ByteView();
}

ByteView signed_part_of_meta(ByteView meta) {
  return proof_in_meta(meta).empty() ? meta : meta.first(meta.size() - kFactsMark.size() - kProofBytes);
}

bool has_current_mark(ByteView meta) {
  return !proof_in_meta(meta).empty() && as_text(signed_part_of_meta(meta)).ends_with(kCurrentMark);
}

ByteView tags_in_meta(ByteView meta) {
  const ByteView part = signed_part_of_meta(meta);
  return has_current_mark(meta) ? part.first(part.size() - kCurrentMark.size()) : part;
}

void write_block(ByteWriter& out, ByteView bytes) {
  out.u32(static_cast<std::uint32_t>(bytes.size()));
  out.raw(bytes);
}

IdentityKey read_identity_key(CheckedReader& in) {
  IdentityKey key{};
  std::ranges::copy(in.raw(key.size()), key.begin());
  return key;
}

void write_plain_address(ByteWriter& out, const Address& address) {
  write_name(out, as_text(address.ip_view()));
  out.u16(address.port);
}

Address read_plain_address(CheckedReader& in) {
  const ByteView ip = in.raw(in.u8());
  const Address address = Address::from_ip(ip, in.u16());
  in.require(address.valid(), Fault::malformed);
  return address;
}

void write_wall_time(ByteWriter& out, WallTime time) {
  out.u64(static_cast<std::uint64_t>(Duration(time.time_since_epoch()).count()));
}

WallTime read_wall_time(CheckedReader& in) {
  const auto count = static_cast<std::int64_t>(in.u64());
  in.require(count >= 0, Fault::malformed);  // so that differences of times cannot overflow
  return WallTime(Duration(count));
}

}  // namespace hearsay::wire
