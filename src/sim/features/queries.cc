// Members ask queries, and handlers answer them after some seconds. So queries are open while other things happen.
#include "hearsay/queries.h"

#include <algorithm>
#include <map>
#include <set>

#include "sim/agents.h"

namespace hearsay::sim {
namespace {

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
    query.relays = static_cast<std::uint8_t>(rng.bounded(3));
    if (rng.chance(0.5)) query.timeout = std::chrono::seconds(10);
    const CommandId id = agents_.ask(place, query, [this, place](const CommandDone& done) {
      const auto open = open_.extract(done.id.value);
      if (open.empty() || done.error) return;
      const auto& end = std::any_cast<const QueryEnd&>(done.answer);
      if (end.answered != open.mapped().answered.size() ||
          end.answered + end.quiet + end.gone + end.silent.size() != end.asked) {
        agents_.found(place, "each asked member counts once", end.line());
      }
    });
    open_[id.value].query = query;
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
  void handle(Place place, const QueryAsked& asked) {
    if (!handled_[place].insert(asked.payload).second)
      agents_.found(place, "a query is handled once", asked.line());
    agents_.later(place, std::chrono::milliseconds(1) + rng_.within(std::chrono::seconds(5)), [this, place, asked] {
      agents_.ask(place, AnswerQuery{asked.ticket, asked.payload});
    });
  }

  struct Open {
    Query query;
    std::set<std::string> answered;
  };
  base::Rng rng_;
  std::uint64_t asked_ = 0;
  std::map<std::uint64_t, Open> open_;              // by command
  std::map<Place, std::set<std::string>> handled_;  // payloads, in the present run
};

}  // namespace

std::unique_ptr<Feature> query_feature(Agents& agents) { return std::make_unique<AnsweredQueries>(agents); }

}  // namespace hearsay::sim
