// Serf's own queries (Serf internal_query.go), whose names begin with "_serf_". Every member answers the query for
// the address of a name, and the key queries (serf/keys). It sends such queries itself in key rounds, and in the
// vote about its name.
#pragma once

#include <optional>

#include "base/rng.h"
#include "membership/serf/key_rounds.h"
#include "membership/serf/keys.h"
#include "membership/serf/name_vote.h"
#include "services/queries/queries.h"

namespace hearsay::serf {

class OwnQueries final : public component::SerfQueries {
 public:
  // `vote` is null in the heartbeat protocol, which has none.
  OwnQueries(base::Rng rng, services::Queries& queries, Keys& keys, KeyRounds& rounds, NameVote* vote)
      : queries_(&queries),
        keys_(&keys),
        rounds_(&rounds),
        vote_(vote),
        time_query_(static_cast<std::uint32_t>(rng.bounded(std::uint64_t{1} << 31))) {
    queries.serve(*this);
  }
  OwnQueries(const OwnQueries&) = delete;
  OwnQueries& operator=(const OwnQueries&) = delete;

  void on_query(component::Context& context, const component::Origin& origin, const component::Asker& asker,
                const wire::Query& query) override;
  void on_response(component::Context& context, const component::Origin& origin,
                   const wire::QueryResponse& response) override;

  // Call when a peer has answered us, so that we know the cluster's present time. Older queries do not change keys:
  // an attacker may have recorded them, and replay them to a node that has forgotten them.
  void on_present() {
    if (!obeys_from_) obeys_from_ = queries_->reading();
  }

  template <class Archive>
  void fields(Archive& archive) {
    archive(obeys_from_);
  }

 private:
  void answer_conflict(component::Context& context, const component::Asker& asker, std::string_view name);
  // Sends a check to this member, because the answer has its clock.
  void ask_for_time(component::Context& context, const component::Asker& asker);

  services::Queries* queries_;
  Keys* keys_;
  KeyRounds* rounds_;
  NameVote* vote_;
  std::uint32_t time_query_;               // the id of those checks; no answer from before this run has it
  std::optional<LamportTime> obeys_from_;  // keys change only from this time on; none: no peer has answered yet
};

}  // namespace hearsay::serf
