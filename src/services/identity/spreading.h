// Brings every record to every member. A new one is gossiped. Besides, each packet has the digest of its sender's
// records, and a node that has never had that digest pulls what it lacks.
#pragma once

#include <deque>
#include <map>

#include "membership/trust/keys.h"
#include "services/identity/saving.h"

namespace hearsay::services::identity {

StreamId send_request(Context& context, const Address& to, wire::HearsayType type,
                      const wire::IdentityMessage& message);
void send_answer(Context& context, StreamId stream, wire::HearsayType type, const wire::IdentityMessage& message);

class Spreading {
 public:
  Spreading(trust::Keys& keys, base::Rng rng) : keys_(keys), rng_(rng) {}

  void tell(Context& context, const trust::Records::Entry& entry);
  void on_news(Context& context, const wire::IdentityMessage& news);
  void on_digest(Context& context, const Address& from, const wire::Sealer& sealer);
  bool on_pull(Context& context, const Origin& origin, const wire::IdentityMessage& message);
  void on_stream_end(StreamId stream) { pulls_.erase(stream); }
  // Verifies the records a few at a time, so that probes are answered meanwhile. False: too many are waiting.
  bool take(const Context& context, std::span<const ByteView> records, std::function<void(Context&)> then);

  Time next_deadline() const { return due_; }
  void on_time(Context& context);

 private:
  struct Batch {
    std::deque<Bytes> records;
    std::function<void(Context&)> then;
  };
  struct Peer {
    Time next_pull{};
    std::uint32_t pulled = 0;  // we have all that it had at this digest
  };

  trust::Keys& keys_;
  base::Rng rng_;
  std::map<StreamId, wire::Sealer> pulls_;
  std::map<wire::KeyId, Peer> peers_;
  std::vector<Batch> batches_;
  Time due_ = kNever;
};

}  // namespace hearsay::services::identity
