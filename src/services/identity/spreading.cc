#include "services/identity/spreading.h"

#include <algorithm>

#include "wire/memberlist.h"
#include "wire/state.h"

namespace hearsay::services::identity {
namespace {

constexpr std::size_t kToldAtOnce = 6;
constexpr std::size_t kPullsMax = 4;
constexpr Duration kPullPause = std::chrono::milliseconds(500);

}  // namespace

StreamId send_request(Context& context, const Address& to, wire::HearsayType type,
                      const wire::IdentityMessage& message) {
  return context.out.request(to, context.after(context.config.swim.stream_timeout),
                             wire::OnStream{wire::payload_of(type, message)});
}

void send_answer(Context& context, StreamId stream, wire::HearsayType type, const wire::IdentityMessage& message) {
  context.out.answer(stream, wire::OnStream{wire::payload_of(type, message)});
}

void Spreading::tell(Context& context, const trust::Records::Entry& entry) {
  if (!keys_.is_required()) return;  // until then, an adoption brings them
  // Without the record, the packet's digest makes its receiver pull it.
  const bool fits = entry.bytes.size() + 64 < context.rumors.message_bytes_max();
  wire::IdentityMessage news;
  if (fits) news.records.emplace_back(entry.bytes);
  Bytes message;
  base::ByteWriter out(message);
  wire::encode(out, wire::User{wire::payload_of(wire::HearsayType::identity_news, news)});
  context.rumors.push(broadcast::RumorClass::departure, broadcast::Audience::all, {}, message);
  if (entry.record.kind == wire::Record::Kind::certificate) return;
  std::vector<MemberId> peers;
  broadcast::pick_peers(
      context.members, rng_, kToldAtOnce, [](MemberId, const table::Row& row) { return table::is_up(row.verdict); },
      peers);
  for (const MemberId peer : peers)
    context.out.send_encoded(component::direct_peer(context.members, peer), {&message, 1});
}

void Spreading::on_news(Context& context, const wire::IdentityMessage& news) {
  if (news.records.size() == 1 && keys_.records.add(news.records[0]) == trust::Records::Added::added)
    tell(context, keys_.records.log().back());
}

void Spreading::on_digest(Context& context, const Address& from, const wire::Sealer& sealer) {
  Peer& peer = peers_[sealer.id];
  if (peer.pulled == sealer.digest) return keys_.confirm_records(context.now.steady, sealer.id);
  const bool is_asked = std::ranges::any_of(pulls_, [&](const auto& pull) { return pull.second.id == sealer.id; });
  if (is_asked || pulls_.size() + batches_.size() >= kPullsMax || context.now.steady < peer.next_pull) return;
  peer.next_pull = context.after(kPullPause);
  pulls_[send_request(context, from, wire::HearsayType::identity_pull, {keys_.records.some_digests()})] = sealer;
}

bool Spreading::on_pull(Context& context, const Origin& origin, const wire::IdentityMessage& message) {
  if (!origin.answers_us()) {
    send_answer(context, origin.stream, wire::HearsayType::identity_pull,
                {.records = keys_.records.since(message.numbers)});
    return true;
  }
  const auto pull = pulls_.extract(origin.stream);
  if (pull.empty()) return false;
  const wire::Sealer sealer = pull.mapped();
  const bool is_its_answer = origin.sender != nullptr && origin.sender == keys_.records.certificate(sealer.id);
  take(context, message.records, [this, sealer, is_its_answer, before = keys_.version()](Context& then) {
    if (keys_.version() != before && !keys_.records.log().empty()) tell(then, keys_.records.log().back());
    if (!is_its_answer) return;
    peers_[sealer.id].pulled = sealer.digest;
    keys_.confirm_records(then.now.steady, sealer.id);
  });
  return true;
}

bool Spreading::take(const Context& context, std::span<const ByteView> records,
                     std::function<void(Context&)> then) {
  if (batches_.size() >= 2 * kPullsMax) return false;
  Batch& batch = batches_.emplace_back(Batch{{}, std::move(then)});
  for (const ByteView record : records) batch.records.push_back(to_bytes(record));
  due_ = context.now.steady;
  return true;
}

// The batches take turns, so that one full of forgeries does not hold up a revocation.
void Spreading::on_time(Context& context) {
  if (context.now.steady < due_) return;
  Batch batch = std::move(batches_.front());
  batches_.erase(batches_.begin());
  for (std::size_t verified = 0; verified < trust::kVerifiedAtOnce && !batch.records.empty();
       batch.records.pop_front()) {
    if (keys_.records.add(batch.records.front()) != trust::Records::Added::known) ++verified;
  }
  if (batch.records.empty()) {
    batch.then(context);
  } else {
    batches_.push_back(std::move(batch));
  }
  due_ = batches_.empty() ? kNever : context.after(std::chrono::milliseconds(1));
}

}  // namespace hearsay::services::identity
