#include "wire/pair_frame.h"

#include <algorithm>
#include <array>

namespace hearsay::wire {
namespace {

// The head, and in a session also the binding. Release 0.4 knows no bindings.
class AssociatedData {
 public:
  AssociatedData(ByteView head, Binding binding) : size_(head.size()) {
    std::ranges::copy(head, bytes_.begin());
    if (static_cast<Type>(head[0]) == Type::pair_sealed) return;
    base::store_big(static_cast<std::uint64_t>(binding), sizeof binding, bytes_.data() + size_);
    size_ += sizeof binding;
  }
  ByteView view() const { return {bytes_.data(), size_}; }

 private:
  std::array<std::uint8_t, kPairSealBytesMax> bytes_{};
  std::size_t size_;
};

void write_pair_head(ByteWriter& out, const PairHead& head) {
  out.u8(static_cast<std::uint8_t>(head.type));
  out.u32(head.sender_hint);
  out.u32(head.digest);
  if (head.type != Type::pair_sealed) out.u32(head.number);
  if (head.type == Type::session_frame) out.u32(head.session);
  if (head.type != Type::session_start) return;
  out.raw(head.encapsulated);
  out.u16(head.receivers_link_key);
  out.u16(head.senders_link_key);
}

PairHead read_pair_head(CheckedReader& in) {
  PairHead head;
  head.type = static_cast<Type>(in.u8());
  head.sender_hint = in.u32();
  head.digest = in.u32();
  if (head.type != Type::pair_sealed) head.number = in.u32();
  if (head.type == Type::session_frame) head.session = in.u32();
  if (head.type != Type::session_start) return head;
  head.encapsulated = read_identity_key(in);
  head.session = session_id(head.encapsulated);
  head.receivers_link_key = in.u16();
  head.senders_link_key = in.u16();
  return head;
}

}  // namespace

Binding binding_to(ByteView request_frame) {
  return Binding{base::load_big<std::uint64_t>(request_frame.last(sizeof(Binding)).data())};
}

bool is_pair_frame(ByteView bytes) {
  const auto type = static_cast<Type>(bytes[0]);
  return type == Type::pair_sealed || type == Type::session_start || type == Type::session_frame;
}

Decoded<PairFrame> decode_pair_frame(ByteView bytes) {
  if (bytes.empty() || !is_pair_frame(bytes)) return Failure(DecodeError::not_opened);
  CheckedReader in(bytes);
  const PairHead head = read_pair_head(in);
  if (!in.good() || in.left() <= kNonceBytes + kTagBytes) return Failure(DecodeError::not_opened);
  const ByteView rest = bytes.last(in.left());
  return PairFrame{head, bytes.first(bytes.size() - rest.size()), rest.first(kNonceBytes),
                   rest.subspan(kNonceBytes)};
}

bool open_pair_frame(Aead& aead, ByteView key, const PairFrame& frame, Binding binding, Bytes& plain) {
  plain.resize(frame.sealed.size() - kTagBytes);
  return aead.open(key, frame.nonce, AssociatedData(frame.head_bytes, binding).view(), frame.sealed, plain.data());
}

bool seal_pair_frame(Aead& aead, NonceSource& nonces, ByteView key, const PairHead& head, Binding binding,
                     ByteView plain, Bytes& out) {
  const std::size_t head_begin = out.size();
  ByteWriter writer(out);
  write_pair_head(writer, head);
  const AssociatedData associated(ByteView(out).subspan(head_begin), binding);
  const std::size_t nonce_begin = out.size();
  out.resize(nonce_begin + kNonceBytes + plain.size() + kTagBytes);
  // The frame's number would do as a nonce, but a machine that is resumed from a snapshot repeats its numbers.
  const std::span nonce(out.data() + nonce_begin, kNonceBytes);
  nonces.fill(nonce);
  return aead.seal(key, nonce, associated.view(), plain, nonce.data() + kNonceBytes);
}

void encode(ByteWriter& out, const SessionRefusal& refusal) {
  out.u8(static_cast<std::uint8_t>(Type::session_refusal));
  out.u32(refusal.session);
  out.u32(refusal.next_number);
  out.raw(refusal.proven_link_key);
}

Decoded<SessionRefusal> decode_session_refusal(ByteView bytes) {
  CheckedReader in(bytes);
  in.require(static_cast<Type>(in.u8()) == Type::session_refusal, DecodeError::unexpected);
  SessionRefusal refusal;
  refusal.session = in.u32();
  refusal.next_number = in.u32();
  refusal.proven_link_key = in.raw(kProvenLinkKeyBytes);
  return in.result(refusal);
}

}  // namespace hearsay::wire
