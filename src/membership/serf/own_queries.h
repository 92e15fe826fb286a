// Serf's own queries (Serf internal_query.go), whose names begin with "_serf_". Every member answers the query for
// the address of a name, and the key queries (serf/keys). It sends such queries itself in key rounds, and in the
// vote about its name.
#pragma once

#include <optional>

#include "membership/serf/key_rounds.h"
#include "membership/serf/keys.h"
#include "membership/serf/name_vote.h"
#include "services/queries/queries.h"

namespace hearsay::serf {

class OwnQueries final : public component::SerfQueries {
 public:
  OwnQueries(services::Queries& queries, Keys& keys, KeyRounds& rounds, NameVote& vote)
      : queries_(&queries), keys_(&keys), rounds_(&rounds), vote_(&vote) {
    queries.serve(*this);
  }
  OwnQueries(const OwnQueries&) = delete;
  OwnQueries& operator=(const OwnQueries&) = delete;

  void on_query(component::Context& context, const component::Origin& origin, const component::Asker& asker,
                const wire::Query& query) override;
  void on_response(component::Context& context, const component::Origin& origin,
                   const wire::QueryResponse& response) override {
    if (!vote_->on_message(context, origin, response)) rounds_->on_message(context, origin, response);
  }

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

  services::Queries* queries_;
  Keys* keys_;
  KeyRounds* rounds_;
  NameVote* vote_;
  std::optional<LamportTime> obeys_from_;  // keys change only from this time on; none: no peer has answered yet
};

}  // namespace hearsay::serf
