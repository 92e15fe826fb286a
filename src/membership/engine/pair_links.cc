#include "membership/engine/pair_links.h"

#include "membership/component/peer_facts.h"
#include "wire/memberlist.h"
#include "wire/sealing.h"
#include "wire/state.h"

namespace hearsay::engine {
namespace {

constexpr wire::Seal kClear{wire::Seal::Kind::clear};
constexpr const char* kNoIdentity = "it requires an identity of its cluster, and this node has none";
constexpr const char* kOtherIdentity = "it has no valid identity of this cluster";
constexpr const char* kNoForwardSecrecy =
    "it runs release 0.4, which has no forward secrecy, and this node has crypto.require_forward_secrecy";
constexpr const char* kLostForwardSecrecy =
    "it no longer offers forward secrecy; if it has gone back to release 0.4, let it join this node";
constexpr Duration kOldMemberWarningPause = std::chrono::minutes(10);
constexpr const char* kRevokedIdentity = "the identity of this node is revoked";
constexpr const char* kRetiredIdentity = "the identity of this node is retired: it was revoked, or gone for long";

Bytes hello_message(const wire::IdentityHello& hello) {
  Bytes bytes;
  base::ByteWriter out(bytes);
  wire::encode(out, wire::OnStream{wire::identity_payload(hello)});
  return bytes;
}

}  // namespace

MemberId PairLinks::member_at(const Address& place) const {
  // Of several members at one address, the one that was heard there last.
  MemberId best;
  const auto rank = [this](MemberId id) {
    return std::pair(table::is_up(members_.row(id).verdict), members_.row(id).last_contact);
  };
  members_.for_each_at(place, [&](MemberId id) {
    if (!best.valid() || rank(id) > rank(best)) best = id;
  });
  return best;
}

wire::Seal PairLinks::seal_for(const Address& to) {
  const bool may_reply = sender_.sealer.id != 0 && keys_.transport.may_talk_to(sender_.sealer.id);
  if (may_reply && same_place(to, sender_.address)) return sender_.sealer.reply();
  if (!keys_.is_required()) return {};
  if (const MemberId id = member_at(to); id.valid())
    return keys_.transport.seal_for(keys_.key_of(members_.name(id), members_.meta(id)),
                                    component::facts_of(members_, id));
  return may_reply && same_ip(to, sender_.address) ? sender_.sealer.reply() : wire::Seal{};
}

bool PairLinks::accepts(const wire::Sealer& sealer, wire::Binding binding) {
  // Nearly all frames are of sessions, and need no look at the member table.
  return sealer.kind == wire::Seal::Kind::session ||
         keys_.transport.accepts(sealer, component::facts_of(members_, keys_, sealer.id), binding);
}

ByteView PairLinks::refusal_for(Time now, const Address& source) {
  const auto refusal = keys_.transport.take_refusal();
  if (!refusal || !refusals_sent_.spend(now, source)) return {};
  Bytes& packet = scratch_.buffers.next();
  wire::write_label(envelope_, packet);
  base::ByteWriter out(packet);
  wire::encode(out, *refusal);
  return packet;
}

std::optional<Warning> PairLinks::warning_of_old_member(Time now, const Address& from) {
  const MemberId id = keys_.transport.requires_sessions && now >= next_warning_ ? member_at(from) : MemberId{};
  if (!id.valid() || wire::proof_in_meta(members_.meta(id)).empty() || wire::link_key_in_meta(members_.meta(id)))
    return std::nullopt;
  next_warning_ = later(now, kOldMemberWarningPause);
  return Warning{"this member does not talk to " + std::string(members_.name(id)) +
                 ", which runs release 0.4; upgrade it, or "
                 "switch crypto.require_forward_secrecy off here"};
}

bool PairLinks::take_refusal(Time now, const Address& source, ByteView datagram) {
  const auto label = wire::check_label(envelope_, datagram);
  if (!label || !label->whole) return false;
  const auto refusal = wire::decode_session_refusal(datagram.subspan(label->bytes));
  if (refusal && refusals_read_.spend(now, source)) keys_.transport.on_refusal(*refusal);
  return refusal.has_value();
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

Bytes PairLinks::hello() {
  const trust::Holder* own = keys_.records.holder(keys_.own_id());
  if (own == nullptr) return hello_message({});
  return hello_message({keys_.own_id(),
                        keys_.records.with_proofs(*own->best, wire::IdentityHello::kRecordsMax),
                        {},
                        keys_.transport.proven_link_key()});
}

bool PairLinks::seal_request(const component::Outbox::Request& request, ByteView message, Streams::Link& link,
                             Bytes& frame) {
  link.clear = request.clear;
  if (request.clear) return wire::seal_stream(envelope_, message, true, scratch_.seal, frame, kClear);
  if (keys_.own_id() != 0) link.request = to_bytes(message);
  const wire::Seal seal = seal_for(request.to);
  if (seal.is_for_pair() || !envelope_.pairs_only) return seal_request_for(seal, message, link, frame);
  link.hellos = 1;
  return wire::seal_stream(envelope_, hello(), true, scratch_.seal, frame, kClear);
}

bool PairLinks::seal_request_for(wire::Seal seal, ByteView message, Streams::Link& link, Bytes& frame) {
  seal.binding = wire::Binding::request;
  if (!wire::seal_stream(envelope_, message, true, scratch_.seal, frame, seal)) return false;
  link.seal = seal;
  if (seal.is_for_pair()) link.seal.binding = wire::binding_to(frame);
  return true;
}

wire::Seal PairLinks::seal_for_answer(StreamId stream) {
  const Streams::Link& link = streams_.link(stream);
  if (link.clear) return kClear;
  // A stream that stays open outlives its session, and the next one needs the peer's present link key.
  if (link.seal.kind == wire::Seal::Kind::session && link.seal.session == 0)
    keys_.transport.take_announced_key(link.seal.peer, component::facts_of(members_, keys_, link.seal.peer));
  return link.seal;
}

PairLinks::Step PairLinks::write_clear(StreamId stream, ByteView message) {
  Bytes& frame = scratch_.buffers.next();
  wire::seal_stream(envelope_, message, component::is_outbound(stream), scratch_.seal, frame, kClear);
  return write(stream, frame);
}

PairLinks::Step PairLinks::write(StreamId stream, ByteView frame) {
  scratch_.actions.push_back(WriteStream{stream, frame});
  streams_.read_again(stream);
  return {Step::wait};
}

PairLinks::Step PairLinks::on_event(Time now, const Streams::Event& event) {
  Streams::Link& link = streams_.link(event.stream);
  const bool ours = component::is_outbound(event.stream);
  if (event.unopened || (!ours && event.sealer.id != 0 && !accepts(event.sealer, wire::Binding::request)))
    return link.hellos++ == 0 ? write_clear(event.stream, hello_message({.refusal = kNoIdentity}))
                              : Step{Step::close};
  if (!event.clear && ours)
    return event.sealer.is_answer_to(link.seal) ? Step{} : Step{Step::close, kOtherIdentity};
  if (!event.clear) {
    link.seal = event.sealer.reply();
    link.seal.binding = event.sealer.binding_of_answer;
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
  return keys_.transport.may_talk_to(hello.sender) ? hello.sender : 0;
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
  if (take_hello(theirs) != 0) return write_clear(stream, hello());
  write_clear(stream, hello_message(refusal_of(theirs)));
  return {Step::close};
}

PairLinks::Step PairLinks::on_hello_answer(StreamId stream, const wire::IdentityHello& theirs) {
  Streams::Link& link = streams_.link(stream);
  if (link.hellos++ == 0 && !link.request.empty()) return write_clear(stream, hello());
  const wire::KeyId peer = take_hello(theirs);
  if (peer == 0 || link.request.empty())
    return {Step::close, std::string(theirs.refusal.empty() ? kOtherIdentity : theirs.refusal)};
  const wire::Seal seal =
      keys_.transport.seal_after_hello(peer, component::facts_of(members_, keys_, peer), theirs.proven_link_key);
  if (!seal.is_for_pair())
    return {Step::close, keys_.transport.requires_sessions ? kNoForwardSecrecy : kLostForwardSecrecy,
            component::RequestError::other};
  Bytes& frame = scratch_.buffers.next();
  return seal_request_for(seal, link.request, link, frame) ? write(stream, frame)
                                                           : Step{Step::close, kOtherIdentity};
}

}  // namespace hearsay::engine
