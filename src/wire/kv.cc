#include "wire/kv.h"

#include <algorithm>

#include "base/hex.h"
#include "wire/checked_reader.h"
#include "wire/identity.h"

namespace hearsay::wire {

namespace {

constexpr std::uint8_t kHurry = 1;
constexpr std::uint8_t kTellYours = 2;
constexpr std::uint8_t kHasJustCome = 4;
constexpr std::uint8_t kIsDeleted = 1, kIsTogether = 2, kEnds = 4, kIsPartial = 8;
constexpr std::uint8_t kViewHasAllProofs = 8;
constexpr std::uint8_t kTellsKnown = 1;
constexpr std::uint8_t kKnownIsExact = 2;
constexpr std::uint8_t kIsCatchingUp = 4;
constexpr std::uint8_t kIsEnding = 8;
constexpr std::uint8_t kOverflows = 16;
constexpr std::uint8_t kLacksSeed = 32;
constexpr std::uint8_t kAnswersWithProofs = 64;
constexpr std::uint8_t kHasAllProofs = 1, kIsFull = 2;
constexpr std::uint8_t kHandsOver = 2;
constexpr std::uint8_t kAsksWithProofs = 4;
constexpr std::size_t kRecordBytesMin = 1 + 2 + 1 + 1 + 1 + 4 + 8;
constexpr std::size_t kKnownKvBytesMin = 1 + 1 + 4 + 8 + 4;

void write(ByteWriter& out, const KvRecord& record) {
  out.u8(static_cast<std::uint8_t>((record.deleted ? kIsDeleted : 0) | (record.together ? kIsTogether : 0) |
                                   (record.ends_ms != 0 ? kEnds : 0) | (record.is_partial ? kIsPartial : 0)));
  out.u16(static_cast<std::uint16_t>(record.key.size()));
  out.raw(record.key);
  write_name(out, record.writer);
  out.u32(record.life);
  out.u64(record.time);
  if (record.ends_ms != 0) out.u64(record.ends_ms);
  if (record.deleted) return;
  out.u32(static_cast<std::uint32_t>(record.value.size()));
  out.raw(record.value);
}

bool is_key(std::string_view key) {
  const std::size_t end = std::min(key.find(kKvSiblingMark), key.size());
  const std::string_view sibling = key.substr(end);
  return !fault_of_kv_key(key.substr(0, end)) &&
         (sibling.empty() || (sibling.size() == kKvSiblingBytes &&
                              sibling.find_first_not_of(base::kHexDigits, 1) == std::string_view::npos));
}

KvRecord read_record(CheckedReader& in) {
  KvRecord record;
  const std::uint8_t flags = in.u8();
  record.deleted = (flags & kIsDeleted) != 0;
  record.together = (flags & kIsTogether) != 0;
  record.is_partial = (flags & kIsPartial) != 0;
  record.key = as_text(in.raw(in.u16()));
  record.writer = in.name();
  record.life = in.u32();
  record.time = in.u64();
  if ((flags & kEnds) != 0) record.ends_ms = in.u64();
  if (!record.deleted) {
    const std::uint32_t bytes = in.u32();
    in.require(bytes <= kKvValueBytesMax, DecodeError::malformed);
    record.value = as_text(in.raw(bytes));
  }
  in.require(record.time != 0 && in.good() && is_key(record.key), DecodeError::malformed);
  return record;
}

void write(ByteWriter& out, const std::vector<KvRecord>& records) {
  out.u32(static_cast<std::uint32_t>(records.size()));
  for (const KvRecord& record : records) write(out, record);
}

std::vector<KvRecord> read_records(CheckedReader& in, std::size_t count) {
  std::vector<KvRecord> records;
  count = in.count(count, kRecordBytesMin);
  for (std::size_t i = 0; i < count && in.good(); ++i) records.push_back(read_record(in));
  return records;
}

void write(ByteWriter& out, const std::vector<std::uint64_t>& ids) {
  out.u32(static_cast<std::uint32_t>(ids.size()));
  for (const std::uint64_t id : ids) out.u64(id);
}

std::vector<std::uint64_t> read_ids(CheckedReader& in) {
  std::vector<std::uint64_t> ids(in.count(in.u32(), 8));
  for (std::uint64_t& id : ids) id = in.u64();
  return ids;
}

void write(ByteWriter& out, const KnownKv& known) {
  write_name(out, known.writer);
  out.u32(known.life);
  out.u64(known.until);
  out.u32(static_cast<std::uint32_t>(known.later.size()));
  for (const KnownKv::Later& later : known.later) {
    out.u64(later.time);
    out.u64(later.before);
  }
}

void write(ByteWriter& out, const KvWriterGroups& groups) {
  for (std::size_t first = 0; first < groups.size(); first += 8) {
    unsigned bits = 0;
    for (unsigned bit = 0; bit < 8; ++bit) bits |= groups[first + bit] ? 1u << bit : 0u;
    out.u8(static_cast<std::uint8_t>(bits));
  }
}

KvWriterGroups read_groups(CheckedReader& in) {
  KvWriterGroups groups;
  for (std::size_t first = 0; first < groups.size(); first += 8) {
    const unsigned bits = in.u8();
    for (unsigned bit = 0; bit < 8; ++bit) groups[first + bit] = (bits >> bit & 1u) != 0;
  }
  return groups;
}

KnownKv read_known(CheckedReader& in) {
  KnownKv known;
  known.writer = in.name();
  known.life = in.u32();
  known.until = in.u64();
  known.later.resize(in.count(in.u32(), 16));
  std::uint64_t last = known.until;
  for (KnownKv::Later& later : known.later) {
    later.time = in.u64();
    later.before = in.u64();
    in.require(later.time > last && later.before < later.time, DecodeError::malformed);
    last = later.time;
  }
  return known;
}

void write(ByteWriter& out, const std::vector<KnownKv>& rows) {
  out.u32(static_cast<std::uint32_t>(rows.size()));
  for (const KnownKv& known : rows) write(out, known);
}

std::vector<KnownKv> read_known_rows(CheckedReader& in) {
  std::vector<KnownKv> rows(in.count(in.u32(), kKnownKvBytesMin));
  for (KnownKv& known : rows) {
    if (in.good()) known = read_known(in);
  }
  return rows;
}

void write_proofs(ByteWriter& out, const std::vector<KvRecord>& records) {
  for (const KvRecord& record : records) {
    out.u16(static_cast<std::uint16_t>(record.proof.size()));
    out.raw(record.proof);
  }
}

void read_proofs(CheckedReader& in, std::vector<KvRecord>& records) {
  for (KvRecord& record : records) record.proof = as_text(in.raw(in.u16()));
}

void write(ByteWriter& out, const KvDeletionPlace& place) {
  out.u64(place.ends_ms);
  out.u16(static_cast<std::uint16_t>(place.key.size()));
  out.raw(place.key);
}

KvDeletionPlace read_deletion_place(CheckedReader& in) { return {in.u64(), as_text(in.raw(in.u16()))}; }

}  // namespace

std::size_t encoded_bytes(const KvRecord& record) {
  return kRecordBytesMin - 2 + record.key.size() + record.writer.size() + (record.ends_ms != 0 ? 8 : 0) +
         (record.deleted ? 0 : 4 + record.value.size());
}

void encode(ByteWriter& out, const KvView& message) {
  begin_hearsay(out, HearsayType::kv_view);
  write_name(out, message.sender);
  out.u64(message.hash);
  out.u64(message.known);
  out.u8((message.hurry ? kHurry : 0) | (message.asks ? kTellYours : 0) | (message.behind ? kHasJustCome : 0) |
         (message.has_all_proofs ? kViewHasAllProofs : 0));
  out.u64(message.clock_ms);
  out.u32(message.entries);
  if (!message.settings) return;
  out.u64(message.settings->signers);
  out.u64(message.settings->siblings);
}

void encode(ByteWriter& out, const KvNews& message) {
  begin_hearsay(out, HearsayType::kv_news);
  out.u64(message.before);
  write(out, message.records);
  out.raw(message.signature);
}

void encode(ByteWriter& out, const KvAsk& message) {
  begin_hearsay(out, HearsayType::kv_ask);
  write_name(out, message.sender);
  out.u8(static_cast<std::uint8_t>((message.known ? kTellsKnown : 0) | (message.hands_over ? kHandsOver : 0) |
                                   (message.with_proofs ? kAsksWithProofs : 0)));
  out.u16(static_cast<std::uint16_t>(message.ranges.size()));
  for (const KvAsk::Range& range : message.ranges) {
    out.u64(range.first);
    out.u8(range.level);
  }
  out.u16(static_cast<std::uint16_t>(message.lists.size()));
  for (const KvAsk::List& list : message.lists) {
    out.u64(list.first);
    out.u64(list.last);
    write(out, list.ids);
  }
  write(out, message.records);
  out.u16(message.symbols_from);
  out.u16(message.symbols_to);
  write(out, message.wanted);
  if (message.with_proofs) {
    write_proofs(out, message.records);
    write(out, message.deletions_beyond);
    write(out, message.deletions_from);
  }
  for (const std::uint64_t hash : message.writer_hashes) out.u64(hash);
}

void encode(ByteWriter& out, const KvAnswer& message) {
  begin_hearsay(out, HearsayType::kv_answer);
  out.u8(static_cast<std::uint8_t>(
      (message.tells_known ? kTellsKnown : 0) | (message.known_is_exact ? kKnownIsExact : 0) |
      (message.is_catching_up ? kIsCatchingUp : 0) | (message.is_ending ? kIsEnding : 0) |
      (message.overflows ? kOverflows : 0) | (message.lacks_seed ? kLacksSeed : 0) |
      (message.with_proofs ? kAnswersWithProofs : 0)));
  if (message.tells_known) write(out, message.known);
  out.u16(static_cast<std::uint16_t>(message.ranges.size()));
  for (const auto& hashes : message.ranges) {
    for (const std::uint64_t hash : hashes) out.u64(hash);
  }
  out.u16(static_cast<std::uint16_t>(message.lists.size()));
  for (const KvAnswer::List& list : message.lists) {
    out.u64(list.until);
    write(out, list.lacking);
  }
  write(out, message.records);
  out.u64(message.hash);
  out.u16(static_cast<std::uint16_t>(message.symbols.size()));
  for (const KvSymbol& symbol : message.symbols) {
    out.u64(symbol.sum);
    out.u32(symbol.check);
    out.u32(symbol.count);
  }
  out.u32(message.done);
  if (message.with_proofs) {
    write_proofs(out, message.records);
    out.u8((message.has_all_proofs ? kHasAllProofs : 0) | (message.is_full ? kIsFull : 0));
    write(out, message.next_deletion);
  }
  if (!message.tells_known) return;
  out.u64(message.horizon);
  write(out, message.same_writers);
  for (const KnownKv& known : message.known) out.u64(known.last_held);
}

Decoded<KvView> decode_kv_view(ByteView body) {
  CheckedReader in(body);
  KvView message;
  message.sender = in.name();
  message.hash = in.u64();
  message.known = in.u64();
  const std::uint8_t flags = in.u8();
  message.hurry = (flags & kHurry) != 0;
  message.asks = (flags & kTellYours) != 0;
  message.behind = (flags & kHasJustCome) != 0;
  message.has_all_proofs = (flags & kViewHasAllProofs) != 0;
  message.clock_ms = in.u64();
  message.entries = in.u32();
  if (in.left() >= 2 * sizeof(std::uint64_t)) message.settings = KvView::Settings{in.u64(), in.u64()};
  return in.result(message);
}

Decoded<KvNews> decode_kv_news(ByteView body) {
  CheckedReader in(body);
  KvNews message;
  message.before = in.u64();
  message.records = read_records(in, in.u32());
  in.require(!message.records.empty() && message.records.size() <= kKvChangesMax, DecodeError::malformed);
  for (const KvRecord& record : message.records) {
    const KvRecord& first = message.records.front();
    in.require(record.time == first.time && record.writer == first.writer && record.life == first.life &&
                   record.time > message.before,
               DecodeError::malformed);
  }
  if (in.left() == sizeof(Signature) + kProofBytes) message.signature = in.raw(sizeof(Signature));
  return in.result(std::move(message));
}

Decoded<KvAsk> decode_kv_ask(ByteView body) {
  CheckedReader in(body);
  KvAsk message;
  message.sender = in.name();
  const std::uint8_t flags = in.u8();
  message.known = (flags & kTellsKnown) != 0;
  message.hands_over = (flags & kHandsOver) != 0;
  message.ranges.resize(in.count(in.u16(), 9));
  for (KvAsk::Range& range : message.ranges) {
    range.first = in.u64();
    range.level = in.u8();
    in.require(range.level <= kKvLevelMax, DecodeError::malformed);
  }
  message.lists.resize(in.count(in.u16(), 20));
  std::size_t ids = 0;
  for (KvAsk::List& list : message.lists) {
    list.first = in.u64();
    list.last = in.u64();
    list.ids = read_ids(in);
    ids += list.ids.size();
    in.require(list.first <= list.last, DecodeError::malformed);
  }
  in.require(message.ranges.size() + message.lists.size() <= kKvRangesMax && ids <= kKvIdsMax,
             DecodeError::malformed);
  message.records = read_records(in, in.u32());
  message.symbols_from = in.u16();
  message.symbols_to = in.u16();
  message.wanted = read_ids(in);
  message.with_proofs = (flags & kAsksWithProofs) != 0;
  if (message.with_proofs) {
    read_proofs(in, message.records);
    message.deletions_beyond = read_known_rows(in);
    message.deletions_from = read_deletion_place(in);
  }
  if (in.left() >= kKvWriterGroups * sizeof(std::uint64_t)) message.writer_hashes.resize(kKvWriterGroups);
  for (std::uint64_t& hash : message.writer_hashes) hash = in.u64();
  in.require(message.symbols_from <= message.symbols_to && message.symbols_to <= kKvSymbolsMax,
             DecodeError::malformed);
  in.require(message.wanted.size() <= kKvIdsMax, DecodeError::malformed);
  return in.result(std::move(message));
}

Decoded<KvAnswer> decode_kv_answer(ByteView body) {
  CheckedReader in(body);
  KvAnswer message;
  const std::uint8_t flags = in.u8();
  message.tells_known = (flags & kTellsKnown) != 0;
  message.is_ending = (flags & kIsEnding) != 0;
  message.overflows = (flags & kOverflows) != 0;
  message.lacks_seed = (flags & kLacksSeed) != 0;
  message.known_is_exact = (flags & kKnownIsExact) != 0;
  message.is_catching_up = (flags & kIsCatchingUp) != 0;
  if (message.tells_known) message.known = read_known_rows(in);
  message.ranges.resize(in.count(in.u16(), kKvChildren * 8));
  for (auto& hashes : message.ranges) {
    for (std::uint64_t& hash : hashes) hash = in.u64();
  }
  message.lists.resize(in.count(in.u16(), 12));
  for (KvAnswer::List& list : message.lists) {
    list.until = in.u64();
    list.lacking = read_ids(in);
  }
  message.records = read_records(in, in.u32());
  message.hash = in.u64();
  message.symbols.resize(in.count(in.u16(), 16));
  for (KvSymbol& symbol : message.symbols) {
    symbol.sum = in.u64();
    symbol.check = in.u32();
    symbol.count = in.u32();
  }
  message.done = in.u32();
  message.with_proofs = (flags & kAnswersWithProofs) != 0;
  if (message.with_proofs) {
    read_proofs(in, message.records);
    const std::uint8_t proof_flags = in.u8();
    message.has_all_proofs = (proof_flags & kHasAllProofs) != 0;
    message.is_full = (proof_flags & kIsFull) != 0;
    message.next_deletion = read_deletion_place(in);
  }
  if (message.tells_known &&
      in.left() >= (1 + message.known.size()) * sizeof(std::uint64_t) + kKvWriterGroups / 8) {
    message.horizon = in.u64();
    message.same_writers = read_groups(in);
    for (KnownKv& known : message.known) known.last_held = in.u64();
  }
  return in.result(std::move(message));
}

}  // namespace hearsay::wire
