#include "membership/trust/sessions.h"

#include <algorithm>

#include "membership/trust/keys.h"

namespace hearsay::trust {
namespace {

// Far fewer than random nonces allow for one key, which is 2^32.
constexpr std::uint32_t kSessionFramesMax = 1u << 28;

}  // namespace

Sessions::Sessions(Keys& keys) : keys_(keys), link_keys_(keys.crypto, keys.random) {}

bool Sessions::on_time(Time now) {
  now_ = now;
  if (now >= next_second_) {
    next_second_ = later(now, std::chrono::seconds(1));
    failed_starts_ = 0;
  }
  if (now >= next_sweep_) {
    next_sweep_ = later(now, kKeyGrace);
    std::erase_if(peers_, [this](const auto& peer) { return keys_.records.certificate(peer.first) == nullptr; });
    for (auto& [key, peer] : peers_)
      std::erase_if(peer.sessions,
                    [now](const Session& session) { return now - session.made >= kKeyLifetime + kKeyGrace; });
  }
  return link_keys_.on_time(now);
}

// ---- which session to send in ----

void Sessions::on_announced(KeyId id, const std::optional<IdentityKey>& link_key) {
  if (!link_key && !peers_.contains(id)) return;
  Peer& peer = peers_[id];
  const KeyId announced = link_key ? wire::key_id(*link_key) : 0;
  if (std::exchange(peer.announced, announced) == announced) return;
  peer.link_key = link_key;
  for (Session& session : peer.sessions) {
    if (!link_key || session.peers_link_key != wire::link_key_hint(*link_key)) session.is_abandoned = true;
  }
}

void Sessions::start_over(KeyId id, const std::optional<IdentityKey>& link_key) {
  if (!link_key && !peers_.contains(id)) return;
  Peer& peer = peers_[id];
  peer.link_key = link_key;
  if (!link_key) peer.announced = 0;
  for (Session& session : peer.sessions) session.is_abandoned = true;
}

bool Sessions::is_current(KeyId id, wire::SessionId session) const {
  const auto peer = peers_.find(id);
  return peer != peers_.end() && has_session_in_use(peer->second) && peer->second.sessions.back().id() == session;
}

void Sessions::skip_numbers(KeyId id, wire::SessionId wanted, std::uint32_t next) {
  const auto peer = peers_.find(id);
  if (peer == peers_.end()) return;
  for (Session& session : peer->second.sessions) {
    if (session.id() == wanted) session.sent = std::max(session.sent, next);
  }
}

bool Sessions::can_seal(KeyId id) const {
  const auto peer = peers_.find(id);
  return keys_.crypto.has_sessions() && peer != peers_.end() &&
         (peer->second.link_key || has_session_in_use(peer->second));
}

bool Sessions::has_room_for_frames(const Session& session) const {
  return session.sent < kSessionFramesMax && now_ - session.made < kKeyLifetime;
}

bool Sessions::has_session_in_use(const Peer& peer) const {
  return !peer.sessions.empty() && !peer.sessions.back().is_abandoned && has_room_for_frames(peer.sessions.back());
}

Sessions::Session* Sessions::session_to_send_in(Peer& peer, wire::SessionId wanted, const Record& receiver) {
  const auto found = std::ranges::find(peer.sessions, wanted, &Session::id);
  if (found != peer.sessions.end() && has_room_for_frames(*found)) return &*found;
  if (has_session_in_use(peer)) return &peer.sessions.back();
  if (!peer.link_key) return nullptr;

  IdentityKey new_secret{};
  keys_.random.fill(new_secret);
  auto start = keys_.crypto.start_session({keys_.secrets().exchange, keys_.own().exchange}, new_secret,
                                          *peer.link_key, info_for(keys_.own().signing, receiver.subject.signing));
  base::wipe(new_secret);
  if (!start) return nullptr;
  Session session{
      {start->keys.front(), start->keys.back()}, start->encapsulated, now_, wire::link_key_hint(*peer.link_key)};
  for (IdentityKey& key : start->keys) base::wipe(key);
  return &put_in_use(peer, std::move(session));
}

Sessions::Session& Sessions::put_in_use(Peer& peer, Session session) {
  if (peer.sessions.size() == kSessionsMax) peer.sessions.erase(peer.sessions.begin());
  return peer.sessions.emplace_back(std::move(session));
}

// HPKE proves the starter's exchange key. This ties the session to the cluster, and to both identities.
Bytes Sessions::info_for(const IdentityKey& starter, const IdentityKey& acceptor) const {
  Bytes info = text_for(Purpose::session, keys_.records.cluster(), starter);
  base::ByteWriter(info).raw(acceptor);
  return info;
}

// ---- frames ----

bool Sessions::seal(const wire::Seal& seal, const Record& receiver, wire::PairHead head, ByteView plain,
                    Bytes& out) {
  Session* session = session_to_send_in(peers_[seal.peer], seal.session, receiver);
  if (session == nullptr) return false;
  head.number = session->sent++;
  head.session = session->id();
  head.type = session->is_known_to_peer ? wire::Type::session_frame : wire::Type::session_start;
  if (!session->is_known_to_peer) {
    head.encapsulated = session->encapsulated;
    head.receivers_link_key = session->peers_link_key;
    head.senders_link_key = wire::link_key_hint(link_key());
  }
  return wire::seal_pair_frame(keys_.aead, keys_.random, session->keys.sending, head, seal.binding, plain, out);
}

Result<void, wire::SessionRefusal> Sessions::open(const Record& sender, const wire::PairFrame& frame,
                                                  wire::Binding binding, Bytes& plain) {
  const wire::SessionRefusal unknown{frame.head.session};
  Peer& peer = peers_[wire::key_id(sender.subject.signing)];
  const auto found = std::ranges::find(peer.sessions, frame.head.session, &Session::id);
  if (found == peer.sessions.end()) {
    auto accepted = accept(sender, frame, binding, plain);
    if (!accepted) return Failure(unknown);
    put_in_use(peer, *std::move(accepted));
    return {};
  }
  if (!wire::open_pair_frame(keys_.aead, found->keys.receiving, frame, binding, plain)) return Failure(unknown);
  if (!found->received.take(frame.head.number))
    return Failure(wire::SessionRefusal{frame.head.session, std::max(found->received.next(), 1u)});
  found->is_known_to_peer = true;
  found->is_abandoned = false;
  std::rotate(found, std::next(found), peer.sessions.end());
  return {};
}

std::optional<Sessions::Session> Sessions::accept(const Record& sender, const wire::PairFrame& frame,
                                                  wire::Binding binding, Bytes& plain) {
  const wire::PairHead& head = frame.head;
  LinkKeys::Key* own = head.type == wire::Type::session_start ? link_keys_.find(head.receivers_link_key) : nullptr;
  // A session that was dropped must not begin again, because its numbers are forgotten.
  if (own == nullptr || own->accepted.contains(wire::key_id(head.encapsulated))) return std::nullopt;
  if (binding == wire::Binding::datagram && failed_starts_ >= kFailedStartsPerSecond) return std::nullopt;

  auto agreed = keys_.crypto.accept_session(own->pair, head.encapsulated, sender.subject.exchange,
                                            info_for(sender.subject.signing, keys_.own().signing));
  if (!agreed || !wire::open_pair_frame(keys_.aead, agreed->front(), frame, binding, plain)) {
    ++failed_starts_;
    return std::nullopt;
  }
  Session session{{agreed->back(), agreed->front()}, head.encapsulated, now_, head.senders_link_key, true};
  for (IdentityKey& key : *agreed) base::wipe(key);
  if (!session.received.take(head.number)) return std::nullopt;
  own->accepted.insert(wire::key_id(head.encapsulated));
  return session;
}

}  // namespace hearsay::trust
