#include "wire/identity_messages.h"

#include <algorithm>

#include "base/utf8.h"
#include "wire/identity_record.h"
#include "wire/pair_frame.h"

namespace hearsay::wire {
namespace {

// The layout that all messages share.
struct IdentityFields {
  std::vector<std::uint64_t> numbers{};
  SignedRecords records{};
  ByteView root{};
  ByteView data{};
  std::string_view cause{};
  std::string_view cure{};

  std::uint64_t number(std::size_t index) const { return index < numbers.size() ? numbers[index] : 0; }
  ByteView only_record() const { return records.size() == 1 ? records.front() : ByteView(); }
};

// Release 0.4 closes a stream whose hello has more. So the others are in its data, after the link key.
constexpr std::size_t kHelloRecordsListed = 2;
constexpr std::size_t kAdmittersNamedMax = 16;

Bytes encode_fields(const IdentityFields& fields) {
  Bytes body;
  ByteWriter out(body);
  out.u8(static_cast<std::uint8_t>(fields.numbers.size()));
  for (const std::uint64_t number : fields.numbers) out.u64(number);
  out.u32(static_cast<std::uint32_t>(fields.records.size()));
  for (const ByteView record : fields.records) write_block(out, record);
  for (const ByteView part : {fields.root, fields.data, as_bytes(fields.cause), as_bytes(fields.cure)})
    write_block(out, part);
  return body;
}

std::string_view read_sentence(CheckedReader& in) {
  const std::string_view text = as_text(read_block(in));
  in.require(text.size() <= 2048 && (text.empty() || base::is_printable(text)), DecodeError::malformed);
  return text;
}

IdentityFields read_identity_fields(CheckedReader& in) {
  IdentityFields fields;
  fields.numbers.resize(in.count(in.u8(), 8));
  for (std::uint64_t& number : fields.numbers) number = in.u64();
  fields.records.resize(in.count(in.u32(), sizeof(Signature)));
  for (ByteView& record : fields.records) {
    record = read_block(in);
    in.require(record.size() > sizeof(Signature), DecodeError::malformed);
  }
  fields.root = read_block(in);
  const std::size_t root_bytes = fields.root.size();
  in.require(root_bytes % sizeof(IdentityKey) == 0 && root_bytes / sizeof(IdentityKey) <= 1 + kOwnersMax,
             DecodeError::malformed);
  fields.data = read_block(in);
  fields.cause = read_sentence(in);
  fields.cure = read_sentence(in);
  return fields;
}

// For each message, `pack` makes its body, and `unpack` says whether the fields were well-formed.

Bytes pack(const IdentityNews& news) {
  return encode_fields({.records = news.record.empty() ? SignedRecords() : SignedRecords{news.record}});
}
bool unpack(const IdentityFields& fields, IdentityNews& news) {
  news = {fields.only_record()};
  return true;
}

Bytes pack(const RecordsRequest& request) { return encode_fields({request.digests}); }
bool unpack(const IdentityFields& fields, RecordsRequest& request) {
  request = {fields.numbers};
  return true;
}

Bytes pack(const RecordsAnswer& answer) { return encode_fields({.records = answer.records}); }
bool unpack(const IdentityFields& fields, RecordsAnswer& answer) {
  answer = {fields.records};
  return true;
}

Bytes pack(const AdoptionVisit& visit) { return encode_fields({.records = visit.records, .root = visit.root}); }
bool unpack(const IdentityFields& fields, AdoptionVisit& visit) {
  visit = {fields.root, fields.records};
  return true;
}

Bytes pack(const AdoptionAnswer& answer) {
  return encode_fields({.data = answer.application, .cause = answer.refusal});
}
bool unpack(const IdentityFields& fields, AdoptionAnswer& answer) {
  answer = {fields.data, fields.cause};
  return true;
}

Bytes pack(const OffersRequest& request) { return encode_fields({.numbers = {request.subject}}); }
bool unpack(const IdentityFields& fields, OffersRequest& request) {
  request = {fields.number(0)};
  return true;
}

Bytes pack(const OffersAnswer& answer) { return encode_fields({answer.nonces}); }
bool unpack(const IdentityFields& fields, OffersAnswer& answer) {
  answer = {fields.numbers};
  return true;
}

Bytes pack(const ComingRole& coming) {
  Bytes data;
  ByteWriter out(data);
  write_role(out, coming.role);
  write_block(out, as_bytes(coming.owner.key));
  write_block(out, coming.owner.signature);
  return encode_fields({.numbers = {coming.nonce, coming.is_revocation ? 1u : 0u}, .data = data});
}
bool unpack(const IdentityFields& fields, ComingRole& coming) {
  CheckedReader in(fields.data);
  coming.role = read_role(in);
  coming.owner.key = as_text(read_block(in));
  coming.owner.signature = to_bytes(read_block(in));
  coming.nonce = fields.number(0);
  coming.is_revocation = fields.number(1) != 0;
  return in.good();
}

Bytes pack(const ComingRoleAnswer& answer) {
  return encode_fields({.numbers = {answer.is_still_saving ? 1u : 0u}});
}
bool unpack(const IdentityFields& fields, ComingRoleAnswer& answer) {
  answer = {fields.number(0) != 0};
  return true;
}

Bytes pack(const IdentityHello& hello) {
  const std::span all(hello.records);
  const auto listed = all.last(std::min(all.size(), kHelloRecordsListed));
  Bytes earlier;
  ByteWriter out(earlier);
  out.u8(hello.proven_link_key.empty() ? 0 : 1);
  out.raw(hello.proven_link_key);
  for (const ByteView record : all.first(all.size() - listed.size())) write_block(out, record);
  return encode_fields({.numbers = {hello.sender},
                        .records = {listed.begin(), listed.end()},
                        .data = earlier,
                        .cause = hello.refusal});
}
bool unpack(const IdentityFields& fields, IdentityHello& hello) {
  hello = {fields.number(0), {}, fields.cause};
  CheckedReader in(fields.data);
  if (in.left() > 0 && in.u8() != 0) hello.proven_link_key = in.raw(kProvenLinkKeyBytes);
  while (in.good() && in.left() > 0 && hello.records.size() <= IdentityHello::kRecordsMax)
    hello.records.push_back(read_block(in));
  hello.records.insert(hello.records.end(), fields.records.begin(), fields.records.end());
  return in.good() && hello.records.size() <= IdentityHello::kRecordsMax;
}

Bytes pack(const NewcomerRequest& request) {
  return encode_fields({.numbers = {request.directions_for}, .data = request.box});
}
bool unpack(const IdentityFields& fields, NewcomerRequest& request) {
  request = {fields.number(0), fields.data};
  return true;
}

// Only directions have a root.
Bytes pack(const NewcomerAnswer& answer) {
  if (!answer.directions) return encode_fields({.data = answer.box, .cause = answer.cause, .cure = answer.cure});
  const Directions& directions = *answer.directions;
  Bytes data = to_bytes(directions.anchor);
  ByteWriter out(data);
  const std::span admitters(directions.admitters);
  for (const Address& admitter : admitters.first(std::min(admitters.size(), kAdmittersNamedMax)))
    write_plain_address(out, admitter);
  return encode_fields({{}, directions.own_certificate, directions.root, data, answer.cause, answer.cure});
}
bool unpack(const IdentityFields& fields, NewcomerAnswer& answer) {
  answer = {{}, fields.data, fields.cause, fields.cure};
  if (fields.root.empty()) return true;
  CheckedReader in(std::exchange(answer.box, {}));
  Directions& directions =
      answer.directions.emplace(Directions{fields.root, read_identity_key(in), fields.records});
  while (in.good() && in.left() > 0 && directions.admitters.size() < kAdmittersNamedMax)
    directions.admitters.push_back(read_plain_address(in));
  return in.good() && fields.records.size() <= IdentityHello::kRecordsMax;
}

Bytes pack(const Redemption& redemption) {
  return encode_fields(
      {{redemption.invitation, redemption.is_ephemeral ? 1u : 0u, redemption.is_shut_out ? 1u : 0u},
       {redemption.application},
       redemption.root,
       redemption.proof});
}
bool unpack(const IdentityFields& fields, Redemption& redemption) {
  redemption = {fields.only_record(), fields.root,           fields.number(0),
                fields.data,          fields.number(1) != 0, fields.number(2) != 0};
  return !redemption.application.empty();
}

Bytes pack(const RedemptionAnswer& answer) {
  return encode_fields(
      {{answer.needs_new_keys ? 1u : 0u}, answer.records, answer.root, {}, answer.cause, answer.cure});
}
bool unpack(const IdentityFields& fields, RedemptionAnswer& answer) {
  answer = {fields.root, fields.records, fields.number(0) == 1, fields.cause, fields.cure};
  return true;
}

}  // namespace

template <class Message>
Bytes identity_body(const Message& message) {
  return pack(message);
}

template <class Message>
Decoded<Message> decode_identity(ByteView body) {
  CheckedReader in(body);
  Message message;
  in.require(unpack(read_identity_fields(in), message), DecodeError::malformed);
  return in.result(std::move(message));
}

#define HEARSAY_IDENTITY_MESSAGE(Message)       \
  template Bytes identity_body(const Message&); \
  template Decoded<Message> decode_identity<Message>(ByteView);
HEARSAY_IDENTITY_MESSAGE(IdentityNews)
HEARSAY_IDENTITY_MESSAGE(RecordsRequest)
HEARSAY_IDENTITY_MESSAGE(RecordsAnswer)
HEARSAY_IDENTITY_MESSAGE(AdoptionVisit)
HEARSAY_IDENTITY_MESSAGE(AdoptionAnswer)
HEARSAY_IDENTITY_MESSAGE(OffersRequest)
HEARSAY_IDENTITY_MESSAGE(OffersAnswer)
HEARSAY_IDENTITY_MESSAGE(ComingRole)
HEARSAY_IDENTITY_MESSAGE(ComingRoleAnswer)
HEARSAY_IDENTITY_MESSAGE(IdentityHello)
HEARSAY_IDENTITY_MESSAGE(NewcomerRequest)
HEARSAY_IDENTITY_MESSAGE(NewcomerAnswer)
HEARSAY_IDENTITY_MESSAGE(Redemption)
HEARSAY_IDENTITY_MESSAGE(RedemptionAnswer)
#undef HEARSAY_IDENTITY_MESSAGE

}  // namespace hearsay::wire
