// A node with an identity survives any bytes, and none change who is admitted. The first byte chooses how they
// come: as they are, in a clear frame such as a hello, or sealed in either way by a member that may write nothing;
// by UDP or on a stream.
#include "fuzz/fuzz.h"
#include "hearsay/node.h"
#include "membership/engine/secrets.h"
#include "services/identity/file.h"
#include "sim/driver/toy_identity.h"
#include "sim/driver/toy_seal.h"

using namespace hearsay;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size < 2 || size > 16384) return 0;
  sim::ToyIdentity crypto;
  sim::ToyAead aead;
  sim::SeededNonces nonces{base::Rng(1)};
  trust::Keys keys(crypto, aead, nonces);
  keys.set_own({sim::kToyOwner, {}});
  Bytes root(sizeof(IdentityKey));
  base::ByteWriter(root).raw(keys.own().signing);
  keys.set_root(root);
  keys.issue({.subject = {crypto.signing_key({2}), crypto.exchange_key({2})}, .name = "n1", .admits = true});
  keys.issue({.subject = {crypto.signing_key({3}), crypto.exchange_key({3})}, .name = "n2", .role = {"none", {}}});
  keys.issue({.kind = wire::Record::Kind::requirement});
  keys.set_own({{2}, {2}});

  constexpr std::uint8_t kIp[] = {10, 0, 0, 1};
  const Address peer = Address::from_ip(kIp, 2);
  Config config = Config::of(Profile::lan);
  config.name = "n1";
  config.advertise = Address::from_ip(kIp, 1);
  Resources resources;
  resources.aead = &aead;
  resources.nonces = &nonces;
  resources.identity = &crypto;
  resources.saved_identity = services::identity::write_file(keys);
  const Now now{Time(std::chrono::seconds(1)), {}};
  const auto node = Node::create(config, resources, now).value();

  keys.set_own({{3}, {3}});
  static wire::SealScratch scratch;
  wire::Envelope envelope;
  envelope.pairs = &keys.transport;
  const bool is_stream = (data[0] & 1) != 0;
  using Kind = wire::Seal::Kind;
  const wire::KeyId receiver = keys.key_of("n1", {});
  keys.transport.sessions.start_over(receiver, node->read(engine::ReadLinkKey{}));
  const wire::Seal sealed{(data[0] & 8) != 0 ? Kind::permanent_key : Kind::session, receiver, 0,
                          is_stream ? wire::Binding::request : wire::Binding::datagram};
  const wire::Seal seal = (data[0] & 2) != 0 ? sealed : wire::Seal{Kind::clear};
  const ByteView message(data + 1, size - 1);
  Bytes frame;
  if ((data[0] & 4) != 0) {
    frame = to_bytes(message);
  } else if (is_stream) {
    wire::seal_stream(envelope, message, true, scratch, frame, seal);
  } else {
    wire::seal_datagram(envelope, {&message, 1}, false, false, scratch, frame, seal);
  }
  frame = fuzz::exact(frame);
  if (is_stream) node->on_stream(now, StreamOpened{StreamId{1}, peer, true});
  // A stream stays open after a hello.
  for (int time = 0; time < 3; ++time) {
    is_stream ? node->on_stream(now, StreamData{StreamId{1}, frame}) : node->on_datagram(now, peer, frame);
    node->on_time(now);
  }
  const NodeInfo info = node->info();
  REQUIRE(!info.defunct && info.of<IdentityFigures>().valid == 2);
  return 0;
}
