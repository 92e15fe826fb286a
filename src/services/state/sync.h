// Exchanges published values between nodes, until every node knows the values of all others.
//
// A change is gossiped as a rumor with the delta, so it reaches all nodes in O(log N) gossip rounds. Comparisons
// find what a rumor missed, and what is too large for a packet. From time to time, a node sends the hash of all
// known values to a random peer. If the hashes are equal, that is all, so an idle cluster costs one small packet
// per node and interval. If they differ, the nodes narrow the difference down (ranges of owners, then digests), and
// send each other the deltas. A node that is far behind gets all values on streams: piece by piece, in the order of
// owners, at a limited rate, and with its progress in the figures. (Scuttlebutt and chitchat exchange the digests
// of all owners each time. With many owners these fill the packet, and leave no room for new values.)
//
// Until a node has published something, nothing is sent. Values are only accepted for members in the table, and are
// deleted when their owner is forgotten.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/pace.h"
#include "base/per_second.h"
#include "base/rng.h"
#include "hearsay/notice.h"
#include "hearsay/state.h"
#include "membership/component/context.h"
#include "services/comparing.h"
#include "services/copying.h"
#include "services/greetings.h"
#include "services/state/store.h"
#include "services/state/watch.h"

namespace hearsay::services {

class ServiceRegistry;

inline constexpr std::size_t kDeltaPacketsMax = 4;      // sent in answer to one list of digests
inline constexpr std::size_t kRangesAskedMax = 4;       // requested in answer to one list of differing hashes
inline constexpr unsigned kStateAnswersPerSecond = 64;  // packets of other nodes that are answered
// The target size of an answer on a stream; the rest is left for the next one. The second number is the limit,
// because all values of one owner may have to be sent together.
inline constexpr std::size_t kPieceBytesAim = std::size_t{1} << 20;
inline constexpr std::size_t kBulkBytesMax = std::size_t{9} << 20;
inline constexpr std::size_t kBulkBytesPerSecond = std::size_t{8} << 20;  // requested
inline constexpr unsigned kBulkTries = 3;                                 // successive peers that do not answer
// A rumor also contains earlier changes, up to this size. So a node that missed only the previous rumor needs no
// comparison.
inline constexpr std::size_t kRumorBytesAim = 256;

class StateSync {
 public:
  StateSync(base::Rng rng, const Config& config);

  // Applies new limits to incoming data. Keeps everything that is already here.
  void configure(const Config& config);

  // `registry` hears of every change.
  void meet(ServiceRegistry& registry) { registry_ = &registry; }
  void on_command(component::Context& context, CommandId id, const WriteState& command);
  void on_command(component::Context& context, CommandId id, const WatchState& command) {
    watch_.on_command(context, store_, id, command);
  }
  bool on_withdraw(CommandId command) { return watch_.on_withdraw(command); }
  void on_message(component::Context& context, MemberId sender, const wire::StateHash& theirs);
  void on_message(component::Context& context, MemberId sender, const wire::StateDigests& theirs);
  void on_message(component::Context& context, const component::Origin& origin, const wire::StateDeltas& deltas);
  void on_message(component::Context& context, const component::Origin& origin,
                  const wire::StateQuestion& question) {
    watch_.on_message(context, store_, origin, question);
  }
  void on_message(component::Context& context, MemberId sender, const wire::StateHeld& held) {
    watch_.on_message(context, store_, sender, held);
  }
  void on_message(component::Context& context, MemberId sender, const wire::StateRefused& refused);
  // A node that is far behind asks for all values. False: it gets no answer.
  bool on_request(component::Context& context, const component::Origin& origin, const wire::StateDigests& theirs);
  void on_stream_end(component::Context& context, StreamId stream);
  void compare_with(component::Context& context, MemberId peer) { tell_hash(context, peer); }
  Copy copy_from(component::Context& context, MemberId peer);
  void forget_copy() { last_copy_ = {}; }
  void on_outcome(component::Context& context, const component::Outcome& outcome);
  void on_identities_changed(component::Context& context);
  void on_time(component::Context& context);
  Time next_deadline() const;

  const state::Store& store() const { return store_; }
  std::uint32_t watches() const { return watch_.watches(); }
  bool overflows() const { return !refused_for_room_.empty(); }
  bool fetching() const { return fetch_.value != 0; }
  // The progress while more than one piece is fetched; otherwise none.
  const std::optional<CatchUp>& catch_up() const { return catch_up_; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(rng_, store_, tick_, eager_, pauses_, passed_over_, notice_, changed_, fetch_, fetch_from_,
            fetch_after_, piece_, greeting_rng_, greetings_, fetch_first_, fetch_began_, fetch_failures_, answers_,
            refused_, warned_, pace_, watch_, rumor_since_);
    for (auto& [owner, refused] : refused_for_room_) archive(refused.version);
  }

 private:
  // If there is news that no rumor carries, the next comparisons are early: how many, and by which factor.
  static constexpr unsigned kEager = 4;
  static constexpr int kEagerPart = 5;

  // There may be something to compare. The next comparison comes within an interval.
  void wake(const component::Context& context);
  // The pause until the comparison after that.
  Duration next_pause(const component::Context& context);
  // Our own values have changed since this version.
  void spread(component::Context& context, std::uint64_t since);
  void gossip(component::Context& context, std::uint64_t since);
  // False: the changes do not fit into a packet.
  bool try_rumor(component::Context& context, std::uint64_t since);
  // Signs our changed values, and gossips them.
  void sign(component::Context& context);
  void compare(component::Context& context);
  void tell_hash(component::Context& context, MemberId peer);
  bool may_answer(component::Context& context);
  // Asks about as many owners of a range as fit into a packet.
  void ask(component::Context& context, MemberId peer, std::uint64_t first, std::uint64_t last);
  void tell(component::Context& context, MemberId peer, const std::vector<wire::StateDigest>& theirs);
  void fetch(component::Context& context, const Address& from);
  // A piece has arrived. `members` and `bytes`: how much of it was new.
  void on_piece(component::Context& context, const wire::StateDeltas& piece, std::uint32_t members,
                std::uint64_t bytes);
  // Whether this node has these values now, or later ones.
  bool holds(const component::Context& context, const wire::StateDelta& delta) const;
  // If the store is full, drops the values of members that are down. The next comparison brings the refused ones
  // again.
  void make_room(component::Context& context);
  void end_copy(Copy result);
  void end_catch_up(component::Context& context, CatchUp::Stage stage);
  // The digests of all owners, beginning with this one.
  wire::StateDigests all_digests(const component::Context& context, std::uint64_t first) const;
  // Calls `f` with what each side knows of an owner (ours, theirs), for all owners of the range that either side
  // has.
  template <class F>
  void each_pair(const wire::StateDigests& theirs, F f) const;
  bool outbid(component::Context& context, const wire::StateDigest& known);
  bool take(component::Context& context, const wire::StateDelta& delta);
  void note_no_room(const wire::StateDelta& delta);
  // Tells an owner why its values are refused.
  void tell_refused(component::Context& context, MemberId owner, std::uint32_t generation);
  void note(component::Context& context, std::string_view owner, const std::vector<std::string>& keys);
  // Values of `owner` are sent to a peer that has `known` of them.
  void note_sent(component::Context& context, std::string_view owner, const wire::StateDigest& known,
                 MemberId peer);
  void tell_application(component::Context& context);
  std::size_t digests_max(const component::Context& context) const;

  base::Rng rng_;
  ServiceRegistry* registry_ = nullptr;
  state::Store store_;
  StateWatch watch_;
  std::optional<std::uint64_t> unsigned_since_;  // changes after this version wait for their signature
  Time sign_at_{};
  std::uint64_t rumor_since_ = 0;  // our latest rumor has all changes after this version
  Time tick_ = kNever;             // when to compare with a peer
  base::Rng greeting_rng_;
  Greetings greetings_;
  unsigned eager_ = 0;  // how many of the next comparisons are early, because there is news that no rumor carries
  ComparePauses pauses_;
  unsigned passed_over_ = 0;  // comparisons in a row
  Time notice_ = kNever;      // when to tell the application of changes
  struct Changed {
    ChangedKeys keys;
    bool more = false;  // there are more changed keys
    template <class Archive>
    void fields(Archive& archive) {
      archive(keys, more);
    }
  };
  std::map<std::string, Changed> changed_;  // by owner; not reported yet
  StreamId fetch_;
  Address fetch_from_;
  Time fetch_after_{};             // the earliest time for the next transfer, after one that brought nothing
  Time piece_ = kNever;            // when to ask for the next of several pieces
  std::uint64_t fetch_first_ = 0;  // the first owner of the next piece
  Time fetch_began_{};
  unsigned fetch_failures_ = 0;  // successive ones
  std::optional<CatchUp> catch_up_;
  std::optional<Address> copies_from_;  // set while the transfer is this node's first copy
  SkippedOwners skipped_;
  LastCopy last_copy_;
  // Members that are up, and the latest of their values that did not fit.
  std::map<std::string, wire::StateDigest, std::less<>> refused_for_room_;
  bool has_made_room_ = false;  // values of members that were down have been dropped
  base::PerSecond answers_{kStateAnswersPerSecond};
  // Apart from answers_, so that the comparisons of a busy cluster leave room for the first copies of new members.
  base::PerSecond transfers_{kStateAnswersPerSecond};
  Time refused_{};                 // when an owner was last told of a refusal
  Time warned_{};                  // when we last warned that our values are refused
  base::Pace pace_;                // limits how fast others can raise our generation
  Duration age_;                   // of tombstones to forget
  std::vector<MemberId> picked_;   // reused buffer
  std::vector<std::string> keys_;  // reused buffer
  Bytes encoded_;                  // reused buffer
};

}  // namespace hearsay::services
