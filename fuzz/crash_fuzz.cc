// Messages about crashes: a decoded message is the same after encoding and decoding.
#include "fuzz/fuzz.h"
#include "wire/crash.h"
#include "wire/encoded.h"
#include "wire/memberlist.h"

using namespace hearsay;

namespace {

template <class Message>
Bytes payload_of(const Message& message, bool on_stream) {
  const Bytes bytes = wire::encoded(message);
  if (!on_stream) return Bytes(bytes.begin() + 1, bytes.end());
  const auto read = wire::decode_stream_message(bytes, 1, 4096);
  REQUIRE(read && *read);
  const ByteView payload = std::get<wire::User>(**read).payload;
  REQUIRE(wire::is_of_lifeline(payload));
  return to_bytes(payload);
}

template <class Decode>
void again(const Bytes& bytes, Decode decode, bool on_stream) {
  const auto message = decode(bytes);
  if (!message) return;
  const Bytes once = payload_of(*message, on_stream);
  REQUIRE(once.size() <= bytes.size() + 2);
  const auto back = decode(ByteView(once).subspan(2));
  REQUIRE(back);
  REQUIRE(fuzz::same(payload_of(*back, on_stream), once));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Bytes bytes = fuzz::exact({data, size});
  again(bytes, wire::decode_hail, true);
  again(bytes, wire::decode_hail_answer, true);
  again(bytes, wire::decode_farewell, true);
  again(bytes, wire::decode_tcp_probe_request, false);
  again(bytes, wire::decode_tcp_probe_answer, false);
  again(bytes, wire::decode_excuse, false);
  again(bytes, wire::decode_new_life, false);
  again(bytes, wire::decode_doubt, false);
  return 0;
}
