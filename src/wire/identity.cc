#include "wire/identity.h"

#include <algorithm>

#include "base/hex.h"

namespace hearsay::wire {

std::string id_text(std::uint64_t id) { return base::to_hex(id); }

ByteView proof_in_meta(ByteView meta) {
  const std::size_t bytes = kFactsMark.size() + kProofBytes;
  return meta.size() >= bytes && as_text(meta.last(bytes)).starts_with(kFactsMark) ? meta.last(kProofBytes)
                                                                                   : ByteView();
}

ByteView signed_part_of_meta(ByteView meta) {
  return proof_in_meta(meta).empty() ? meta : meta.first(meta.size() - kFactsMark.size() - kProofBytes);
}

std::optional<IdentityKey> link_key_in_meta(ByteView meta) {
  const ByteView part = signed_part_of_meta(meta);
  if (part.size() == meta.size() || part.size() < kMarkedLinkKeyBytes || !as_text(part).ends_with(kLinkKeyMark))
    return std::nullopt;
  CheckedReader in(part.last(kMarkedLinkKeyBytes));
  return read_identity_key(in);
}

ByteView tags_in_meta(ByteView meta) {
  const ByteView part = signed_part_of_meta(meta);
  return link_key_in_meta(meta) ? part.first(part.size() - kMarkedLinkKeyBytes) : part;
}

bool differ_only_in_link_key(ByteView meta, ByteView other) {
  return link_key_in_meta(meta) && link_key_in_meta(other) && same_bytes(tags_in_meta(meta), tags_in_meta(other)) &&
         same_bytes(proof_in_meta(meta).first(sizeof(KeyId)), proof_in_meta(other).first(sizeof(KeyId)));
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
  in.require(address.valid(), DecodeError::malformed);
  return address;
}

void write_wall_time(ByteWriter& out, WallTime time) {
  out.u64(static_cast<std::uint64_t>(Duration(time.time_since_epoch()).count()));
}

WallTime read_wall_time(CheckedReader& in) {
  const auto count = static_cast<std::int64_t>(in.u64());
  in.require(count >= 0, DecodeError::malformed);  // so that differences of times cannot overflow
  return WallTime(Duration(count));
}

}  // namespace hearsay::wire
