#include "sim/forgery/thief.h"

#include <deque>

#include "hearsay/leader.h"
#include "membership/serf/signed_leaves.h"
#include "membership/trust/changes.h"
#include "services/identity/file.h"
#include "services/kv/proof.h"
#include "services/state/proof.h"
#include "wire/encoded.h"
#include "wire/envelope.h"
#include "wire/identity_messages.h"
#include "wire/kv.h"
#include "wire/leader.h"
#include "wire/memberlist.h"
#include "wire/prunes.h"
#include "wire/serf.h"
#include "wire/voting.h"
#include "wire/zones.h"

namespace hearsay::sim {
namespace {

using trust::Purpose;

// A question or an answer of a comparison whose entries `change` has edited. None: it is another kind of message,
// or `change` has returned false.
template <class Change>
std::optional<Bytes> changed_comparison(const wire::StreamMessage& message, Change change) {
  const auto* user = std::get_if<wire::User>(&message);
  if (user == nullptr || user->payload.size() < 2 || user->payload[0] != wire::kHearsayUserType)
    return std::nullopt;
  const auto changed = [&](auto decoded) -> std::optional<Bytes> {
    if (!decoded || !change(decoded->records)) return std::nullopt;
    const Bytes whole = wire::encoded(*decoded);
    return wire::encoded(wire::OnStream{ByteView(whole).subspan(1)});
  };
  const auto type = static_cast<wire::HearsayType>(user->payload[1]);
  if (type == wire::HearsayType::kv_ask) return changed(wire::decode_kv_ask(user->payload.subspan(2)));
  if (type == wire::HearsayType::kv_answer) return changed(wire::decode_kv_answer(user->payload.subspan(2)));
  return std::nullopt;
}

}  // namespace

Thief::Thief(const IdentityCrypto& crypto, Aead& aead, NonceSource& nonces, ByteView file)
    : keys(crypto, aead, nonces) {
  services::identity::read_file(file, keys).value();
}

Bytes Thief::seal(const std::string& to, const std::optional<IdentityKey>& link_key, ByteView message) {
  const wire::KeyId peer = keys.key_of(to, {});
  keys.transport.sessions.start_over(peer, link_key);
  wire::Envelope envelope;
  envelope.pairs = &keys.transport;
  envelope.pairs_only = true;
  Bytes packet;
  wire::seal_datagram(envelope, {&message, 1}, false, false, scratch_, packet, keys.transport.seal_for(peer, {}));
  return packet;
}

Bytes Thief::refusal_of(ByteView sealed, const IdentityKey& link_key) {
  Bytes proven_link_key = to_bytes(link_key);
  base::ByteWriter(proven_link_key).raw(keys.prove(Purpose::link_key, link_key));
  wire::SessionRefusal refusal{wire::decode_pair_frame(sealed).value().head.session};
  refusal.proven_link_key = proven_link_key;
  return wire::encoded(refusal);
}

Thief::Messages Thief::writes(const Mask& as, const std::string& name, WallTime now) {
  wire::UserEvent event{LamportTime{++number_}, name, {}};
  const Bytes event_proof = keys.prove(Purpose::event, wire::encoded(event));
  event.proof = event_proof;

  wire::Query query{event.time, number_, as.address.ip_view(), as.address.port, as.name, {}, 0, 0, 1'000'000'000,
                    name,       {}};
  const Bytes query_proof = keys.prove(Purpose::query, wire::encoded(query));
  query.proof = query_proof;

  const auto ms = static_cast<std::uint64_t>(now.time_since_epoch() / std::chrono::milliseconds(1));
  Bytes news = wire::encoded(wire::KvNews{0, {{name, "1", false, false, 0, as.name, number_, ms << 16}}});
  base::ByteWriter(news).raw(keys.prove(Purpose::kv, ByteView(news).subspan(3)));

  // The same with a signature for the entry's proof.
  wire::KvNews proven{0, {{name, "2", false, false, 0, as.name, number_, (ms << 16) + 1}}};
  const Bytes signature =
      keys.prove(Purpose::kv_write, services::kv::WriteToSign(keys.crypto, proven.records, 0).text());
  proven.signature = ByteView(signature).last(sizeof(Signature));
  Bytes proven_news = wire::encoded(proven);
  base::ByteWriter(proven_news).raw(signature);

  wire::LeaderNews leader{{{.epoch = kEpochMax, .address = "10.0.0.9:1", .member = as.name, .name = name}}};
  const Bytes leader_proof = keys.prove(Purpose::leader, wire::encoded(leader));
  leader.leads[0].proof = as_text(leader_proof);
  return {wire::encoded(wire::User{wire::encoded(event)}), wire::encoded(wire::User{wire::encoded(query)}), news,
          proven_news, wire::encoded(leader)};
}

Thief::Messages Thief::facts(const Mask& as) {
  const Bytes meta = keys.signed_meta(as.address, wire::encode_tags({{"forged", "1"}}));
  state::OwnerState values;
  values.start({50, 1});
  for (const std::string service : {"own", "db"})
    values.put("service:" + service, "service " + service + "\nport 1\n", {}, kNever);
  values.put(state::kProofKey, as_text(keys.prove(Purpose::state, state::signed_part(keys, values, 3))), {},
             kNever);
  wire::StateDeltas deltas{false, {{}}};
  values.make_delta(as.name, {}, {}, 1000, deltas.deltas[0]);
  return {wire::encoded(wire::Alive{Incarnation{50}, as.name, as.address.ip_view(), as.address.port, meta,
                                    Versions{1, 5, 2, 2, 5, 5}}),
          wire::encoded(deltas)};
}

Bytes Thief::proof_of(const wire::LeaveIntent& leave) const {
  return keys.prove(Purpose::leave, serf::signed_part(leave));
}

Thief::Messages Thief::removal(const Member& member, LamportTime time) const {
  Messages messages{wire::encoded(wire::Dead{member.incarnation, member.name, member.name})};
  for (const bool prune : {false, true}) {
    wire::LeaveIntent leave{time, member.name, prune};
    messages.push_back(wire::encoded(wire::User{wire::encoded(leave)}));
    const Bytes proof = proof_of(leave);
    leave.proof = proof;
    messages.push_back(wire::encoded(wire::User{wire::encoded(leave)}));
  }
  return messages;
}

std::optional<Bytes> Thief::table_with_removals(const wire::StreamMessage& message,
                                                const std::set<std::string>& members) const {
  const auto* honest = std::get_if<wire::PushPull>(&message);
  if (honest == nullptr || members.empty()) return std::nullopt;
  auto decoded = wire::decode_serf(honest->user_state);
  auto* serf = decoded ? std::get_if<wire::SerfPushPull>(&*decoded) : nullptr;
  if (serf == nullptr) return std::nullopt;
  wire::PushPull table = *honest;
  for (wire::PushNode& node : table.nodes) {
    if (members.contains(std::string(node.name))) node.state = wire::NodeState::left;
  }
  const LamportTime time{serf->time.value - 1};
  auto prunes = wire::prunes_in(honest->user_state, SIZE_MAX);
  auto leaves = wire::signed_leaves_in(honest->user_state, SIZE_MAX);
  std::deque<Bytes> proofs;
  for (const std::string& name : members) {
    serf->left_members.emplace_back(name);
    prunes.push_back({name, time, UINT32_MAX});
    leaves.push_back({time, name, true, proofs.emplace_back(proof_of({time, name, true}))});
  }
  Bytes state = wire::encoded(*serf);
  base::ByteWriter out(state);
  wire::append_prunes(out, prunes, leaves);
  table.user_state = state;
  return wire::encoded(table);
}

std::optional<Bytes> Thief::comparison_with_lies(const wire::StreamMessage& message, const std::string& self,
                                                 const MemberRole& role, std::string_view forged_key,
                                                 WallTime now) const {
  std::deque<std::string> proofs;
  return changed_comparison(message, [&](std::vector<wire::KvRecord>& records) {
    const std::size_t kept_back = std::erase_if(records, [&](const wire::KvRecord& record) {
      return record.writer == self && !trust::allows(role, trust::kv_subject(record.key));
    });
    if (forged_key.empty()) return kept_back > 0;
    const auto ms = static_cast<std::uint64_t>(now.time_since_epoch() / std::chrono::milliseconds(1));
    for (const std::string_view writer : {std::string_view(self), std::string_view("n0")}) {
      wire::KvRecord record{forged_key, "1", false, false, 0, writer, 1, ms << 16};
      const bool is_countersigned = writer != self;
      record.proof = proofs.emplace_back(
          services::kv::WriteToSign(keys.crypto, {&record, 1}, 0, is_countersigned).sign(keys)[0]);
      records.push_back(record);
    }
    return true;
  });
}

std::optional<Bytes> Thief::comparison_with_key(const wire::StreamMessage& message, std::string_view key,
                                                std::string_view other_key) const {
  std::string proof;
  return changed_comparison(message, [&](std::vector<wire::KvRecord>& records) {
    const auto record = std::ranges::find(records, key, &wire::KvRecord::key);
    if (record == records.end()) return false;
    record->key = other_key;
    proof = services::kv::WriteToSign(keys.crypto, {&*record, 1}, 0).sign(keys)[0];
    record->proof = proof;
    return true;
  });
}

Thief::Messages Thief::twisted(const Mask& as, ByteView seen) {
  if (seen.size() < 3 || static_cast<wire::Type>(seen[0]) != wire::Type::user) return {};
  if (seen[1] == wire::kHearsayUserType &&
      static_cast<wire::HearsayType>(seen[2]) == wire::HearsayType::vote_request) {
    wire::VoteRequest request = *wire::decode_vote_request(seen.subspan(3));
    request.epoch = kEpoch;
    request.sender = as.name;
    return {wire::encoded(request),
            wire::encoded(wire::VoteAnswer{as.name, request.name, request.kind, request.run, request.stamp,
                                           wire::VoteAnswer::Reply::old_epoch, kEpoch, request.lease_ms,
                                           request.list, request.list})};
  }
  const auto serf = wire::decode_serf(seen.subspan(1));
  const auto* query = serf ? std::get_if<wire::Query>(&*serf) : nullptr;
  if (query == nullptr) return {};
  return {wire::encoded(
      wire::User{wire::encoded(wire::QueryResponse{query->time, query->id, as.name, 0, as_bytes("forged")})})};
}

Bytes Thief::relayed(const Mask& as, const std::string& to, ByteView message) {
  return wire::encoded(wire::ZoneRelay{as.name, to, 1, message});
}

Bytes Thief::certificate(const trust::SecretKeys& of, const std::string& name, const MemberRole& role) {
  return news_of({.subject = {keys.crypto.signing_key(of.signing), keys.crypto.exchange_key(of.exchange)},
                  .name = name,
                  .role = role});
}

Bytes Thief::revocation(const std::string& name) {
  return news_of(
      trust::revocation_for(keys.records, keys.records.certificate(keys.key_of(name, {}))->subject.signing));
}

Bytes Thief::news_of(wire::Record record) {
  record.issuer = keys.own().signing;
  Bytes bytes = wire::unsigned_bytes(record);
  const Bytes proof = keys.prove(Purpose::record, bytes);
  base::ByteWriter(bytes).raw(ByteView(proof).last(sizeof(Signature)));
  if (record.kind == wire::Record::Kind::certificate) keys.records.add(bytes, trust::Source::stranger);
  return wire::encoded(wire::User{wire::identity_payload(wire::IdentityNews{bytes})});
}

}  // namespace hearsay::sim
