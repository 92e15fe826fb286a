// Messages that compare user events: a decoded message is the same after encoding and decoding.
#include "fuzz/fuzz.h"
#include "wire/events.h"

using namespace hearsay;

constexpr std::size_t kHeadBytes = 3;  // memberlist's type and ours

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Bytes bytes = fuzz::exact({data, size});
  if (const auto name = wire::decode_event_name(bytes)) {
    Bytes message;
    base::ByteWriter writer(message);
    wire::encode(writer, wire::HearsayType::event_offer, *name);
    REQUIRE(wire::decode_event_name(ByteView(message).subspan(kHeadBytes)) == *name);
  }
  if (const auto pull = wire::decode_event_pull(bytes)) {
    Bytes message;
    base::ByteWriter writer(message);
    wire::encode(writer, *pull);
    const auto again = wire::decode_event_pull(ByteView(message).subspan(kHeadBytes));
    REQUIRE(again && again->first == pull->first && again->seen == pull->seen);
  }
  const auto view = wire::decode_event_view(bytes);
  if (!view) return 0;
  Bytes message;
  base::ByteWriter writer(message);
  wire::encode(writer, *view);
  const auto again = wire::decode_event_view(ByteView(message).subspan(kHeadBytes));
  REQUIRE(again);
  REQUIRE(again->sender == view->sender && again->time == view->time && again->hash == view->hash &&
          again->asks == view->asks);
  return 0;
}
