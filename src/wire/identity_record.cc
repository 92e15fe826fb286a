#include "wire/identity_record.h"

#include <algorithm>

#include "base/base64.h"
#include "base/utf8.h"

namespace hearsay::wire {
namespace {

// The later fields of a certificate follow this in base64, as its last permission. To release 0.4 that allows a
// query which every member may send anyway.
constexpr std::string_view kLaterFieldsMark = "query:_hearsay_2:";

// As the last of the kept hashes, this says that the key was stolen.
constexpr IdentityKey stolen_mark() {
  IdentityKey mark{};
  mark.fill(0xff);
  return mark;
}

// In the same place, this says that the member's writes stay.
constexpr IdentityKey keeps_writes_mark() {
  IdentityKey mark = stolen_mark();
  mark.back() = 0xfe;
  return mark;
}

std::string read_member_name(CheckedReader& in) {
  const std::string_view name = in.name();
  in.require(base::is_printable(name), DecodeError::malformed);
  return std::string(name);
}

void write_hashes(ByteWriter& out, const std::vector<IdentityKey>& hashes) {
  out.u32(static_cast<std::uint32_t>(hashes.size()));
  for (const IdentityKey& hash : hashes) out.raw(hash);
}

std::vector<IdentityKey> read_hashes(CheckedReader& in) {
  std::vector<IdentityKey> hashes(in.count(in.u32(), sizeof(IdentityKey)));
  for (IdentityKey& hash : hashes) hash = read_identity_key(in);
  return hashes;
}

MemberRole role_with_later_fields(const Record& certificate) {
  if (has_first_format(certificate)) return certificate.role;
  Bytes fields;
  ByteWriter out(fields);
  out.u64(certificate.number);
  out.u8(certificate.is_ephemeral ? 1 : 0);
  write_hashes(out, certificate.replaces);
  MemberRole role{certificate.role.name, {}};
  for (const std::string& permission : certificate.role.write) {
    if (is_first_format_permission(permission)) {
      role.write.push_back(permission);
    } else {
      write_block(out, as_bytes(permission));
    }
  }
  role.write.push_back(std::string(kLaterFieldsMark) + base::to_base64(fields));
  return role;
}

// If they are malformed, the record does not encode to the same bytes again.
void take_later_fields(Record& certificate) {
  std::vector<std::string>& permissions = certificate.role.write;
  if (permissions.empty() || !permissions.back().starts_with(kLaterFieldsMark)) return;
  const Bytes fields = base::from_base64(permissions.back().substr(kLaterFieldsMark.size())).value_or(Bytes());
  permissions.pop_back();
  CheckedReader in(fields);
  certificate.number = in.u64();
  certificate.is_ephemeral = in.u8() != 0;
  certificate.replaces = read_hashes(in);
  while (in.good() && in.left() > 0) permissions.emplace_back(as_text(read_block(in)));
}

void write_certificate(ByteWriter& out, const Record& record) {
  out.raw(unsigned_bytes(CertificateRequest{record.name, record.subject}));
  write_role(out, role_with_later_fields(record));
  out.u8(record.admits ? 1 : 0);
  out.u64(record.serial);
  out.u64(record.invitation);
}

void read_certificate(CheckedReader& in, Record& record) {
  record.name = read_member_name(in);
  record.subject = {read_identity_key(in), read_identity_key(in)};
  record.role = read_role(in);
  take_later_fields(record);
  record.admits = in.u8() != 0;
  record.serial = in.u64();
  record.invitation = in.u64();
  in.require(key_id(record.subject.signing) != 0 && !hearsay::fault_of(record.role), DecodeError::malformed);
}

void write_revocation(ByteWriter& out, const Record& record) {
  out.raw(record.subject.signing);
  std::vector<IdentityKey> hashes = record.kept;
  if (record.is_stolen || record.keeps_writes)
    hashes.push_back(record.is_stolen ? stolen_mark() : keeps_writes_mark());
  write_hashes(out, hashes);
}

void read_revocation(CheckedReader& in, Record& record) {
  record.subject.signing = read_identity_key(in);
  record.kept = read_hashes(in);
  record.is_stolen = !record.kept.empty() && record.kept.back() == stolen_mark();
  record.keeps_writes = !record.kept.empty() && record.kept.back() == keeps_writes_mark();
  if (record.is_stolen || record.keeps_writes) record.kept.pop_back();
  in.require(std::ranges::is_sorted(record.kept) && record.issuer != record.subject.signing,
             DecodeError::malformed);
}

void write_invitation(ByteWriter& out, const Record& record) {
  out.raw(record.subject.signing);
  write_name(out, record.name);
  write_role(out, record.role);
  out.u64(record.number);
  out.u32(record.terms.uses);
  write_wall_time(out, record.terms.expires);
  out.u8(record.terms.replaces_member ? 1 : 0);
  out.raw(record.terms.key);
  out.raw(record.terms.anchor);
}

void read_invitation_record(CheckedReader& in, Record& record) {
  record.subject.signing = read_identity_key(in);
  record.name = read_member_name(in);
  record.role = read_role(in);
  record.number = in.u64();
  record.terms = {in.u32(), read_wall_time(in), in.u8() != 0, read_identity_key(in), read_identity_key(in)};
}

void write_retirement(ByteWriter& out, const Record& record) {
  const Retirement& retirement = record.retirement;
  out.raw(record.subject.signing);
  out.u64(retirement.until);
  out.u32(static_cast<std::uint32_t>(retirement.kept.size()));
  for (const auto& [number, subject] : retirement.kept) {
    out.u64(number);
    out.u64(subject);
  }
  out.u32(static_cast<std::uint32_t>(retirement.uses.size()));
  for (const auto& [invitation, count] : retirement.uses) {
    out.u64(invitation);
    out.u32(count);
  }
}

void read_retirement(CheckedReader& in, Record& record) {
  Retirement& retirement = record.retirement;
  record.subject.signing = read_identity_key(in);
  retirement.until = in.u64();
  retirement.kept.resize(in.count(in.u32(), 16));
  for (auto& kept : retirement.kept) kept = {in.u64(), in.u64()};
  retirement.uses.resize(in.count(in.u32(), 12));
  for (auto& uses : retirement.uses) uses = {in.u64(), in.u32()};
  in.require(std::ranges::is_sorted(retirement.kept), DecodeError::malformed);
}

}  // namespace

bool is_first_format_permission(std::string_view permission) {
  return permission != "agent" && !permission.starts_with("rollout:");
}

bool has_first_format(const Record& certificate) {
  return certificate.number == 0 && !certificate.is_ephemeral && certificate.replaces.empty() &&
         std::ranges::all_of(certificate.role.write, &is_first_format_permission);
}

void write_role(ByteWriter& out, const MemberRole& role) {
  write_name(out, role.name);
  out.u16(static_cast<std::uint16_t>(role.write.size()));
  for (const std::string& permission : role.write) write_block(out, as_bytes(permission));
}

MemberRole read_role(CheckedReader& in) {
  MemberRole role{std::string(in.name()), {}};
  for (std::size_t left = in.count(in.u16(), 5); left > 0 && in.good(); --left)
    role.write.emplace_back(as_text(read_block(in)));
  in.require(!hearsay::fault_of(role), DecodeError::malformed);
  return role;
}

Bytes unsigned_bytes(const Record& record) {
  Bytes bytes;
  ByteWriter out(bytes);
  out.u8(static_cast<std::uint8_t>(record.kind));
  out.raw(record.issuer);
  switch (record.kind) {
    case Record::Kind::certificate:
      write_certificate(out, record);
      break;
    case Record::Kind::revocation:
    case Record::Kind::owner_removed:
      write_revocation(out, record);
      break;
    case Record::Kind::requirement:
      break;
    case Record::Kind::invitation:
      write_invitation(out, record);
      break;
    case Record::Kind::retirement:
      write_retirement(out, record);
      break;
    case Record::Kind::owner_added:
      out.raw(record.subject.signing);
      break;
  }
  return bytes;
}

Decoded<Record> decode_record(ByteView with_signature) {
  CheckedReader in(with_signature);
  Record record{static_cast<Record::Kind>(in.u8()), read_identity_key(in)};
  switch (record.kind) {
    case Record::Kind::certificate:
      read_certificate(in, record);
      break;
    case Record::Kind::revocation:
    case Record::Kind::owner_removed:
      read_revocation(in, record);
      break;
    case Record::Kind::requirement:
      break;
    case Record::Kind::invitation:
      read_invitation_record(in, record);
      break;
    case Record::Kind::retirement:
      read_retirement(in, record);
      break;
    case Record::Kind::owner_added:
      record.subject.signing = read_identity_key(in);
      break;
    default:
      in.require(false, DecodeError::malformed);
  }
  in.require(in.left() == sizeof(Signature), DecodeError::malformed);
  if (in.good())
    in.require(same_bytes(unsigned_bytes(record), with_signature.first(with_signature.size() - sizeof(Signature))),
               DecodeError::malformed);
  return in.result(std::move(record));
}

Bytes unsigned_bytes(const CertificateRequest& request) {
  Bytes bytes;
  ByteWriter out(bytes);
  write_name(out, request.name);
  out.raw(request.keys.signing);
  out.raw(request.keys.exchange);
  return bytes;
}

Decoded<CertificateRequest> decode_certificate_request(ByteView with_signature) {
  CheckedReader in(with_signature);
  CertificateRequest request{read_member_name(in), {read_identity_key(in), read_identity_key(in)}};
  in.require(in.left() == sizeof(Signature), DecodeError::malformed);
  return in.result(std::move(request));
}

}  // namespace hearsay::wire
