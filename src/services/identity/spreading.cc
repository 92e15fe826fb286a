#include "services/identity/spreading.h"

#include <algorithm>

#include "wire/memberlist.h"

namespace hearsay::services::identity {
namespace {

constexpr std::size_t kToldAtOnce = 6;
constexpr std::size_t kPullsMax = 4;
constexpr Duration kPullPause = std::chrono::milliseconds(500);

}  // namespace

void Spreading::tell(Context& context, const trust::Entry& entry) {
  if (!keys_.is_required()) return;  // until then, an adoption brings them
  const bool fits = entry.bytes.size() + 64 < context.rumors.message_bytes_max();
  Bytes message;
  base::ByteWriter out(message);
  wire::encode(out, wire::User{wire::identity_payload(wire::IdentityNews{fits ? entry.bytes : ByteView()})});
  context.rumors.push(broadcast::RumorClass::departure, broadcast::Audience::all, {}, message);
  if (trust::can_be_retired(entry.record)) return;  // it restricts nobody, so it is not urgent
  std::vector<MemberId> peers;
  broadcast::pick_peers(
      context.members, rng_, kToldAtOnce, [](MemberId, const table::Row& row) { return table::is_up(row.verdict); },
      peers);
  for (const MemberId peer : peers)
    context.out.send_encoded(component::direct_peer(context.members, peer), std::span<const Bytes>(&message, 1));
}

trust::Source Spreading::source_of(wire::KeyId sender) const {
  return keys_.records.certificate(sender) != nullptr ? trust::Source::member : trust::Source::stranger;
}

void Spreading::on_news(Context& context, const Origin& origin, const wire::IdentityNews& news) {
  if (const auto added = keys_.records.add(news.record, source_of(sender_key(origin)))) tell(context, **added);
}

void Spreading::on_digest(Context& context, const Address& from, const wire::Sealer& sealer) {
  Peer& peer = peers_[sealer.id];
  if (peer.pulled == sealer.digest) return keys_.confirm_records(context.now.steady, sealer.id);
  const bool is_asked = std::ranges::any_of(pulls_, [&](const auto& pull) { return pull.second.id == sealer.id; });
  if (is_asked || pulls_.size() + batches_.size() >= kPullsMax || context.now.steady < peer.next_pull) return;
  peer.next_pull = context.after(kPullPause);
  pulls_[send_request(context, from, wire::RecordsRequest{keys_.records.some_digests()})] = sealer;
}

void Spreading::on_request(Context& context, StreamId stream, const wire::RecordsRequest& request) const {
  send_answer(context, stream, wire::RecordsAnswer{keys_.records.since(request.digests)});
}

bool Spreading::on_answer(Context& context, const Origin& origin, const wire::RecordsAnswer& answer) {
  const auto pull = pulls_.extract(origin.stream);
  if (pull.empty()) return false;
  const wire::Sealer sealer = pull.mapped();
  const wire::KeyId sender = sender_key(origin);
  take(context, sender, answer.records, [this, sealer, sender, before = keys_.version()](Context& then) {
    const auto& log = keys_.records.log();
    if (keys_.version() != before && !log.empty()) tell(then, log.rbegin()->second);
    if (sender != sealer.id) return;
    peers_[sealer.id].pulled = sealer.digest;
    keys_.confirm_records(then.now.steady, sealer.id);
  });
  return true;
}

bool Spreading::take(const Context& context, wire::KeyId sender, std::span<const ByteView> records,
                     std::function<void(Context&)> then) {
  if (batches_.size() >= 2 * kPullsMax) return false;
  Batch& batch = batches_.emplace_back(Batch{sender, std::move(then)});
  for (const ByteView record : records) batch.records.push_back(to_bytes(record));
  due_ = context.now.steady;
  return true;
}

void Spreading::forget_former_members() {
  std::erase_if(peers_, [this](const auto& peer) { return keys_.records.certificate(peer.first) == nullptr; });
}

void Spreading::take_some(Batch& batch) {
  using trust::Refusal;
  for (std::size_t tried = 0; tried < trust::kVerifiedAtOnce && !batch.records.empty(); batch.records.pop_front()) {
    const auto added = keys_.records.add(batch.records.front(), source_of(batch.sender));
    if (added || added.error() != Refusal::known) ++tried;
    if (!added && (added.error() == Refusal::unknown_issuer || added.error() == Refusal::lacks_basis))
      batch.early.push_back(std::move(batch.records.front()));
  }
  if (batch.records.empty() && !std::exchange(batch.is_second_try, true)) std::swap(batch.records, batch.early);
}

// The batches take turns, so that one full of forgeries does not hold up a revocation.
void Spreading::on_time(Context& context) {
  if (context.now.steady < due_) return;
  Batch batch = std::move(batches_.front());
  batches_.erase(batches_.begin());
  take_some(batch);
  if (batch.records.empty()) {
    batch.then(context);
  } else {
    batches_.push_back(std::move(batch));
  }
  due_ = batches_.empty() ? kNever : context.after(std::chrono::milliseconds(1));
}

}  // namespace hearsay::services::identity
