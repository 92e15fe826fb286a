// Changes the keys of the whole cluster (Serf keymanager.go): asks all members, collects their answers, and reports
// who has not done it. One command runs at a time.
//
//   checking ----> asking_self ----> asking ----> asking_self ----> CommandDone
//   (use, remove)  (install)                      (use, remove)
//
// Removing a key that a member still encrypts with, or using one that a member lacks, would split the cluster. So
// all keyrings are listed first. This node installs a key before it asks the others, because an error here spares
// them the query. It begins to use a key after the others, so that they can read what it sends.
//
// A query is gossiped once. Members that do not answer within Serf's timeout are asked directly, twice. Repeating a
// query does no harm. Only the first encrypted answer of each member counts. Members that leave or fail meanwhile
// are not waited for.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/rng.h"
#include "hearsay/command.h"
#include "membership/serf/keys.h"
#include "services/queries/queries.h"

namespace hearsay::serf {

// Returns why this step would split the cluster, or nothing if it would not. REQUIRES: action is use or remove; the
// answers are those to `list`.
using KeyAnswers = std::map<std::string, KeyAnswer, std::less<>>;
std::optional<Error> unsafe_key_change(KeyAction action, ByteView key, const KeyAnswers& answers);

class KeyRounds {
 public:
  // The most members that one attempt asks directly.
  static constexpr std::size_t kAskedDirectlyMax = 256;

  KeyRounds(base::Rng rng, services::Queries& queries, Keys& keys) : rng_(rng), queries_(&queries), keys_(&keys) {}

  void on_command(component::Context& context, const ManageKeys& command);
  void on_message(component::Context& context, const component::Origin& origin,
                  const wire::QueryResponse& response);
  void on_outcome(component::Context& context, const component::Outcome& outcome);
  // Call this after anything that may have answered a change of our own keyring.
  void on_own_keys(component::Context& context);
  void on_time(component::Context& context);
  Time next_deadline() const { return deadline_; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(rng_, phase_, command_.action, command_.key, deadline_, attempt_, silent_, installed_, holders_);
  }

 private:
  enum class Phase : std::uint8_t { none, checking, asking_self, asking };
  struct Sent {
    LamportTime time;
    std::uint32_t id = 0;
  };

  std::optional<Error> fault_of(const component::Context& context, const ManageKeys& command) const;
  void begin(component::Context& context, Phase phase, KeyAction action);
  void ask_self(component::Context& context);
  void tell(component::Context& context);
  void on_all_answers(component::Context& context);
  void finish(component::Context& context);
  void end(component::Context& context, std::uint32_t value, std::optional<Error> error);

  base::Rng rng_;
  services::Queries* queries_;
  Keys* keys_;
  Phase phase_ = Phase::none;
  ManageKeys command_;
  KeyAction asked_ = KeyAction::list;  // what the current query asks for
  std::vector<Sent> sent_;             // the attempts of that query
  unsigned attempt_ = 0;
  Time deadline_ = kNever;  // of the current query, or of our own disk
  KeyAnswers answers_;      // of all members that were asked; `silent` until an answer comes
  std::size_t silent_ = 0;  // how many others have not answered
  bool told_ = false;       // the others have been asked, or need not be
  // The key that was installed last, and the members that have it. They still have it after a restart.
  Bytes installed_;
  std::set<std::string> holders_;
};

}  // namespace hearsay::serf
