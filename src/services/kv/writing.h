// Writes of this node. They wait until the clocks of other members are known, and until the disk has stored the
// previous group. Then each is checked against the present entries, and gets its version.
#pragma once

#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "services/kv/coming_role.h"
#include "services/kv/replica.h"

namespace hearsay::services::kv {

inline constexpr std::size_t kWritesWaitingMax = 4096;

// A write that has its version, but is not yet in the store.
struct Write {
  CommandId id;
  std::uint64_t before = 0;  // the time of this node's previous write
  std::vector<KeptKv> entries;
};
// The messages for a write, with views into it.
std::vector<wire::KvRecord> records_of(const Write& write);

class Writing {
 public:
  explicit Writing(Replica& replica) : replica_(&replica) {}

  // Adds a waiting write. Errors: those of WriteKv that do not depend on the store.
  std::optional<Error> add(const component::Context& context, CommandId id, const WriteKv& write);
  bool has_waiting() const { return !waiting_.empty(); }
  // False: it is not waiting.
  bool withdraw(CommandId id);
  // The next writes, all with different keys, until they have about this many entries. Refuses those that are
  // impossible. Empty: none is waiting, or the clocks of others are not known yet.
  std::vector<Write> take(component::Context& context, std::size_t entries);
  // These writes will never be sent.
  void forget(const std::vector<Write>& writes);

  // A member has sent its clock, or nobody answers. True: writes were waiting for that.
  bool on_clock() { return std::exchange(clock_due_, kNever) != kNever; }
  Time next_deadline() const { return clock_due_; }

  // Identifies a series of this node's writes, each of which names the previous one. 0: not chosen yet.
  std::uint32_t life() const { return life_; }
  void restore(const KvToKeep& kept);
  // The writes that another member knows.
  void on_known(const std::vector<KnownKv>& known);

  // Lets other members' entries replace ours whose times are too far ahead.
  void take_back(const component::Context& context);
  // After those have arrived, writes our remaining entries again. False: there are none.
  bool write_again(const component::Context& context);

  ComingRole coming_role;

  template <class Archive>
  void fields(Archive& archive) {
    archive(life_, clock_due_, clocks_asked_);
  }

 private:
  struct Waiting {
    CommandId id;
    std::vector<KvChange> changes;
  };
  // Whether the time of the next write can be chosen. Otherwise asks others for their clocks, once.
  bool knows_time(component::Context& context);
  // Refuses a writer beyond kKvWritersMax, because the list of all must fit into one message.
  std::optional<Error> validate_writers(const std::vector<KvChange>& changes) const;
  bool is_life_forgotten() const;
  Write prepare(const component::Context& context, Waiting waiting);
  void begin_life(const component::Context& context);

  Replica* replica_;
  std::deque<Waiting> waiting_;
  std::uint32_t life_ = 0;
  bool is_from_disk_ = false;    // life_ began in an earlier run
  std::uint64_t last_ = 0;       // time of the last write
  Time clock_due_ = kNever;      // writes wait for other clocks until then at the latest
  Time clocks_asked_{};          // when we last asked for them
  bool has_taken_back_ = false;  // there are entries to write again
};

}  // namespace hearsay::services::kv
