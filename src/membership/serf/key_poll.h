// Sends one key query to members, this node included, and collects their answers (Serf keymanager.go).
//
// A query is gossiped once. Members that do not answer within Serf's timeout are asked directly, twice. If a member
// finds the query's time too old, it is gossiped again with a later one. Repeating a query does no harm. Only the
// first encrypted answer of each member counts. Members that leave or fail meanwhile are dropped from the answers.
#pragma once

#include <string>
#include <vector>

#include "base/rng.h"
#include "membership/serf/key_check.h"
#include "membership/serf/keys.h"
#include "services/queries/queries.h"

namespace hearsay::serf {

class KeyPoll {
 public:
  // The most members that one attempt asks directly.
  static constexpr std::size_t kAskedDirectlyMax = 256;
  // When this node does it. If it fails here first, the others are not asked.
  enum class Self : std::uint8_t { first, last };

  KeyPoll(base::Rng rng, services::Queries& queries, Keys& keys) : rng_(rng), queries_(&queries), keys_(&keys) {}

  // Asks the members that are up. With `checked`, only those of them that have told their keys there.
  void begin(component::Context& context, KeyStep step, Self self, const KeyAnswers* checked = nullptr);
  void cancel();

  void on_message(component::Context& context, const component::Origin& origin,
                  const wire::QueryResponse& response);
  void on_outcome(component::Context& context, const component::Outcome& outcome);
  // Call this after anything that may have answered a change of our own keyring.
  void on_own_keys(component::Context& context);
  void on_time(component::Context& context);
  Time next_deadline() const { return deadline_; }

  struct Ended {
    KeyStep step;
    KeyAnswers answers;      // `silent` where none came
    KeyStandings standings;  // of a check
  };
  // The result, once, when no further answers will come.
  std::optional<Ended> take_ended();

  template <class Archive>
  void fields(Archive& archive) {
    archive(rng_, phase_, result_.step.action, result_.step.key, deadline_, attempt_, repeats_, silent_);
  }

 private:
  enum class Phase : std::uint8_t { none, asking_self, asking_others, ended };
  struct Sent {
    LamportTime time;
    std::uint32_t id = 0;
  };

  void ask_self(component::Context& context);
  void ask_others(component::Context& context);
  void send(component::Context& context);
  // Plans to gossip the query again soon. Returns false if that was done too often.
  bool repeat_soon(const component::Context& context);
  void take(KeyAnswer& answer, wire::KeyResponse response);
  void on_others_done(component::Context& context);
  void end();

  base::Rng rng_;
  services::Queries* queries_;
  Keys* keys_;
  Phase phase_ = Phase::none;
  Self self_ = Self::first;
  Ended result_;
  std::vector<Sent> sent_;  // the attempts of the query
  unsigned attempt_ = 0;    // since it was last gossiped
  unsigned repeats_ = 0;    // how often it was gossiped again
  Time deadline_ = kNever;  // of the current attempt, or of our own disk
  std::size_t silent_ = 0;  // how many others have not answered
};

}  // namespace hearsay::serf
