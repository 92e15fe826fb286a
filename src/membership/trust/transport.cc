#include "membership/trust/transport.h"

#include "membership/trust/keys.h"

namespace hearsay::trust {
namespace {

using SealKind = wire::Seal::Kind;

// Gateways of release 0.4 carry only frames that begin as theirs do.
constexpr std::string_view kRelayedSessionMark{"\xe3\0\0\0\0", 5};

// A refusal names a frame with the permanent key by this.
wire::SessionId name_of_frame(const wire::PairFrame& frame) {
  return base::load_big<wire::SessionId>(frame.nonce.data());
}

}  // namespace

bool Transport::may_talk_to(KeyId peer) const {
  return peer != keys_.own_id() && keys_.records.certificate(peer) != nullptr && keys_.own_certificate() != nullptr;
}

// ---- session or permanent key ----

std::optional<IdentityKey> Transport::take_announced_key(KeyId peer, const Facts& facts) {
  if (!facts.is_heard_of) return std::nullopt;
  const auto link_key = wire::link_key_in_meta(facts.meta);
  sessions.on_announced(peer, link_key);
  return link_key;
}

wire::Seal Transport::seal_for(KeyId peer, const Facts& facts) {
  if (!may_talk_to(peer)) return {};
  const auto link_key = take_announced_key(peer, facts);
  if (sessions.can_seal(peer)) return {SealKind::session, peer};
  const bool needs_permanent_key = !keys_.crypto.has_sessions() || (facts.is_heard_of && !link_key);
  return needs_permanent_key && !requires_sessions ? wire::Seal{SealKind::permanent_key, peer} : wire::Seal{};
}

wire::Seal Transport::seal_after_hello(KeyId peer, const Facts& facts, ByteView proven_link_key) {
  if (!may_talk_to(peer)) return {};
  const auto announced = take_announced_key(peer, facts);  // first, so that it does not pass for news afterwards
  if (const auto told = keys_.crypto.has_sessions() ? verified_link_key(peer, proven_link_key) : std::nullopt) {
    sessions.start_over(peer, told);
    return {SealKind::session, peer};
  }
  // A hello is not sealed, so somebody may have removed its link key.
  if (requires_sessions || (announced && keys_.crypto.has_sessions())) return {};
  return {SealKind::permanent_key, peer};
}

bool Transport::accepts(const wire::Sealer& sealer, const Facts& senders, wire::Binding binding) {
  if (sealer.kind != SealKind::permanent_key) return true;
  const bool both_have_sessions =
      has_announced_link_key_ && senders.is_heard_of && wire::link_key_in_meta(senders.meta);
  const bool may_have_gone_back = binding == wire::Binding::request && !senders.is_running;  // to release 0.4
  if (both_have_sessions && !may_have_gone_back) {
    refusal_ = {sealer.session};
    return false;
  }
  sessions.start_over(sealer.id, std::nullopt);
  return true;
}

const IdentityCrypto::Agreed* Transport::permanent_keys_with(const Record& peer) {
  const KeyId id = wire::key_id(peer.subject.signing);
  PermanentKeys& pair = permanent_[id];
  if (std::exchange(pair.exchange, peer.subject.exchange) != peer.subject.exchange) {
    const bool is_first = keys_.own_id() < id;
    Bytes both = to_bytes(is_first ? keys_.own().signing : peer.subject.signing);
    base::ByteWriter(both).raw(is_first ? peer.subject.signing : keys_.own().signing);
    pair.keys = keys_.crypto.agree(keys_.secrets().exchange, peer.subject.exchange,
                                   text_for(Purpose::pair, keys_.records.cluster(), both));
    if (pair.keys && !is_first) std::swap(pair.keys->front(), pair.keys->back());
  }
  return pair.keys ? &*pair.keys : nullptr;
}

// ---- frames ----

bool Transport::seal(const wire::Seal& seal, ByteView plain, Bytes& out) {
  if (!may_talk_to(seal.peer)) return false;
  const Record& receiver = *keys_.records.certificate(seal.peer);
  const wire::PairHead head{wire::Type::pair_sealed, static_cast<std::uint32_t>(keys_.own_id() >> 32),
                            keys_.records.digest()};
  if (seal.kind == SealKind::session) return sessions.seal(seal, receiver, head, plain, out);
  const auto* pair = permanent_keys_with(receiver);
  const std::size_t begin = out.size();
  if (pair == nullptr ||
      !wire::seal_pair_frame(keys_.aead, keys_.random, pair->front(), head, seal.binding, plain, out))
    return false;
  if (const auto frame = wire::decode_pair_frame(ByteView(out).subspan(begin));
      frame && seal.binding == wire::Binding::datagram)
    permanent_[seal.peer].last_datagram = name_of_frame(*frame);
  return true;
}

wire::Decoded<wire::Sealer> Transport::open(ByteView bytes, wire::Binding binding, Bytes& plain) {
  refusal_.reset();
  const auto frame = wire::decode_pair_frame(bytes);
  if (!frame) return Failure(frame.error());
  const wire::PairHead& head = frame->head;
  const auto& all = keys_.records.holders();
  for (auto at = all.lower_bound(KeyId{head.sender_hint} << 32);
       at != all.end() && at->first >> 32 == head.sender_hint; ++at) {
    if (!may_talk_to(at->first)) continue;
    const Record& sender = *keys_.records.certificate(at->first);
    if (head.type != wire::Type::pair_sealed) {
      const auto opened = sessions.open(sender, *frame, binding, plain);
      if (opened)
        return wire::Sealer{at->first, head.digest, SealKind::session, head.session, wire::binding_to(bytes)};
      refusal_ = opened.error();
      if (refusal_->next_number != 0) return Failure(wire::DecodeError::replayed);
    } else if (requires_sessions) {
      refusal_ = {name_of_frame(*frame)};
    } else if (const auto* pair = permanent_keys_with(sender);
               pair != nullptr && wire::open_pair_frame(keys_.aead, pair->back(), *frame, binding, plain)) {
      return wire::Sealer{at->first, head.digest, SealKind::permanent_key, name_of_frame(*frame)};
    }
  }
  return Failure(wire::DecodeError::not_opened);
}

Bytes Transport::seal_for_relay(KeyId peer, const Facts& facts, ByteView message) {
  wire::Seal how = seal_for(peer, facts);
  how.binding = wire::Binding::relay;
  Bytes sealed = how.kind == SealKind::session ? to_bytes(as_bytes(kRelayedSessionMark)) : Bytes();
  return how.is_for_pair() && seal(how, message, sealed) ? sealed : Bytes();
}

wire::Decoded<wire::Sealer> Transport::open_from_relay(ByteView sealed, Bytes& plain) {
  const bool is_of_session = as_text(sealed).starts_with(kRelayedSessionMark);
  return open(sealed.subspan(is_of_session ? kRelayedSessionMark.size() : 0), wire::Binding::relay, plain);
}

// ---- link keys ----

void Transport::announce_link_key(Bytes& meta) {
  // Release 0.4 refuses a longer meta. So a member whose tags take all the room passes for one of that release.
  const bool fits = meta.size() + wire::kMarkedLinkKeyBytes <= kMetaBytesMax;
  has_announced_link_key_ = keys_.crypto.has_sessions() && (fits || requires_sessions);
  if (!has_announced_link_key_) return;
  base::ByteWriter out(meta);
  out.raw(sessions.link_key());
  out.raw(wire::kLinkKeyMark);
}

ByteView Transport::proven_link_key() {
  if (!keys_.crypto.has_sessions()) return {};
  const IdentityKey& key = sessions.link_key();
  if (!as_text(proven_link_key_).starts_with(as_text(key))) {
    proven_link_key_ = to_bytes(key);
    base::ByteWriter(proven_link_key_).raw(keys_.prove(Purpose::link_key, key));
  }
  return proven_link_key_;
}

std::optional<IdentityKey> Transport::verified_link_key(KeyId peer, ByteView proven_link_key) {
  if (proven_link_key.size() != wire::kProvenLinkKeyBytes) return std::nullopt;
  wire::CheckedReader in(proven_link_key);
  const IdentityKey key = wire::read_identity_key(in);
  const Record* author = keys_.author(Purpose::link_key, key, in.raw(wire::kProofBytes));
  return author != nullptr && wire::key_id(author->subject.signing) == peer ? std::optional(key) : std::nullopt;
}

std::optional<wire::SessionRefusal> Transport::take_refusal() {
  auto refusal = std::exchange(refusal_, std::nullopt);
  if (!refusal || !keys_.crypto.has_sessions()) return std::nullopt;
  refusal->proven_link_key = proven_link_key();
  return refusal;
}

// A refusal is not sealed, so it counts only if it names the session in use, or the last datagram without one. A
// recording names neither. An attacker who sees these frames could just as well drop them.
void Transport::on_refusal(const wire::SessionRefusal& refusal) {
  const auto peer = base::load_big<KeyId>(refusal.proven_link_key.last(wire::kProofBytes).data());
  if (refusal.next_number != 0) return sessions.skip_numbers(peer, refusal.session, refusal.next_number);
  const auto pair = permanent_.find(peer);
  const bool names_last_datagram = pair != permanent_.end() && pair->second.last_datagram == refusal.session;
  const bool is_news = sessions.can_seal(peer) ? sessions.is_current(peer, refusal.session) : names_last_datagram;
  const auto key = is_news ? verified_link_key(peer, refusal.proven_link_key) : std::nullopt;
  if (!key) return;
  if (names_last_datagram) pair->second.last_datagram.reset();
  sessions.start_over(peer, key);
}

void Transport::reset() {
  permanent_.clear();
  proven_link_key_.clear();
  sessions.forget_peers();
}

void Transport::drop_obsolete() {
  std::erase_if(permanent_, [this](const auto& pair) { return keys_.records.certificate(pair.first) == nullptr; });
}

}  // namespace hearsay::trust
