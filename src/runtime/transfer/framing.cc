#include "runtime/transfer/framing.h"

#include <openssl/evp.h>

#include <algorithm>
#include <boost/endian/conversion.hpp>

#include "base/wipe.h"
#include "runtime/net/own_openssl.h"
#include "runtime/net/seal.h"

namespace hearsay::transfer {
namespace {

constexpr std::uint8_t kLinkVersion = 1;
constexpr std::size_t kPreambleBytes = 3 + sizeof(Framing::Salt);
constexpr std::size_t kLengthBytes = 4;
constexpr std::uint8_t kSealsForPair = 2;         // the ID of its key follows the salt
constexpr std::string_view kNewKeyMark = "hsfs";  // begins the salt

std::optional<wire::FileHash> key_of_direction(ByteView cluster_key, const Framing::Salt& sender,
                                               const Framing::Salt& receiver) {
  Bytes text;
  base::ByteWriter out(text);
  out.raw("hearsay files 1");
  out.raw(sender);
  out.raw(receiver);
  wire::FileHash key{};
  const bool is_done =
      EVP_Q_mac(net::own_openssl(), "HMAC", nullptr, "SHA256", nullptr, cluster_key.data(), cluster_key.size(),
                text.data(), text.size(), key.data(), key.size(), nullptr) != nullptr;
  return is_done ? std::optional(key) : std::nullopt;
}

std::array<std::uint8_t, kNonceBytes> nonce_of(std::uint64_t number) {
  std::array<std::uint8_t, kNonceBytes> nonce{};
  base::store_big(number, 8, nonce.data() + 4);
  return nonce;
}

}  // namespace

Framing::Framing(engine::Secrets secrets, const Salt& salt, Aead& aead)
    : secrets_(std::move(secrets)), salt_(salt), aead_(aead) {
  if (secrets_.pairs) std::ranges::copy(as_bytes(kNewKeyMark), salt_.begin());
}

Framing::~Framing() {
  for (Bytes& key : secrets_.keys) base::wipe(key);
  base::wipe(send_key_);
  if (receive_key_) base::wipe(*receive_key_);
}

void Framing::write_preamble(Bytes& out) const {
  base::ByteWriter writer(out);
  writer.u8(wire::kFileLinkByte);
  writer.u8(kLinkVersion);
  writer.u8(secrets_.pairs ? kSealsForPair : seals() ? 1 : 0);
  writer.raw(salt_);
  if (secrets_.pairs) writer.u64(secrets_.pairs->own);
}

bool Framing::write_new_key(Bytes& out) {
  if (!new_key_ || std::exchange(has_written_new_key_, true)) return false;
  base::ByteWriter(out).raw(new_key_->key);
  return true;
}

bool Framing::write(const wire::FileMessage& message, Bytes& out) {
  base::ByteWriter writer(out);
  writer.u32(0);
  const std::size_t begin = out.size();
  const auto number = nonce_of(sent_++);
  auto nonce = number;
  if (new_key_) {  // a machine that is resumed from a snapshot repeats its numbers
    net::fill_random(nonce);
    writer.raw(nonce);
  }
  const std::size_t plain_begin = out.size();
  wire::encode(writer, message);
  if (seals()) {
    const std::size_t plain_bytes = out.size() - plain_begin;
    out.resize(out.size() + kTagBytes);
    std::uint8_t* text = out.data() + plain_begin;
    if (!aead_.seal(send_key_, nonce, new_key_ ? ByteView(number) : ByteView(), {text, plain_bytes}, text)) {
      out.resize(begin - kLengthBytes);
      return false;
    }
  }
  boost::endian::store_big_u32(out.data() + begin - kLengthBytes, static_cast<std::uint32_t>(out.size() - begin));
  return true;
}

wire::Decoded<Framing::Taken> Framing::read_preamble(ByteView arrived) {
  if (arrived.size() < kPreambleBytes) return Taken{};
  Salt salt{};
  std::ranges::copy(arrived.subspan(3, salt.size()), salt.begin());
  // With our own salt, our messages could be sent back to us.
  if (arrived[0] != wire::kFileLinkByte || arrived[1] < kLinkVersion || salt == salt_)
    return Failure(wire::DecodeError::malformed);
  if ((arrived[2] == kSealsForPair) != (secrets_.pairs != nullptr)) return Failure(wire::DecodeError::not_opened);
  const std::size_t bytes = kPreambleBytes + (secrets_.pairs ? sizeof(std::uint64_t) : 0);
  if (arrived.size() < bytes) return Taken{};
  if (const auto& pairs = secrets_.pairs) {
    const auto peer = pairs->peers.find(base::load_big<std::uint64_t>(arrived.data() + kPreambleBytes));
    const auto agreed = peer == pairs->peers.end()
                            ? std::nullopt
                            : pairs->crypto->agree(pairs->secret, peer->second, pairs->cluster);
    if (!agreed) return Failure(wire::DecodeError::not_opened);
    secrets_.keys = {to_bytes(agreed->front())};
  }
  peer_seals_ = arrived[2] != 0;
  if (!peer_seals_ && !secrets_.keys.empty() && secrets_.verify_incoming)
    return Failure(wire::DecodeError::plaintext);
  peer_salt_ = salt;
  if (secrets_.pairs && as_text(salt).starts_with(kNewKeyMark)) {
    net::fill_random(new_key_.emplace().secret);
    new_key_->key = secrets_.pairs->crypto->exchange_key(new_key_->secret);
    stage_ = Stage::new_key;
    return Taken{bytes};
  }
  if (secrets_.pairs && secrets_.pairs->requires_forward_secrecy) return Failure(wire::DecodeError::not_opened);
  return become_ready(bytes);
}

// The keys come from both agreements, that of the new keys and that of the identities, as in the "full unified
// model" of NIST SP 800-56A.
wire::Decoded<Framing::Taken> Framing::read_new_key(ByteView arrived) {
  IdentityKey peers{};
  if (arrived.size() < peers.size()) return Taken{};
  std::ranges::copy(arrived.first(peers.size()), peers.begin());
  Bytes both = to_bytes(std::min(new_key_->key, peers));
  base::ByteWriter(both).raw(std::max(new_key_->key, peers));
  const auto agreed = secrets_.pairs->crypto->agree(new_key_->secret, peers, both);
  base::wipe(new_key_->secret);
  if (!agreed) return Failure(wire::DecodeError::not_opened);
  base::ByteWriter(secrets_.keys.front()).raw(agreed->front());
  return become_ready(peers.size());
}

wire::Decoded<Framing::Taken> Framing::become_ready(std::size_t taken) {
  if (seals()) {
    const auto key = key_of_direction(secrets_.keys.front(), salt_, peer_salt_);
    if (!key) return Failure(wire::DecodeError::not_opened);
    send_key_ = *key;
  }
  stage_ = Stage::messages;
  return Taken{taken};
}

bool Framing::open(ByteView sealed) {
  const std::size_t nonce_bytes = new_key_ ? kNonceBytes : 0;
  if (sealed.size() <= nonce_bytes + kTagBytes) return false;
  plain_.resize(sealed.size() - nonce_bytes - kTagBytes);
  const auto number = nonce_of(received_++);
  const auto opens = [&] {
    return new_key_ ? aead_.open(*receive_key_, sealed.first(nonce_bytes), number, sealed.subspan(nonce_bytes),
                                 plain_.data())
                    : aead_.open(*receive_key_, number, {}, sealed, plain_.data());
  };
  if (receive_key_) return opens();
  return std::ranges::any_of(secrets_.keys, [&](const Bytes& key) {
    receive_key_ = key_of_direction(key, peer_salt_, salt_);
    return receive_key_ && opens();
  });
}

wire::Decoded<Framing::Taken> Framing::read(ByteView arrived) {
  if (stage_ == Stage::preamble) return read_preamble(arrived);
  if (stage_ == Stage::new_key) return read_new_key(arrived);
  if (arrived.size() < kLengthBytes) return Taken{};
  const std::size_t length = base::load_big<std::uint32_t>(arrived.data());
  if (length > kFrameBytesMax - kLengthBytes) return Failure(wire::DecodeError::too_large);
  if (arrived.size() < kLengthBytes + length) return Taken{};
  const ByteView body = arrived.subspan(kLengthBytes, length);
  if (peer_seals_ && !open(body)) return Failure(wire::DecodeError::not_opened);
  auto message = wire::decode_file_message(peer_seals_ ? ByteView(plain_) : body);
  if (message) return Taken{kLengthBytes + length, *std::move(message)};
  if (message.error() == wire::DecodeError::unexpected) return Taken{kLengthBytes + length};
  return Failure(message.error());
}

}  // namespace hearsay::transfer
