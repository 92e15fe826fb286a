#include "membership/engine/pair_links.h"

#include "wire/memberlist.h"
#include "wire/state.h"

namespace hearsay::engine {
namespace {

constexpr wire::Seal kClear{.clear = true};
constexpr const char* kNoIdentity = "it requires an identity of its cluster, and this node has none";
constexpr const char* kOtherIdentity = "it has no valid identity of this cluster";
constexpr const char* kRevokedIdentity = "the identity of this node is revoked";
constexpr const char* kRetiredIdentity = "the identity of this node is retired: it was revoked, or gone for long";

Bytes hello_message(const wire::IdentityHello& hello) {
  Bytes bytes;
  base::ByteWriter out(bytes);
  wire::encode(out, wire::OnStream{wire::identity_payload(hello)});
  return bytes;
}

}  // namespace

wire::KeyId PairLinks::key_at(const Address& place) const {
  if (sender_.second != 0 && same_place(place, sender_.first)) return sender_.second;
  if (!keys_.is_required()) return 0;
  // Of several members at one address, the one that was heard there last.
  MemberId best;
  const auto rank = [this](MemberId id) {
    return std::pair(table::is_up(members_.row(id).verdict), members_.row(id).last_contact);
  };
  members_.for_each_at(place, [&](MemberId id) {
    if (!best.valid() || rank(id) > rank(best)) best = id;
  });
  if (best.valid()) return keys_.key_of(members_.name(best), members_.meta(best));
  return same_ip(place, sender_.first) ? sender_.second : 0;
}

bool PairLinks::fits_address(const Address& from, const wire::Record& sender) const {
  bool is_its = false;
  bool is_taken = false;
  members_.for_each_at(from, [&](MemberId id) {
    is_its = is_its || members_.name(id) == sender.name;
    is_taken = is_taken || table::is_up(members_.row(id).verdict);
  });
  return is_its || !is_taken;
}

Bytes PairLinks::hello() const {
  const trust::Holder* own = keys_.records.holder(keys_.own_id());
  if (own == nullptr) return hello_message({});
  return hello_message({keys_.own_id(), keys_.records.with_proofs(*own->best, wire::IdentityHello::kRecordsMax)});
}

bool PairLinks::seal_request(const component::Outbox::Request& request, ByteView message, Streams::Link& link,
                             Bytes& frame) {
  link.clear = request.clear;
  if (request.clear) return wire::seal_stream(envelope_, message, true, scratch_.seal, frame, kClear);
  if (keys_.own_id() != 0) link.request = to_bytes(message);
  const wire::KeyId peer = key_at(request.to);
  const wire::Seal seal = keys_.seal_for(peer);
  if (!seal.pair_key.empty()) link.peer = peer;
  if (link.peer != 0 || !envelope_.pairs_only)
    return wire::seal_stream(envelope_, message, true, scratch_.seal, frame, seal);
  link.hellos = 1;
  return wire::seal_stream(envelope_, hello(), true, scratch_.seal, frame, kClear);
}

wire::Seal PairLinks::seal_for_answer(StreamId stream) {
  const Streams::Link& link = streams_.link(stream);
  return link.clear ? kClear : keys_.seal_for(link.peer);
}

PairLinks::Step PairLinks::write(StreamId stream, ByteView message, const wire::Seal& seal) {
  Bytes& frame = scratch_.buffers.next();
  if (!wire::seal_stream(envelope_, message, stream.value % 2 == 0, scratch_.seal, frame, seal))
    return {Step::close, kOtherIdentity};
  scratch_.actions.push_back(WriteStream{stream, frame});
  streams_.read_again(stream);
  return {Step::wait};
}

PairLinks::Step PairLinks::on_event(Time now, const Streams::Event& event) {
  Streams::Link& link = streams_.link(event.stream);
  const bool ours = event.stream.value % 2 == 0;
  if (event.unopened)
    return link.hellos++ == 0 ? write(event.stream, hello_message({.refusal = kNoIdentity}), kClear)
                              : Step{Step::close};
  if (!event.clear) {
    if (ours && event.sealer.id != link.peer) return {Step::close, kOtherIdentity};
    link.peer = event.sealer.id;
    return {};
  }
  const auto decoded = wire::decode_stream_message(event.message, 0, envelope_.stream_bytes_max);
  const auto* user = decoded && decoded->has_value() ? std::get_if<wire::User>(&**decoded) : nullptr;
  if (user == nullptr || user->payload.size() < 2 || user->payload[0] != wire::kHearsayUserType)
    return {Step::close, kOtherIdentity};
  const auto type = static_cast<wire::HearsayType>(user->payload[1]);
  if (type == wire::HearsayType::identity_redeem && (!ours || link.clear)) {
    link.clear = true;
    return {};
  }
  const auto theirs = wire::decode_identity<wire::IdentityHello>(user->payload.subspan(2));
  if (type != wire::HearsayType::identity_hello || !theirs || link.hellos > 1 ||
      (!ours && !hellos_.spend(now, event.peer)))
    return {Step::close, kOtherIdentity};
  return ours ? on_hello_answer(event.stream, *theirs) : answer_hello(event.stream, *theirs);
}

wire::KeyId PairLinks::take_hello(const wire::IdentityHello& hello) {
  for (const ByteView record : hello.records) {
    const auto added = keys_.records.add(record, trust::Source::stranger);
    if (!added && added.error() == trust::Refusal::bad_signature) break;  // so a forgery costs one check
  }
  return keys_.seal_for(hello.sender).pair_key.empty() ? 0 : hello.sender;
}

wire::IdentityHello PairLinks::refusal_of(const wire::IdentityHello& theirs) const {
  if (keys_.own_certificate() == nullptr) return {.refusal = kOtherIdentity};
  if (theirs.sender == keys_.own_id())
    return {.refusal = "it has the same identity as this node: it is this node, or a copy of its data directory"};
  // Its first certificate may be the one that is no longer valid.
  for (const ByteView bytes : theirs.records) {
    const auto record = wire::decode_record(bytes);
    if (!record || record->kind != wire::Record::Kind::certificate ||
        wire::key_id(record->subject.signing) != theirs.sender)
      continue;
    if (const trust::Entry* reason = keys_.records.reason_against(*record))
      return {0, keys_.records.with_proofs(*reason, wire::IdentityHello::kRecordsMax),
              reason->record.kind == wire::Record::Kind::retirement ? kRetiredIdentity : kRevokedIdentity};
  }
  return {.refusal = kNoIdentity};
}

PairLinks::Step PairLinks::answer_hello(StreamId stream, const wire::IdentityHello& theirs) {
  streams_.link(stream).hellos = 2;
  if (take_hello(theirs) != 0) return write(stream, hello(), kClear);
  write(stream, hello_message(refusal_of(theirs)), kClear);
  return {Step::close};
}

PairLinks::Step PairLinks::on_hello_answer(StreamId stream, const wire::IdentityHello& theirs) {
  Streams::Link& link = streams_.link(stream);
  if (link.hellos++ == 0 && !link.request.empty()) return write(stream, hello(), kClear);
  link.peer = take_hello(theirs);
  if (link.peer != 0 && !link.request.empty()) return write(stream, link.request, keys_.seal_for(link.peer));
  return {Step::close, std::string(theirs.refusal.empty() ? kOtherIdentity : theirs.refusal)};
}

}  // namespace hearsay::engine
