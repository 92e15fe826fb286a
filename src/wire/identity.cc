#include "wire/identity.h"

#include <algorithm>

#include "base/base64.h"
#include "base/sha256.h"
#include "base/utf8.h"

namespace hearsay::wire {
namespace {

constexpr std::string_view kInvitationMark = "hs1-";
constexpr std::size_t kInvitationSumBytes = 5;  // so that base64 needs no padding

std::string read_member_name(CheckedReader& in) {
  const std::string_view name = in.name();
  in.require(base::is_printable(name), Fault::malformed);
  return std::string(name);
}

std::string_view read_sentence(CheckedReader& in) {
  const std::string_view text = as_text(read_block(in));
  in.require(text.size() <= 2048 && (text.empty() || base::is_printable(text)), Fault::malformed);
  return text;
}

}  // namespace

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

ByteView meta_without_proof(ByteView meta) {
  return proof_in_meta(meta).empty() ? meta : meta.first(meta.size() - kFactsMark.size() - kProofBytes);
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

void write_role(ByteWriter& out, const MemberRole& role) {
  write_name(out, role.name);
  out.u16(static_cast<std::uint16_t>(role.write.size()));
  for (const std::string& permission : role.write) write_block(out, as_bytes(permission));
}

MemberRole read_role(CheckedReader& in) {
  MemberRole role{std::string(in.name()), {}};
  for (std::size_t left = in.count(in.u16(), 5); left > 0 && in.good(); --left)
    role.write.emplace_back(as_text(read_block(in)));
  in.require(!hearsay::fault_of(role), Fault::malformed);
  return role;
}

Bytes unsigned_bytes(const Record& record) {
  Bytes bytes;
  ByteWriter out(bytes);
  out.u8(static_cast<std::uint8_t>(record.kind));
  out.raw(record.issuer);
  if (record.kind == Record::Kind::certificate) {
    out.raw(unsigned_bytes(Application{record.name, record.subject}));
    write_role(out, record.role);
    out.u8(record.admits ? 1 : 0);
    out.u64(record.serial);
    out.u64(record.invitation);
  } else if (record.kind == Record::Kind::revocation) {
    out.raw(record.subject.signing);
    out.u32(static_cast<std::uint32_t>(record.kept.size()));
    for (const IdentityKey& hash : record.kept) out.raw(hash);
  }
  return bytes;
}

Decoded<Record> decode_record(ByteView with_signature) {
  CheckedReader in(with_signature);
  Record record{static_cast<Record::Kind>(in.u8()), read_identity_key(in)};
  if (record.kind == Record::Kind::certificate) {
    record.name = read_member_name(in);
    record.subject = {read_identity_key(in), read_identity_key(in)};
    record.role = read_role(in);
    const std::uint8_t admits = in.u8();
    record.admits = admits == 1;
    record.serial = in.u64();
    record.invitation = in.u64();
    in.require(admits <= 1 && key_id(record.subject.signing) != 0, Fault::malformed);
  } else if (record.kind == Record::Kind::revocation) {
    record.subject.signing = read_identity_key(in);
    record.kept.resize(in.count(in.u32(), sizeof(IdentityKey)));
    for (IdentityKey& hash : record.kept) hash = read_identity_key(in);
    in.require(std::ranges::is_sorted(record.kept) && record.issuer != record.subject.signing, Fault::malformed);
  } else {
    in.require(record.kind == Record::Kind::requirement, Fault::malformed);
  }
  in.require(in.left() == sizeof(Signature), Fault::malformed);
  return in.result(std::move(record));
}

Bytes unsigned_bytes(const Application& application) {
  Bytes bytes;
  ByteWriter out(bytes);
  write_name(out, application.name);
  out.raw(application.keys.signing);
  out.raw(application.keys.exchange);
  return bytes;
}

Decoded<Application> decode_application(ByteView with_signature) {
  CheckedReader in(with_signature);
  Application application{read_member_name(in), {read_identity_key(in), read_identity_key(in)}};
  in.require(in.left() == sizeof(Signature), Fault::malformed);
  return in.result(std::move(application));
}

void encode(ByteWriter& out, const IdentityMessage& message) {
  out.u8(static_cast<std::uint8_t>(message.numbers.size()));
  for (const std::uint64_t number : message.numbers) out.u64(number);
  out.u32(static_cast<std::uint32_t>(message.records.size()));
  for (const ByteView record : message.records) write_block(out, record);
  for (const ByteView part : {message.root, message.data, as_bytes(message.cause), as_bytes(message.cure)})
    write_block(out, part);
}

Bytes payload_of(HearsayType type, const IdentityMessage& message) {
  Bytes payload{kHearsayUserType, static_cast<std::uint8_t>(type)};
  ByteWriter out(payload);
  encode(out, message);
  return payload;
}

Decoded<IdentityMessage> decode_identity_message(ByteView body) {
  CheckedReader in(body);
  IdentityMessage message;
  message.numbers.resize(in.count(in.u8(), 8));
  for (std::uint64_t& number : message.numbers) number = in.u64();
  message.records.resize(in.count(in.u32(), sizeof(Signature)));
  for (ByteView& record : message.records) {
    record = read_block(in);
    in.require(record.size() > sizeof(Signature), Fault::malformed);
  }
  message.root = read_block(in);
  in.require(
      message.root.size() % sizeof(IdentityKey) == 0 && message.root.size() / sizeof(IdentityKey) <= 1 + kOwnersMax,
      Fault::malformed);
  message.data = read_block(in);
  message.cause = read_sentence(in);
  message.cure = read_sentence(in);
  return in.result(std::move(message));
}

std::string invitation_text(const InvitationSecret& invitation) {
  Bytes bytes;
  ByteWriter out(bytes);
  write_name(out, as_text(invitation.admitter.ip_view()));
  out.u16(invitation.admitter.port);
  out.raw(invitation.exchange);
  out.raw(invitation.secret);
  const auto sum = base::sha256(bytes);
  out.raw(ByteView(sum).first(kInvitationSumBytes));
  std::string text = base::to_base64(bytes);
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return std::string(kInvitationMark) + text;
}

Result<InvitationSecret> read_invitation(std::string_view text) {
  std::string letters(text);
  std::erase_if(letters, [](unsigned char c) { return c <= ' ' || c == '"' || c == '\''; });
  const std::size_t mark = letters.find(kInvitationMark);
  if (mark == std::string::npos)
    return fail(Errc::invalid_argument,
                letters.empty() ? "the invitation is empty, or its file cannot be read"
                                : "the invitation does not begin with hs1-",
                "`hearsay invite` on an admitter makes one");
  std::string base64 = letters.substr(mark + kInvitationMark.size());
  std::ranges::replace(base64, '-', '+');
  std::ranges::replace(base64, '_', '/');
  const Bytes bytes = base::from_base64(base64).value_or(Bytes());
  CheckedReader in(bytes);
  const ByteView ip = in.raw(in.u8());
  InvitationSecret invitation{Address::from_ip(ip, in.u16()), read_identity_key(in)};
  std::ranges::copy(in.raw(invitation.secret.size()), invitation.secret.begin());
  if (invitation.admitter.valid() && invitation_text(invitation) == letters.substr(mark)) return invitation;
  return fail(Errc::invalid_argument, "the invitation is mistyped or incomplete",
              "copy all of it again, with its capital letters and nothing after it");
}

}  // namespace hearsay::wire

std::optional<hearsay::Error> hearsay::fault_of_invitation(std::string_view text) {
  const auto read = wire::read_invitation(text);
  return read ? std::nullopt : std::optional(read.error());
}
