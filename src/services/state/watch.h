// Finds out which members have this node's published values. A node that waits for that gossips a question: "who
// has version v of my values?" Each member answers the owner with one small packet as soon as it has them.
// Comparisons between nodes also count as answers.
//
// A question is for all members, or has a bitmap of those that are asked again. A hash of the member's name chooses
// its bit, so no list needs to be agreed. Members that share a bit answer once too often, which is harmless.
// Answers are spread over a time that grows with the cluster. While members are missing, the question is repeated
// after growing pauses. All watches of a node share its question. Without a watch, nothing is sent or kept.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "base/rng.h"
#include "hearsay/state.h"
#include "membership/component/context.h"
#include "services/state/store.h"

namespace hearsay::services {

// A node remembers the questions of at most this many owners at a time.
inline constexpr std::size_t kAskersMax = 64;
// How long a question is remembered. Its rumor has ended by then.
inline constexpr Duration kQuestionKept = std::chrono::minutes(1);
inline constexpr Duration kAskPauseMax = std::chrono::seconds(30);

class StateWatch {
 public:
  explicit StateWatch(base::Rng rng) : rng_(rng) {}

  void on_command(component::Context& context, const state::Store& store, CommandId id, const WatchState& command);
  // False: it has ended already. The caller must report its end.
  bool on_withdraw(CommandId command);
  void on_message(component::Context& context, const state::Store& store, const component::Origin& origin,
                  const wire::StateQuestion& question);
  void on_message(component::Context& context, const state::Store& store, MemberId sender,
                  const wire::StateHeld& held);
  // The member has this version of our values.
  void on_held(component::Context& context, const state::Store& store, MemberId member, wire::Epoch epoch,
               std::uint64_t version);
  // We have received new values of this owner.
  void on_news(component::Context& context, const state::Store& store, std::string_view owner);
  void on_outcome(const component::Outcome& outcome);
  void on_time(component::Context& context, const state::Store& store);
  Time next_deadline() const { return first_of(check_, ask_, answer_); }
  std::uint32_t watches() const { return static_cast<std::uint32_t>(watches_.size()); }

  template <class Archive>
  void fields(Archive& archive) {
    archive(rng_, watches_, held_, epoch_.generation, epoch_.life, number_, check_, ask_, pause_, asked_, answer_);
  }

 private:
  struct Cost {
    std::uint64_t questions = 0;
    std::uint64_t question_bytes = 0;
    std::uint64_t answers = 0;
    std::uint64_t answer_bytes = 0;
  };
  struct Watch {
    CommandId id;
    std::uint64_t version = 0;
    Holders wanted;
    Time began{};
    Time until{};
    Cost before;  // of watches that have ended
    template <class Archive>
    void fields(Archive& archive) {
      archive(id, version, began, until);
    }
  };
  // The question of an owner.
  struct Asked {
    wire::Epoch epoch;
    std::uint64_t version = 0;  // answer from this version on
    std::uint64_t told = 0;     // the version that we have reported
    std::uint32_t number = 0;
    Time until{};   // until then, later versions are reported, too
    Time forget{};  // when the question is forgotten
    Time answer = kNever;
    template <class Archive>
    void fields(Archive& archive) {
      archive(epoch.generation, epoch.life, version, told, number, until, forget, answer);
    }
  };
  // The member is up, and may be a hearsay node that keeps values.
  bool may_hold(const component::Context& context, const state::Store& store, MemberId member) const;
  bool holds(MemberId member, std::uint64_t version) const;
  void check(component::Context& context, const state::Store& store);
  void ask(component::Context& context, const state::Store& store);
  StateHolders holders_of(const component::Context& context, const state::Store& store, const Watch& watch) const;
  void maybe_answer(component::Context& context, const state::OwnerState& state, Asked& asked);
  void answer(component::Context& context, const state::Store& store);

  base::Rng rng_;
  std::vector<Watch> watches_;
  std::map<MemberId, std::uint64_t> held_;  // the version of our values that a member has
  wire::Epoch epoch_;                       // the epoch of these versions
  std::uint32_t number_ = 0;                // number of the latest question
  Time check_ = kNever;                     // when to check the watches: soon after a change, and when one ends
  Time ask_ = kNever;                       // when to ask the missing members
  Duration pause_{};                        // until the next question
  Cost cost_;                               // of all watches so far
  std::map<std::uint64_t, Asked> asked_;    // by owner
  Time answer_ = kNever;                    // the next answer that is due, or question to forget
  Bytes encoded_;                           // reused buffer
};

}  // namespace hearsay::services
