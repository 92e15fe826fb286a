#include <boost/endian/conversion.hpp>

#include "wire/envelope.h"
#include "wire/sealing.h"

namespace hearsay::wire {

namespace {

constexpr std::size_t kFrameHeadBytes = 5;  // type, length: the beginning of the associated data

Bytes associated_data(const Envelope& envelope, ByteView frame_head) {
  Bytes associated = to_bytes(frame_head);
  ByteWriter(associated).raw(envelope.label);
  return associated;
}

}  // namespace

Decoded<ByteView> StreamOpener::feed(const Envelope& envelope, ByteView arrived) {
  if (error_) return Failure(*error_);
  if (done_) return ByteView();
  // A frame of the largest size still has a label and a frame head.
  const std::size_t bytes_max = envelope.stream_bytes_max + 2 + envelope.label.size() + kFrameHeadBytes;
  auto result = [&]() -> Decoded<ByteView> {
    if (arrived.size() > bytes_max - raw_.size()) return Failure(DecodeError::too_large);
    raw_.insert(raw_.end(), arrived.begin(), arrived.end());
    return advance(envelope);
  }();
  if (!result) {
    error_ = result.error();
    raw_ = Bytes();
    plain_ = Bytes();
    inflated_ = Bytes();
  }
  return result;
}

Decoded<ByteView> StreamOpener::advance(const Envelope& envelope) {
  if (raw_.empty()) return ByteView();
  if (!label_seen_) {
    if (from_dialer_) {
      const auto label = check_label(envelope, raw_);
      if (!label) return Failure(label.error());
      if (!label->whole) return ByteView();
      label_bytes_ = label->bytes;
    } else if (raw_[0] == static_cast<std::uint8_t>(Type::label)) {
      return Failure(DecodeError::wrong_label);
    }
    label_seen_ = true;
  }
  const ByteView inner = ByteView(raw_).subspan(label_bytes_);
  if (inner.empty()) return ByteView();

  if (inner[0] != static_cast<std::uint8_t>(Type::encrypted)) {
    if (envelope.pairs_only || (!envelope.keyring.empty() && envelope.verify_incoming))
      return Failure(DecodeError::plaintext);
    return whole_message(envelope, inner, envelope.stream_bytes_max);
  }
  if (envelope.keyring.empty() && envelope.pairs == nullptr) return Failure(DecodeError::not_opened);
  base::ByteReader in(inner.subspan(1));
  const auto length = in.u32();
  if (!length) return ByteView();
  if (*length > envelope.stream_bytes_max) return Failure(DecodeError::too_large);
  if (*length < kSealedBytesMin) return Failure(DecodeError::malformed);
  const auto frame = in.raw(*length);
  if (!frame) return ByteView();
  if (const auto opened = open(envelope, inner.first(kFrameHeadBytes), *frame); !opened)
    return Failure(opened.error());
  sealed_ = !clear_;
  raw_ = Bytes();
  auto message = whole_message(envelope, plain_, envelope.stream_bytes_max);
  if (message && message->empty()) return Failure(DecodeError::truncated);
  return message;
}

Decoded<void> StreamOpener::open(const Envelope& envelope, ByteView head, ByteView frame) {
  const auto type = static_cast<Type>(frame[0]);
  if (type == Type::clear && static_cast<Type>(frame[1]) == Type::user) {
    clear_ = true;
    plain_ = to_bytes(frame.subspan(1));
    return {};
  }
  if (is_pair_frame(frame) && envelope.pairs != nullptr)
    return envelope.pairs->open(frame, binding_, plain_).map([this](const Sealer& sealer) { sealer_ = sealer; });
  if (envelope.pairs_only) return Failure(DecodeError::not_opened);
  return open_sealed(envelope, frame, associated_data(envelope, head), plain_).map([this](std::size_t key) {
    key_ = key;
  });
}

Decoded<ByteView> StreamOpener::whole_message(const Envelope& envelope, ByteView message, std::size_t bytes_max) {
  const auto size = scan_.advance(message, static_cast<std::uint32_t>(bytes_max));
  if (!size) return Failure(size.error());
  if (*size == 0) return ByteView();
  message = message.first(*size);
  if (message[0] == static_cast<std::uint8_t>(Type::compressed)) {
    if (!inflated_.empty()) return Failure(DecodeError::unexpected);  // compressed twice
    const auto result = inflate_message(envelope, message.subspan(1), envelope.inflated_bytes_max, inflated_);
    if (!result) return Failure(result.error());
    raw_ = Bytes();
    plain_ = Bytes();
    scan_ = {};
    const auto inner = whole_message(envelope, inflated_, envelope.inflated_bytes_max);
    if (inner && inner->empty()) return Failure(DecodeError::truncated);
    return inner;
  }
  done_ = true;
  return message;
}

bool seal_stream(const Envelope& envelope, ByteView message, bool to_acceptor, SealScratch& scratch, Bytes& out,
                 const Seal& seal) {
  if (envelope.pairs_only && seal.kind == Seal::Kind::keyring) return false;
  const bool is_clear = seal.kind == Seal::Kind::clear;
  ByteView payload = message;
  if (envelope.compression && !is_clear &&
      (message.empty() || message[0] != static_cast<std::uint8_t>(Type::compressed))) {
    payload = compress_message(message, scratch);
    if (payload.size() >= message.size()) payload = message;  // LZW makes compressed data a third larger
  }
  const std::size_t before = out.size();
  if (to_acceptor) write_label(envelope, out);
  ByteWriter writer(out);
  if (seal.is_for_pair()) {
    writer.u8(static_cast<std::uint8_t>(Type::encrypted));
    writer.u32(0);  // the length, which depends on the frame's head
    const std::size_t frame_begin = out.size();
    if (!envelope.pairs->seal(seal, payload, out)) return false;
    boost::endian::store_big_u32(out.data() + frame_begin - 4,
                                 static_cast<std::uint32_t>(out.size() - frame_begin));
    return true;
  }
  if (is_clear) {
    writer.u8(static_cast<std::uint8_t>(Type::encrypted));
    writer.u32(static_cast<std::uint32_t>(1 + payload.size()));
    writer.u8(static_cast<std::uint8_t>(Type::clear));
    writer.raw(payload);
    return true;
  }
  if (!envelope.seals()) {
    writer.raw(payload);
    return true;
  }
  const std::size_t head = out.size();
  writer.u8(static_cast<std::uint8_t>(Type::encrypted));
  writer.u32(static_cast<std::uint32_t>(kSealBytes + payload.size()));
  const Bytes associated = associated_data(envelope, ByteView(out).subspan(head, kFrameHeadBytes));
  const std::size_t begin = out.size();
  begin_seal(envelope, out);
  writer.raw(payload);
  if (finish_seal(envelope, begin, associated, out)) return true;
  out.resize(before);
  return false;
}

}  // namespace hearsay::wire
