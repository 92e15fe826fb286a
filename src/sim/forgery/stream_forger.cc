#include "sim/forgery/stream_forger.h"

#include <algorithm>

#include "wire/envelope.h"
#include "wire/sealing.h"

namespace hearsay::sim {
namespace {

constexpr std::size_t kSealsKept = 32;
// The type and the length of an encrypted message.
constexpr std::size_t kStreamHeadBytes = 5;
constexpr std::uint32_t kForgedBytesMax = 1u << 24;

Bytes without_compression(ByteView message) {
  if (static_cast<wire::Type>(message[0]) != wire::Type::compressed) return to_bytes(message);
  Bytes plain;
  return wire::inflate_message({}, message.subspan(1), kForgedBytesMax, plain) ? plain : Bytes();
}

}  // namespace

bool StreamForger::seal(ByteView key, ByteView nonce, ByteView aad, ByteView plain, std::uint8_t* out) {
  if (latest_.size() == kSealsKept) latest_.pop_front();
  latest_.push_back({to_bytes(key), to_bytes(nonce), to_bytes(aad), to_bytes(plain)});
  return cipher_.seal(key, nonce, aad, plain, out);
}

void StreamForger::rewrite(Bytes& written, const Lie& lie) {
  if (written.size() <= kStreamHeadBytes || static_cast<wire::Type>(written[0]) != wire::Type::encrypted) return;
  const auto frame = wire::decode_pair_frame(ByteView(written).subspan(kStreamHeadBytes));
  if (!frame) return;
  const auto sealed = std::ranges::find(latest_, to_bytes(frame->nonce), &Sealed::nonce);
  if (sealed == latest_.end()) return;
  const Bytes plain = without_compression(sealed->plain);
  const auto message = wire::decode_stream_message(plain, kForgedBytesMax, kForgedBytesMax);
  const std::optional<Bytes> forged = message && message->has_value() ? lie(**message) : std::nullopt;
  if (!forged) return;

  Bytes ciphertext(forged->size() + kTagBytes);
  cipher_.seal(sealed->key, sealed->nonce, sealed->aad, *forged, ciphertext.data());
  Bytes rewritten;
  base::ByteWriter out(rewritten);
  out.u8(written[0]);
  out.u32(static_cast<std::uint32_t>(frame->head_bytes.size() + kNonceBytes + ciphertext.size()));
  out.raw(frame->head_bytes);
  out.raw(frame->nonce);
  out.raw(ciphertext);
  written = std::move(rewritten);
}

}  // namespace hearsay::sim
