// Members ask queries, and handlers answer them after some seconds. So queries are open while other things happen.
#include "hearsay/queries.h"

#include <algorithm>
#include <map>
#include <set>

#include "sim/cluster/agents.h"
#include "sim/features/calm.h"

namespace hearsay::sim {
namespace {

// For every handler to answer.
constexpr Duration kLongEnough = std::chrono::seconds(10);

class AnsweredQueries final : public Feature {
 public:
  explicit AnsweredQueries(Agents& agents) : Feature(agents), rng_(base::Rng(agents.plan().seed).fork("answers")) {}

  void on_started(Place place) override {
    handled_[place].clear();
    agents_.ask(place, TakeQueries{{"load"}});
  }

  bool act(const Fault& fault, base::Rng rng) override {
    if (fault.what != Fault::What::query) return false;
    const Place place = fault.place;
    Query query{"load", std::to_string(++asked_)};
    if (rng.chance(0.3)) query.nodes = {name_of(rng.bounded(agents_.cluster().size()))};
    if (!agents_.plan().identities)
      query.relays = static_cast<std::uint8_t>(rng.bounded(3));  // see docs/identity.md
    if (rng.chance(0.5)) query.timeout = kLongEnough;
    const bool has_somebody_to_ask = !expected_by(place, query).empty();
    const CommandId id = agents_.ask(place, query, [this, place, has_somebody_to_ask](const CommandDone& done) {
      const auto open = open_.extract(done.id.value);
      if (done.error && has_somebody_to_ask) agents_.on_refused(place, *done.error);
      if (done.error || open.empty()) return;
      check_answers(place, open.mapped());
      const auto& end = std::any_cast<const QueryEnd&>(done.answer);
      if (end.answered != open.mapped().answered.size() ||
          end.answered + end.quiet + end.gone + end.silent.size() != end.asked) {
        agents_.found(place, "each asked member counts once", end.line());
      }
    });
    open_[id.value] = {query, agents_.clock(), expected_by(place, query), {}};
    return true;
  }

  void on_notice(Place place, const Notice& notice) override {
    if (const auto* asked = notice.as<QueryAsked>(); asked != nullptr && asked->ticket != 0) handle(place, *asked);
    const auto* part = std::get_if<PartOfAnswer>(&notice.body);
    const auto open = part == nullptr ? open_.end() : open_.find(part->id.value);
    if (open == open_.end()) return;
    const auto& reply = std::any_cast<const QueryReply&>(part->part);
    const Query& query = open->second.query;
    const bool was_asked = query.nodes.empty() || query.nodes.front() == reply.from;
    if (!was_asked || !open->second.answered.insert(reply.from).second || reply.payload != query.payload)
      agents_.found(place, "only asked members answer, once, and to this query", reply.line());
  }

 private:
  struct Open {
    Query query;
    Duration began{};
    std::vector<Place> expected;
    std::set<std::string> answered;
  };

  // The members that run, are asked, and are listed as alive by the asker.
  std::vector<Place> expected_by(Place asker, const Query& query) const {
    std::vector<Place> expected;
    for (Place place = 0; place < agents_.cluster().size(); ++place) {
      const auto member = agents_.node(asker).member(name_of(place));
      if (!agents_.runs(place) || !member || member->status != Status::alive || member->unreachable_since) continue;
      if (query.nodes.empty() || query.nodes.front() == member->name) expected.push_back(place);
    }
    return expected;
  }

  void check_answers(Place asker, const Open& open) {
    if (open.query.timeout != kLongEnough || !is_calm(agents_.plan(), open.began, agents_.clock())) return;
    for (const Place place : open.expected) {
      if (!open.answered.contains(name_of(place)))
        agents_.found(asker, "a healthy member answers a query", name_of(place));
    }
  }

  void handle(Place place, const QueryAsked& asked) {
    if (!handled_[place].insert(asked.payload).second)
      agents_.found(place, "a query is handled once", asked.line());
    agents_.later(place, std::chrono::milliseconds(1) + rng_.within(std::chrono::seconds(5)),
                  [this, place, asked] { agents_.ask(place, AnswerQuery{asked.ticket, asked.payload}); });
  }

  base::Rng rng_;
  std::uint64_t asked_ = 0;
  std::map<std::uint64_t, Open> open_;              // by command
  std::map<Place, std::set<std::string>> handled_;  // payloads, in the present run
};

}  // namespace

std::unique_ptr<Feature> query_feature(Agents& agents) { return std::make_unique<AnsweredQueries>(agents); }

}  // namespace hearsay::sim
