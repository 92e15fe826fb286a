// Messages of the shared configuration: a decoded message is the same after encoding and decoding. A store that
// applies and answers it stays consistent.
#include "fuzz/fuzz.h"
#include "services/kv/proof.h"
#include "services/kv/repair.h"
#include "sim/driver/toy_identity.h"
#include "wire/encoded.h"

using namespace hearsay;

namespace {

constexpr std::size_t kHeadBytes = 3;  // memberlist's type and ours

template <class Message>
bool same_again(const wire::Decoded<Message>& message, wire::Decoded<Message> (*decode)(ByteView)) {
  if (!message) return false;
  const Bytes once = wire::encoded(*message);
  const auto again = decode(ByteView(once).subspan(kHeadBytes));
  REQUIRE(again && wire::encoded(*again) == once);
  return true;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Bytes bytes = fuzz::exact({data, size});
  same_again(wire::decode_kv_view(bytes), wire::decode_kv_view);
  auto news = wire::decode_kv_news(bytes);
  if (news) news->signature = {};  // it is only read if the proof of the whole message follows
  const auto ask = wire::decode_kv_ask(bytes);
  const auto answer = wire::decode_kv_answer(bytes);
  same_again(answer, wire::decode_kv_answer);
  if (const auto proof = wire::decode_kv_proof(as_text(bytes))) {
    REQUIRE(wire::signer_of_kv_proof(encode(*proof)) == proof->signer);
    services::kv::signed_text_of(sim::ToyIdentity(), {.key = "key", .value = {}, .writer = "n1"}, *proof);
  }
  services::kv::Store store(KvConfig{});
  std::vector<std::string> changed;
  constexpr std::uint64_t kLatest = UINT64_MAX / 2;
  if (same_again(news, wire::decode_kv_news)) {
    store.take(news->records, news->before, 1000, changed);
    REQUIRE(store.take(news->records, news->before, 1000, changed) != services::kv::Store::Taken::news);
  }
  if (same_again(ask, wire::decode_kv_ask)) {
    services::kv::take_all(store, ask->records, 1000, kLatest, changed);
    const auto told = services::kv::answer_to(store, *ask);
    REQUIRE(wire::decode_kv_answer(ByteView(wire::encoded(told)).subspan(kHeadBytes)));
  }
  if (answer) {
    services::kv::take_all(store, answer->records, 1000, kLatest, changed);
    store.known.merge(answer->known, kLatest);
  }
  std::vector<std::string> keys;
  for (const auto& [key, entry] : store.entries()) keys.push_back(key);
  for (const std::string& key : keys) store.drop(key);
  REQUIRE(store.entries().empty() && store.bytes() == 0 && store.tree().all().hash == 0);
  return 0;
}
