// Decides whether this node may keep its name if another address claims it (Serf serf.go resolveNodeConflict). It
// asks every member for the address that belongs to the name, with Serf's query `_serf_conflict`. Serf agents and
// hearsay nodes answer alike. If more members name another address than ours, this node has lost, and stops. It
// does not announce a leave, because that would end the other node's membership, too.
//
// Serf also stops if nobody answers or the votes are even, so that both nodes of a pair may stop. Here a node stops
// only if the other one has more votes. All this happens only with ConflictPolicy::stop.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "base/rng.h"
#include "services/queries/queries.h"

namespace hearsay::serf {

// `here` members know the name at our address, `there` members at another one.
constexpr bool loses_name(std::size_t here, std::size_t there) { return there > here; }

class NameVote {
 public:
  NameVote(base::Rng rng, services::Queries& queries) : rng_(rng), queries_(&queries) {}

  void on_outcome(component::Context& context, const component::Outcome& outcome);
  // Returns true if the response belongs to our vote.
  bool on_message(component::Context& context, const component::Origin& origin,
                  const wire::QueryResponse& response);
  void on_time(component::Context& context);
  Time next_deadline() const { return deadline_; }
  // Why this node must stop; empty if it need not.
  const std::string& lost() const { return lost_; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(rng_, deadline_, again_, time_, id_, here_, there_, other_, lost_);
  }

 private:
  void begin(component::Context& context);

  base::Rng rng_;
  services::Queries* queries_;
  Time deadline_ = kNever;  // the end of the vote
  Time again_{};            // no new vote before this time
  LamportTime time_;
  std::uint32_t id_ = 0;
  std::size_t here_ = 0;
  std::size_t there_ = 0;
  Address other_;                            // the other node that claims the name
  std::set<std::string, std::less<>> said_;  // members that have voted; each has one vote
  std::string lost_;
};

}  // namespace hearsay::serf
