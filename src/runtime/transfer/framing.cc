#include "runtime/transfer/framing.h"

#include <openssl/evp.h>

#include <algorithm>

#include "base/check.h"
#include "runtime/net/own_openssl.h"

namespace hearsay::transfer {
namespace {

constexpr std::uint8_t kLinkVersion = 1;
constexpr std::size_t kPreambleBytes = 3 + sizeof(Framing::Salt);
constexpr std::size_t kLengthBytes = 4;
constexpr std::uint8_t kSealsForPair = 2;  // the ID of its key follows the salt

wire::FileHash key_of_direction(ByteView cluster_key, const Framing::Salt& sender, const Framing::Salt& receiver) {
  Bytes text;
  base::ByteWriter out(text);
  out.raw("hearsay files 1");
  out.raw(sender);
  out.raw(receiver);
  wire::FileHash key{};
  CHECK(EVP_Q_mac(net::own_openssl(), "HMAC", nullptr, "SHA256", nullptr, cluster_key.data(), cluster_key.size(),
                  text.data(), text.size(), key.data(), key.size(), nullptr) != nullptr);
  return key;
}

std::array<std::uint8_t, kNonceBytes> nonce_of(std::uint64_t number) {
  std::array<std::uint8_t, kNonceBytes> nonce{};
  base::store_big(number, 8, nonce.data() + 4);
  return nonce;
}

}  // namespace

void Framing::write_preamble(Bytes& out) const {
  base::ByteWriter writer(out);
  writer.u8(wire::kFileLinkByte);
  writer.u8(kLinkVersion);
  writer.u8(secrets_.pairs ? kSealsForPair : seals() ? 1 : 0);
  writer.raw(salt_);
  if (secrets_.pairs) writer.u64(secrets_.pairs->own);
}

void Framing::write(const wire::FileMessage& message, Bytes& out) {
  base::ByteWriter writer(out);
  writer.u32(0);
  const std::size_t begin = out.size();
  wire::encode(writer, message);
  if (seals()) {
    const std::size_t plain = out.size() - begin;
    out.resize(out.size() + kTagBytes);
    CHECK(aead_.seal(send_key_, nonce_of(sent_++), {}, {out.data() + begin, plain}, out.data() + begin));
  }
  const std::size_t length = out.size() - begin;
  for (std::size_t i = 0; i < kLengthBytes; ++i) out[begin - 1 - i] = static_cast<std::uint8_t>(length >> 8 * i);
}

wire::Decoded<Framing::Taken> Framing::read_preamble(ByteView arrived) {
  if (arrived.size() < kPreambleBytes) return Taken{};
  Salt salt{};
  std::ranges::copy(arrived.subspan(3, salt.size()), salt.begin());
  // With our own salt, our messages could be sent back to us.
  if (arrived[0] != wire::kFileLinkByte || arrived[1] < kLinkVersion || salt == salt_)
    return Failure(wire::Fault::malformed);
  if ((arrived[2] == kSealsForPair) != (secrets_.pairs != nullptr)) return Failure(wire::Fault::not_opened);
  const std::size_t bytes = kPreambleBytes + (secrets_.pairs ? sizeof(std::uint64_t) : 0);
  if (arrived.size() < bytes) return Taken{};
  if (const auto& pairs = secrets_.pairs) {
    const auto peer = pairs->peers.find(base::load_big<std::uint64_t>(arrived.data() + kPreambleBytes));
    const auto agreed = peer == pairs->peers.end()
                            ? std::nullopt
                            : pairs->crypto->agree(pairs->secret, peer->second, pairs->cluster);
    if (!agreed) return Failure(wire::Fault::not_opened);
    secrets_.keys = {to_bytes(agreed->front())};
  }
  peer_seals_ = arrived[2] != 0;
  if (!peer_seals_ && !secrets_.keys.empty() && secrets_.verify_incoming) return Failure(wire::Fault::plaintext);
  peer_salt_ = salt;
  if (seals()) send_key_ = key_of_direction(secrets_.keys.front(), salt_, salt);
  return Taken{bytes};
}

bool Framing::open(ByteView sealed) {
  if (sealed.size() <= kTagBytes) return false;
  plain_.resize(sealed.size() - kTagBytes);
  const auto nonce = nonce_of(received_++);
  if (receive_key_) return aead_.open(*receive_key_, nonce, {}, sealed, plain_.data());
  return std::ranges::any_of(secrets_.keys, [&](const Bytes& key) {
    receive_key_ = key_of_direction(key, *peer_salt_, salt_);
    return aead_.open(*receive_key_, nonce, {}, sealed, plain_.data());
  });
}

wire::Decoded<Framing::Taken> Framing::read(ByteView arrived) {
  if (!peer_salt_) return read_preamble(arrived);
  if (arrived.size() < kLengthBytes) return Taken{};
  const std::size_t length = base::load_big<std::uint32_t>(arrived.data());
  if (length > kFrameBytesMax - kLengthBytes) return Failure(wire::Fault::too_large);
  if (arrived.size() < kLengthBytes + length) return Taken{};
  const ByteView body = arrived.subspan(kLengthBytes, length);
  if (peer_seals_ && !open(body)) return Failure(wire::Fault::not_opened);
  auto message = wire::decode_file_message(peer_seals_ ? ByteView(plain_) : body);
  if (message) return Taken{kLengthBytes + length, *std::move(message)};
  if (message.error() == wire::Fault::unexpected) return Taken{kLengthBytes + length};
  return Failure(message.error());
}

}  // namespace hearsay::transfer
