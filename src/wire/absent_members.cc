#include "wire/absent_members.h"

#include <optional>

#include "base/byte_io.h"
#include "hearsay/config.h"

namespace hearsay::wire {
namespace {

std::optional<ByteView> read_with_length_byte(base::ByteReader& in) {
  const auto size = in.u8();
  return size ? in.raw(*size) : std::nullopt;
}

std::optional<AbsentMember> read_absent_member(base::ByteReader& in) {
  const auto name = read_with_length_byte(in);
  const auto ip = read_with_length_byte(in);
  const auto port = in.u16();
  const auto seconds = in.u32();
  if (!name || !ip || !port || !seconds) return std::nullopt;
  if (name->empty() || name->size() > kNameBytesMax || (ip->size() != 4 && ip->size() != 16) || *port == 0)
    return std::nullopt;
  return AbsentMember{as_text(*name), Address::from_ip(*ip, *port), *seconds};
}

}  // namespace

Bytes encode_absent_members(std::span<const AbsentMember> members) {
  Bytes bytes;
  base::ByteWriter out(bytes);
  for (const AbsentMember& member : members) {
    out.u8(static_cast<std::uint8_t>(member.name.size()));
    out.raw(member.name);
    out.u8(static_cast<std::uint8_t>(member.address.ip_view().size()));
    out.raw(member.address.ip_view());
    out.u16(member.address.port);
    out.u32(member.seek_seconds);
  }
  return bytes;
}

std::vector<AbsentMember> decode_absent_members(ByteView bytes) {
  std::vector<AbsentMember> members;
  for (base::ByteReader in(bytes); !in.empty() && members.size() < kAbsentMembersMax;) {
    const auto member = read_absent_member(in);
    if (!member) return {};
    members.push_back(*member);
  }
  return members;
}

}  // namespace hearsay::wire
