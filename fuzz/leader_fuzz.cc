// Messages about leaders: a decoded message is the same after encoding and decoding.
#include "fuzz/fuzz.h"
#include "wire/leader.h"

using namespace hearsay;

constexpr std::size_t kHeadBytes = 3;  // memberlist's type and ours

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Bytes bytes = fuzz::exact({data, size});
  if (const auto view = wire::decode_leader_view(bytes)) {
    Bytes message;
    base::ByteWriter writer(message);
    wire::encode(writer, *view);
    const auto again = wire::decode_leader_view(ByteView(message).subspan(kHeadBytes));
    REQUIRE(again && again->sender == view->sender && again->hash == view->hash);
  }
  const auto news = wire::decode_leader_news(bytes);
  if (!news) return 0;
  Bytes message;
  base::ByteWriter writer(message);
  wire::encode(writer, *news);
  const auto again = wire::decode_leader_news(ByteView(message).subspan(kHeadBytes));
  REQUIRE(again && again->leads == news->leads);
  return 0;
}
