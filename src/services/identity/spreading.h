// Brings every record to every member. A new one is gossiped. Besides, each packet has the digest of its sender's
// records, and a node that has never had that digest pulls what it lacks.
#pragma once

#include <deque>
#include <map>

#include "membership/trust/keys.h"
#include "services/identity/saving.h"
#include "wire/identity_messages.h"
#include "wire/state.h"

namespace hearsay::services::identity {

// `first_byte`: as for Outbox::request.
template <class Message>
StreamId send_request(Context& context, const Address& to, const Message& message, Time first_byte = kNever) {
  return context.out.request(to, context.after(context.config.swim.stream_timeout),
                             wire::OnStream{wire::identity_payload(message)}, first_byte);
}
template <class Message>
void send_answer(Context& context, StreamId stream, const Message& message) {
  context.out.answer(stream, wire::OnStream{wire::identity_payload(message)});
}
// The key of the member that has sealed a message; 0: none.
inline wire::KeyId sender_key(const Origin& origin) {
  return origin.sender == nullptr ? 0 : wire::key_id(origin.sender->subject.signing);
}

class Spreading {
 public:
  Spreading(trust::Keys& keys, base::Rng rng) : keys_(keys), rng_(rng) {}

  void tell(Context& context, const trust::Entry& entry);
  void on_news(Context& context, const Origin& origin, const wire::IdentityNews& news);
  void on_digest(Context& context, const Address& from, const wire::Sealer& sealer);
  void on_request(Context& context, StreamId stream, const wire::RecordsRequest& request) const;
  bool on_answer(Context& context, const Origin& origin, const wire::RecordsAnswer& answer);
  void on_stream_end(StreamId stream) { pulls_.erase(stream); }
  // Verifies the records a few at a time, so that probes are answered meanwhile. False: too many are waiting.
  bool take(const Context& context, wire::KeyId sender, std::span<const ByteView> records,
            std::function<void(Context&)> then);
  void forget_former_members();

  Time next_deadline() const { return due_; }
  void on_time(Context& context);

 private:
  struct Batch {
    wire::KeyId sender = 0;
    std::function<void(Context&)> then;
    std::deque<Bytes> records{};
    std::deque<Bytes> early{};  // they came before what they build on, and are tried once more
    bool is_second_try = false;
  };
  struct Peer {
    Time next_pull{};
    std::uint32_t pulled = 0;  // we have all that it had at this digest
  };
  // The sender is judged for each record, because the one before may have revoked it.
  trust::Source source_of(wire::KeyId sender) const;
  void take_some(Batch& batch);

  trust::Keys& keys_;
  base::Rng rng_;
  std::map<StreamId, wire::Sealer> pulls_;
  std::map<wire::KeyId, Peer> peers_;
  std::vector<Batch> batches_;
  Time due_ = kNever;
};

}  // namespace hearsay::services::identity
