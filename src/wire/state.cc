#include "wire/state.h"

#include <algorithm>

#include "base/hash.h"
#include "hearsay/config.h"
#include "hearsay/state.h"
#include "wire/checked_reader.h"
#include "wire/extension.h"
#include "wire/memberlist.h"

namespace hearsay::wire {

namespace {

constexpr std::uint8_t kMore = 1;
constexpr std::uint8_t kFresh = 2;
constexpr std::uint8_t kDeleted = 1;
constexpr std::uint8_t kLivesForAWhile = 2;
// Larger vectors grow as entries arrive, because an entry takes more bytes in memory than in a message.
constexpr std::size_t kReservedMax = 256;

void epoch(ByteWriter& out, const Epoch& epoch) {
  out.u32(epoch.generation);
  out.u32(epoch.life);
}

Epoch read_epoch(CheckedReader& in) {
  Epoch epoch;
  epoch.generation = in.u32();
  epoch.life = in.u32();
  in.require(epoch.generation > 0, DecodeError::malformed);
  return epoch;
}

void encode_delta(ByteWriter& out, const StateDelta& delta) {
  write_name(out, delta.owner);
  epoch(out, delta.epoch);
  out.u64(delta.from);
  out.u64(delta.to);
  out.u64(delta.floor);
  out.u32(static_cast<std::uint32_t>(delta.entries.size()));
  for (const StateEntry& entry : delta.entries) {
    out.u64(entry.version);
    out.u8(static_cast<std::uint8_t>((entry.deleted ? kDeleted : 0) | (entry.ttl_ms > 0 ? kLivesForAWhile : 0)));
    write_name(out, entry.key);
    if (entry.ttl_ms > 0) out.u32(entry.ttl_ms);
    if (entry.deleted) continue;
    out.u32(static_cast<std::uint32_t>(entry.value.size()));
    out.raw(entry.value);
  }
}

StateEntry decode_entry(CheckedReader& in) {
  StateEntry entry;
  entry.version = in.u64();
  const std::uint8_t flags = in.u8();
  entry.deleted = (flags & kDeleted) != 0;
  entry.key = as_text(in.raw(in.u8()));
  if ((flags & kLivesForAWhile) != 0) {
    entry.ttl_ms = in.u32();
    in.require(entry.ttl_ms > 0 && !entry.deleted, DecodeError::malformed);
  }
  if (!entry.deleted) {
    const std::uint32_t bytes = in.u32();
    in.require(bytes <= kStateValueBytesMax, DecodeError::malformed);
    entry.value = as_text(in.raw(bytes));
  }
  in.require(flags <= (kDeleted | kLivesForAWhile) && is_state_key(entry.key), DecodeError::malformed);
  return entry;
}

StateDelta decode_delta(CheckedReader& in) {
  StateDelta delta;
  delta.owner = in.name();
  delta.epoch = read_epoch(in);
  delta.from = in.u64();
  delta.to = in.u64();
  delta.floor = in.u64();
  in.require(delta.from <= delta.to && delta.floor <= delta.to && delta.to > 0, DecodeError::malformed);
  const std::size_t count = in.count(in.u32(), 11);
  delta.entries.reserve(std::min(count, kReservedMax));
  std::uint64_t before = delta.from;
  for (std::size_t i = 0; i < count && in.good(); ++i) {
    delta.entries.push_back(decode_entry(in));
    const std::uint64_t version = delta.entries.back().version;
    in.require(version > before && version <= delta.to, DecodeError::malformed);
    before = version;
  }
  return delta;
}

}  // namespace

std::size_t encoded_bytes(const StateDelta& delta) {
  std::size_t bytes = kStateDeltaBytes + delta.owner.size();
  for (const StateEntry& entry : delta.entries) bytes += encoded_bytes(entry);
  return bytes;
}

void encode(ByteWriter& out, const StateHash& message) {
  begin_hearsay(out, HearsayType::state_hash);
  write_name(out, message.sender);
  out.u64(message.hash);
  out.u8(static_cast<std::uint8_t>(message.buckets.size()));
  for (const std::uint64_t hash : message.buckets) out.u64(hash);
}

Decoded<StateHash> decode_state_hash(ByteView body) {
  CheckedReader in(body);
  StateHash message;
  message.sender = in.name();
  message.hash = in.u64();
  const std::size_t count = in.count(in.u8(), 8);
  in.require(count == 0 || count == kStateBuckets, DecodeError::malformed);
  message.buckets.reserve(count);
  for (std::size_t i = 0; i < count; ++i) message.buckets.push_back(in.u64());
  return in.result(std::move(message));
}

void encode(ByteWriter& out, const StateDigests& message) {
  begin_hearsay(out, HearsayType::state_digests);
  write_name(out, message.sender);
  out.u64(message.first);
  out.u64(message.last);
  out.u8(message.ask ? 1 : 0);
  out.u32(static_cast<std::uint32_t>(message.digests.size()));
  for (const StateDigest& digest : message.digests) {
    out.u64(digest.owner);
    epoch(out, digest.epoch);
    out.u64(digest.version);
    out.u64(digest.floor);
  }
}

Decoded<StateDigests> decode_state_digests(ByteView body) {
  CheckedReader in(body);
  StateDigests message;
  message.sender = in.name();
  message.first = in.u64();
  message.last = in.u64();
  const std::uint8_t ask = in.u8();
  in.require(ask <= 1 && message.first <= message.last, DecodeError::malformed);
  message.ask = ask == 1;
  const std::size_t count = in.count(in.u32(), kStateDigestBytes);
  message.digests.reserve(count);
  for (std::size_t i = 0; i < count && in.good(); ++i) {
    StateDigest digest;
    digest.owner = in.u64();
    // Generation 0: the sender knows nothing of it.
    digest.epoch.generation = in.u32();
    digest.epoch.life = in.u32();
    digest.version = in.u64();
    digest.floor = in.u64();
    const std::uint64_t least = message.digests.empty() ? message.first : message.digests.back().owner + 1;
    in.require(digest.owner >= least && digest.owner <= message.last && digest.floor <= digest.version,
               DecodeError::malformed);
    in.require(message.digests.empty() || message.digests.back().owner != UINT64_MAX, DecodeError::malformed);
    message.digests.push_back(digest);
  }
  return in.result(std::move(message));
}

void encode(ByteWriter& out, const StateDeltas& message) {
  begin_hearsay(out, HearsayType::state_deltas);
  out.u8(static_cast<std::uint8_t>((message.more ? kMore : 0) | (message.fresh ? kFresh : 0)));
  out.u16(static_cast<std::uint16_t>(message.deltas.size()));
  for (const StateDelta& delta : message.deltas) encode_delta(out, delta);
  if (message.owners_left == 0) return;
  out.u32(message.owners_left);
  out.u64(message.bytes_left);
}

Decoded<StateDeltas> decode_state_deltas(ByteView body) {
  CheckedReader in(body);
  StateDeltas message;
  const std::uint8_t flags = in.u8();
  in.require(flags <= (kMore | kFresh), DecodeError::malformed);
  message.more = (flags & kMore) != 0;
  message.fresh = (flags & kFresh) != 0;
  const std::size_t count = in.count(in.u16(), kStateDeltaBytes);
  message.deltas.reserve(std::min(count, kReservedMax));
  for (std::size_t i = 0; i < count && in.good(); ++i) message.deltas.push_back(decode_delta(in));
  if (message.more && in.left() >= 12) {  // older versions do not send this
    message.owners_left = in.u32();
    message.bytes_left = in.u64();
  }
  return in.result(std::move(message));
}

std::size_t asked_bit(std::string_view member, std::uint32_t number, std::size_t bits) {
  base::Hasher hash;
  hash.add(member);
  hash.add(number);
  return hash.value() % bits;
}

bool is_asked(const StateQuestion& question, std::string_view member) {
  if (question.asked.empty()) return true;
  const std::size_t bit = asked_bit(member, question.number, question.asked.size() * 8);
  return (question.asked[bit / 8] >> (bit % 8) & 1) != 0;
}

void encode(ByteWriter& out, const StateQuestion& message) {
  begin_hearsay(out, HearsayType::state_question);
  write_name(out, message.owner);
  epoch(out, message.epoch);
  out.u64(message.version);
  out.u32(message.number);
  out.u32(message.for_ms);
  out.u16(static_cast<std::uint16_t>(message.asked.size()));
  out.raw(message.asked);
}

Decoded<StateQuestion> decode_state_question(ByteView body) {
  CheckedReader in(body);
  StateQuestion message;
  message.owner = in.name();
  message.epoch = read_epoch(in);
  message.version = in.u64();
  message.number = in.u32();
  message.for_ms = in.u32();
  const std::size_t bytes = in.u16();
  in.require(message.version > 0 && bytes <= kAskedBytesMax, DecodeError::malformed);
  message.asked = in.raw(bytes);
  return in.result(message);
}

void encode(ByteWriter& out, const StateHeld& message) {
  begin_hearsay(out, HearsayType::state_held);
  write_name(out, message.sender);
  epoch(out, message.epoch);
  out.u64(message.version);
}

Decoded<StateHeld> decode_state_held(ByteView body) {
  CheckedReader in(body);
  StateHeld message;
  message.sender = in.name();
  message.epoch = read_epoch(in);
  message.version = in.u64();
  return in.result(message);
}

void encode(ByteWriter& out, const StateRefused& message) {
  begin_hearsay(out, HearsayType::state_refused);
  write_name(out, message.sender);
  out.u32(message.told);
  out.u32(message.known);
}

Decoded<StateRefused> decode_state_refused(ByteView body) {
  CheckedReader in(body);
  StateRefused message;
  message.sender = in.name();
  message.told = in.u32();
  message.known = in.u32();
  return in.result(message);
}

void encode(ByteWriter& out, const OnStream& message) { encode_stream(out, User{message.payload}); }

}  // namespace hearsay::wire
