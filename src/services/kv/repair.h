// Makes a node's entries equal to another member's, however many differ (anti-entropy, Demers et al. 1987).
//
// A sketch of all entries (sketch.h) finds a few differences, usually in one round trip. If there are many, the
// node asks for the hashes of 16 ranges, then of 16 parts of each range that differs, until a range has few
// entries. For such a range it sends the ids that it has. The answer has the entries that it lacks, and the ids
// that the other side lacks, which it then sends. The other side keeps no state between the questions. A node
// without entries gets all of them in this way, piece by piece. If the other member disappears, it can continue
// with another one.
//
// An entry that the other side knows and lacks is sent as well. If the answer has neither its deletion nor a later
// value, it is dropped. If the other side's known writes may be wrong (KvAnswer::known_is_exact), that needs a
// second member or a long wait.
//
// With identities, a limited member cannot make others believe in a deletion just by knowing it. So after the
// values, the node fetches the signed deletions that it does not know, and then the proofs that it lacks.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "membership/component/context.h"
#include "services/copying.h"
#include "services/kv/answering.h"
#include "services/kv/authors.h"
#include "services/kv/store.h"
#include "services/kv/taking.h"

namespace hearsay::services::kv {

// Ranges with at most this many entries are compared entry by entry.
inline constexpr std::uint32_t kListMax = 32;
// Limit for the bytes that we request per second.
inline constexpr std::size_t kPieceBytesPerSecond = std::size_t{16} << 20;
inline constexpr std::size_t kRangesAsked = 1024;
inline constexpr std::uint32_t kRoundTripsMax = 20000;
// For the first question.
inline constexpr std::uint16_t kSymbolsFirst = 64;
// Limit for entries of which only one member has said that they were deleted long ago.
inline constexpr std::size_t kDoubtsMax = 65536;
// Limit for remembered keys of the other side that were refused, or that lack a valid signature.
inline constexpr std::size_t kNotSignedMax = 65536;
// A peer must answer within this time, unless the question is large.
inline constexpr Duration kSilenceMax = std::chrono::seconds(3);

class Repair {
 public:
  bool runs() const { return !peer_.empty(); }
  const std::string& peer() const { return peer_; }
  // `differences`: at least about this many are expected. REQUIRES: no comparison is running.
  void begin(component::Context& context, const Store& store, MemberId peer, CommandId command,
             std::uint64_t differences = 0);
  // Sends these entries in the running comparison, even if the peer has them.
  void show(const std::vector<std::string>& keys) { to_send_.insert(keys.begin(), keys.end()); }
  bool owns(StreamId stream) const { return stream_.value != 0 && stream == stream_; }
  // Handles the answer to the last question, which had `bytes` bytes. True: the comparison has ended, and found()
  // has its result. `sifted`: what sift() has said about the answer.
  bool on_answer(component::Context& context, Store& store, const wire::KvAnswer& answer, std::size_t bytes,
                 std::uint64_t now_ms, std::uint64_t latest, std::vector<std::string>& changed, Sifted sifted = {});
  // Ends the comparison: we stopped it, or nobody answers.
  void end() { peer_.clear(), stream_ = {}, next_ = kNever, theirs_ = Known(); }
  void on_time(component::Context& context, const Store& store);
  Time next_deadline() const { return next_; }

  const KvRepair& found() const { return found_; }
  // True if it found a difference that earlier comparisons had not.
  bool differed() const { return found_.dropped > 0 || found_.received + found_.sent > again_; }
  CommandId command() const { return command_; }
  // True if one member has said that entries are gone, and another must confirm that. doubts_anew(): it said so
  // during this comparison.
  bool doubts() const { return !doubts_.empty(); }
  bool doubts_anew() const { return doubts_anew_; }
  // True if the peer has entries that were deleted long ago. It only learns that by asking us.
  bool holds_dead() const { return holds_dead_; }
  std::uint8_t progress() const;

  template <class Archive>
  void fields(Archive& archive) {
    archive(peer_, stream_, next_, began_);
  }
  // The entries of an answer were dropped, so this comparison neither makes writes known nor finds them deleted.
  void miss_answer() {
    complete_ = false;
    has_missed_ = true;
    gone_.clear();
  }
  // How far the comparison that has just ended has made this store a copy of the cluster's.
  Copy copy() const {
    return has_missed_ ? Copy::failed : can_vouch_for_all() && !peer_was_new_ ? Copy::complete : Copy::partial;
  }
  // Whether that comparison has brought all that the peer has.
  bool took_all() const { return complete_; }
  const Address& address() const { return at_; }
  bool is_peer_limited() const { return trust_.role.has_value(); }
  // Whether the peer's word or its proofs were enough for all its entries.
  bool can_vouch_for_all() const { return !trust_.role || (trust_.has_proofs && found_.unproven == 0); }
  // As in Sifted.
  const std::string& first_refusal() const { return first_refusal_; }
  bool has_got_proofs() const { return has_got_proofs_; }
  // Writes that a limited peer claims to know. This node has all that the peer has of them, but does not know them.
  const std::vector<KnownKv>& claims() const { return claims_; }

 private:
  // What theirs_ is.
  enum class Theirs : std::uint8_t {
    assumed,  // our own known writes, until the first answer
    told,     // the peer's, as of its first answer
    lost,     // empty, because the peer knows less than it did
  };
  // What is fetched.
  enum class Stage : std::uint8_t { values, deletions, proofs, done };
  struct Part {
    std::uint64_t first = 0;
    std::uint64_t last = UINT64_MAX;
    std::uint8_t level = 0;
    bool list = false;
  };
  // What the peer's last answer has shown about how far it can be believed.
  struct Trust {
    std::optional<MemberRole> role;  // none: it is a full writer
    bool has_proofs = false;         // it uses identities, and not with release 0.4
    bool has_all_proofs = false;
  };
  // An entry, and the member that says that it is gone.
  struct Doubt {
    std::uint64_t time = 0;
    Known::Writer writer = 0;
    std::string peer;
    Time since{};
    bool is_about(const Entry& entry) const { return entry.time == time && entry.writer == writer; }
  };
  void ask(component::Context& context, const Store& store);
  void look_at_range(const Store& store, const Part& part,
                     const std::array<std::uint64_t, wire::kKvChildren>& theirs);
  // Handles the writes that the other side knows.
  void look_at_known(const wire::KvAnswer& answer, std::uint64_t latest);
  // Handles the answer for the entries that were wanted by id.
  void look_at_wanted(const Store& store, const wire::KvAnswer& answer);
  // The part, or the range around it.
  static Part to_ask_now(const Store& store, const Part& part);
  void drop(Store& store, const std::string& key, std::vector<std::string>& changed);
  // Handles symbols from the other side.
  void look_at_symbols(const Store& store, const wire::KvAnswer& answer);
  // Handles an entry that the other side lacks. It is sent, unless the other side knows that it is dead.
  void look_at_lacking(component::Context& context, Store& store, const std::string& key,
                       std::vector<std::string>& changed);
  bool counts_as_gone(const Store& store, const std::string& key, const Entry& entry) const;
  void drop_or_doubt(const component::Context& context, Store& store, const std::string& key, const Entry& entry,
                     const Doubt& now, std::vector<std::string>& changed);
  void spare_replaced_entries(const wire::KvAnswer& answer, std::size_t bytes);
  void note_refused(component::Context& context, const NotTaken& rest);
  void answer_outranked(const Store& store, const NotTaken& rest);
  void look_at_ranges(const Store& store, const wire::KvAnswer& answer);
  void look_at_lists(component::Context& context, Store& store, const wire::KvAnswer& answer,
                     std::vector<std::string>& changed);
  void look_at_sender(const wire::KvAnswer& answer, const Sifted& sifted);
  // Whether it is enough that the peer knows an entry of this key, and lacks it.
  bool may_peer_delete(std::string_view key) const;
  bool has_questions() const;
  void begin_next_stage(const component::Context& context, const Store& store);
  void finish(const component::Context& context, Store& store, std::uint64_t their_hash, std::uint64_t latest,
              std::vector<std::string>& changed);
  // Call only if all that the peer has was taken.
  void learn_known(Store& store, std::uint64_t latest);

  std::string peer_;
  Address at_;
  StreamId stream_;
  CommandId command_;
  Time began_{};
  Time next_ = kNever;
  std::deque<Part> to_ask_;
  std::vector<Part> ranges_, lists_;  // in the last question
  std::set<std::string> to_send_;
  std::vector<wire::KvSymbol> symbols_;
  std::uint16_t symbols_to_ = 0;        // the end of the requested symbols, which begin after symbols_; 0: none
  std::uint64_t symbols_of_ = 0;        // the other side's hash of all entries when it sent the first symbols
  std::vector<std::uint64_t> lacking_;  // ids that only we have; handled after all wanted entries have come
  std::deque<std::uint64_t> wanted_;    // ids that only the other side has
  Known theirs_;
  Theirs theirs_stage_ = Theirs::assumed;
  std::uint64_t their_horizon_ = 0;
  bool theirs_is_exact_ = false;
  std::map<std::string, Doubt, std::less<>> gone_;  // dropped at the end, unless the other side has something later
  std::uint64_t now_ms_ = 0;                        // of the last answer
  Stage stage_ = Stage::values;
  std::vector<KnownKv> deletions_beyond_;                 // as in KvAsk; empty: no deletions are wanted
  std::pair<std::uint64_t, std::string> deletions_from_;  // as in KvAsk
  Trust trust_;
  bool has_got_proofs_ = false;                  // for entries that were here already
  std::set<std::string, std::less<>> unproven_;  // keys, because one may come twice
  std::string first_refusal_;
  std::vector<KnownKv> claims_;
  bool is_only_witness_ = false;  // no other member could confirm a deletion
  bool complete_ = true;
  bool has_missed_ = false;
  bool peer_was_new_ = false;                      // it was catching up itself at one of its answers
  std::set<std::string, std::less<>> refused_;     // keys whose value of the other side this node has refused
  std::set<std::string, std::less<>> not_signed_;  // keys, because one may come twice
  std::map<std::string, Doubt> doubts_;            // by key
  bool doubts_anew_ = false;
  std::uint64_t again_ = 0;  // sent again, although the peer has said before that they are gone
  bool holds_dead_ = false;
  KvRepair found_;
};

}  // namespace hearsay::services::kv
