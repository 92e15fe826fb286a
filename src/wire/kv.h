// The messages of the cluster's configuration (services/kv).
//
// The hash of an entry's key is its position. Level L divides all positions into 16^L equal ranges. The hash of a
// range is the sum of its entries' hashes, so that two nodes can find out step by step where they differ.
#pragma once

#include <array>
#include <bitset>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "hearsay/kv.h"
#include "wire/extension.h"

namespace hearsay::wire {

inline constexpr unsigned kKvLevelMax = 14;
inline constexpr std::size_t kKvChildren = 16;
// In one request.
inline constexpr std::size_t kKvRangesMax = 2048;
inline constexpr std::size_t kKvIdsMax = 65536;

// Writers are divided into groups by their hashes, so that members can find those in which they differ.
inline constexpr std::size_t kKvWriterGroups = 256;
using KvWriterGroups = std::bitset<kKvWriterGroups>;

// A coded symbol over all entries (services/kv/sketch): sum u64, check u32, count u32.
struct KvSymbol {
  std::uint64_t sum = 0;    // exclusive or of the entries' hashes
  std::uint32_t check = 0;  // exclusive or of the hashes of those
  std::uint32_t count = 0;  // modulo 2^32
  bool operator==(const KvSymbol&) const = default;
};
inline constexpr std::size_t kKvSymbolsMax = 4096;

// If a key has several values, each is stored under a key of its own: the key, this mark, and 16 hexadecimal
// digits. No user's key contains the mark. It sorts before all that they may contain, so a key's values directly
// follow it.
inline constexpr char kKvSiblingMark = '\x1f';
inline constexpr std::size_t kKvSiblingBytes = 17;

// 48: "this is the hash of all entries that I hold, and of the writes that I know". sender (length u8, name), hash
// u64, known u64, flags u8 (1: there is news that no rumor carries; 2: tell me yours; 4: I have just started, and
// may lack what others hold; 8: all my values have proofs), the sender's clock u64 (ms since 1970), entries u32.
// Optionally, hashes of kv.signers u64 and of kv.siblings u64 follow; 0 means that there are none.
struct KvView {
  std::string_view sender;
  std::uint64_t hash = 0;
  std::uint64_t known = 0;
  bool hurry = false;
  std::uint64_t clock_ms = 0;
  std::uint32_t entries = 0;
  bool asks = false;
  bool behind = false;
  struct Settings {
    std::uint64_t signers = 0;
    std::uint64_t siblings = 0;
    bool operator==(const Settings&) const = default;
  };
  std::optional<Settings> settings{};
  bool has_all_proofs = false;
};

// An entry: flags u8 (1 deleted, 2 others have the same version, 4 it expires, 8 partial), key (length u16), writer
// (length u8), life u32, time u64, ms since 1970 u64 if it expires, value (length u32) if it is not deleted.
struct KvRecord {
  std::string_view key;
  std::string_view value;
  bool deleted = false;
  bool together = false;
  std::uint64_t ends_ms = 0;  // 0: never
  std::string_view writer;
  std::uint32_t life = 0;
  std::uint64_t time = 0;
  // With identities.
  bool is_partial = false;   // as in KeptKv
  std::string_view proof{};  // a KvProof (kv_proof.h), which travels in a later part of the message; empty: none
};
// Without the proof.
std::size_t encoded_bytes(const KvRecord& record);

// 49: a rumor with one write. The time of its writer's last write u64 (0: this is the first), count u32, entries.
// In clusters with identities, the signature for the entries' proofs follows (64 bytes; not from release 0.4), and
// then the proof of the whole message.
struct KvNews {
  std::uint64_t before = 0;
  std::vector<KvRecord> records;
  ByteView signature{};
};

// A place among the remembered deletions, in the order in which they will be forgotten: ms since 1970 u64, key
// (length u16).
struct KvDeletionPlace {
  std::uint64_t ends_ms = 0;
  std::string_view key{};
};

// 50, on a stream: "where do we differ?"
// - sender (length u8, name), flags u8 (1: tell me which writes you know; 2: I end, so pass on what you get from
// me; 4: it has the part for proofs);
// - count u16, ranges whose hashes are wanted: first position u64, level u8;
// - count u16, ranges whose entries are wanted, except those that the sender has: first u64, last u64, count u32, a
//   hash u64 of each entry that it has;
// - count u32, entries that the receiver lacks;
// - wanted symbols: the first u16, and the one after the last u16;
// - count u32, hashes u64 of wanted entries;
// - with flag 4: the proof (length u16) of each entry above; count u32, the writes that the sender knows of the
//   writers whose other deletions it wants, as in the answer; the place from which it wants them;
// - optionally a hash u64 for each group of writers: what the sender believes that the receiver knows.
struct KvAsk {
  struct Range {
    std::uint64_t first = 0;
    std::uint8_t level = 0;
  };
  struct List {
    std::uint64_t first = 0;
    std::uint64_t last = UINT64_MAX;
    std::vector<std::uint64_t> ids;
  };
  std::string_view sender;
  bool known = false;
  bool hands_over = false;
  std::vector<Range> ranges;
  std::vector<List> lists;
  std::vector<KvRecord> records;
  std::uint16_t symbols_from = 0;
  std::uint16_t symbols_to = 0;
  std::vector<std::uint64_t> wanted;
  std::vector<std::uint64_t> writer_hashes;  // none, or kKvWriterGroups
  bool with_proofs = false;
  std::vector<KnownKv> deletions_beyond;
  KvDeletionPlace deletions_from;
};

// 51, the answer. Whatever does not fit is left out at the end, and is asked for again.
// - flags u8 (1: the writes that the sender knows follow: count u32, then writer (length u8, name), life u32, until
//   u64, count u32 and pairs of u64; 2: the sender has really seen all of these, so one that it lacks is deleted;
//   4: the sender has just started, and is still fetching entries itself; 8: the sender is about to end; 16: it
//   lacks entries for which there was no room; 32: none of its seeds has answered; 64: it has the part for proofs);
// - count u16, the 16 hashes u64 of the next level for each range;
// - count u16, for each list the last position u64 that the entries here reach, count u32 and the hashes u64 of
//   those that the sender lacks;
// - count u32, entries; the hash u64 of all entries of the sender; count u16, symbols;
// - how many of the entries wanted by hash are here, or no longer exist, u32;
// - with flag 64: the proof (length u16) of each entry above; flags u8 (1: all values of the sender have proofs; 2:
//   entries were left out for lack of room); the place of the next wanted deletion, with 0 ms if there is none;
// - optionally, with flag 1: the horizon u64 (services/kv/known.h); 32 bytes with a bit for each group of writers
//   that is left out above because its hash is the one in the question; KnownKv::last_held u64 of each writer
//   above.
struct KvAnswer {
  struct List {
    std::uint64_t until = 0;
    std::vector<std::uint64_t> lacking;
  };
  bool tells_known = false;
  bool known_is_exact = false;
  bool is_catching_up = false;
  bool is_ending = false;
  bool overflows = false;   // the sender lacks entries for which there was no room
  bool lacks_seed = false;  // the sender is new, and none of its seeds has answered
  std::vector<KnownKv> known;
  std::vector<std::array<std::uint64_t, kKvChildren>> ranges;
  std::vector<List> lists;
  std::vector<KvRecord> records;
  std::uint64_t hash = 0;
  std::vector<KvSymbol> symbols;
  std::uint32_t done = 0;
  std::uint64_t horizon = 0;
  KvWriterGroups same_writers;
  bool with_proofs = false;
  bool has_all_proofs = false;
  bool is_full = false;
  KvDeletionPlace next_deletion;
};

// Writes the whole user message, including memberlist's type byte.
void encode(ByteWriter& out, const KvView& message);
void encode(ByteWriter& out, const KvNews& message);
void encode(ByteWriter& out, const KvAsk& message);
void encode(ByteWriter& out, const KvAnswer& message);
// The payload without kHearsayUserType and HearsayType. Allocates at most a multiple of the bytes given. Additions
// are ignored. Errors: truncated; malformed (a bound, or a key that nobody writes).
Decoded<KvView> decode_kv_view(ByteView body);
Decoded<KvNews> decode_kv_news(ByteView body);
Decoded<KvAsk> decode_kv_ask(ByteView body);
Decoded<KvAnswer> decode_kv_answer(ByteView body);

}  // namespace hearsay::wire
