// Short-lived members wait until they are ready, publish a value, write a key, and delete that of an earlier one.
// Checks these promises of docs/guarantees.md: ready means complete, an orderly end loses no write, and nothing
// piles up.
#include <algorithm>
#include <map>
#include <set>

#include "hearsay/kv.h"
#include "hearsay/readiness.h"
#include "hearsay/state.h"
#include "sim/cluster/agents.h"
#include "sim/features/large_key.h"

namespace hearsay::sim {
namespace {

// Written once, and never changed.
constexpr const char* kSettledKey = "settled";
constexpr const char* kUnchangedKeys[] = {kSettledKey, kLargeKey};
// Members that are down must be forgotten within this time for a check to wait for it.
constexpr Duration kForgettingAwaitedMax = std::chrono::minutes(2);

class Visits final : public Feature {
 public:
  using Feature::Feature;

  void configure(Place place, Config& config) override {
    if (agents_.is_visitor(place)) config.ephemeral = place % 2 == 0;
    const ClusterPlan& plan = agents_.plan();
    if (place < plan.nodes && place >= plan.nodes - plan.ephemeral) config.ephemeral = true;
  }

  void on_started(Place place) override {
    if (!is_used_) return;
    if (place == 0 && !std::exchange(has_settled_, true)) agents_.ask(place, WriteKv{{{kSettledKey, "yes"}}});
    runs_[place] = {};
    for (const char* key : kUnchangedKeys) {
      if (!do_all_ready_have(key)) runs_[place].may_lack.insert(key);
    }
  }

  void on_ready(Place place) override {
    if (!is_used_) return;
    Run& run = runs_[place];
    run.is_ready = true;
    for (const char* key : kUnchangedKeys) {
      if (has(place, key) || says_it_has_no_room(place, key)) continue;
      // A member that is alone, or has said that it lacks something, promises nothing.
      const bool is_complete = agents_.node(place).read(ReadCopyState{}) == CopyState::complete;
      if (is_complete && !run.may_lack.contains(key) && knows_founder(place))
        agents_.found(place, "a member that is ready has the cluster's keys", std::string("it lacks ") + key);
      for (auto& [other, its] : runs_) its.may_lack.insert(key);  // they may copy from this one
    }
    if (agents_.is_visitor(place) && !run.is_ending) work(place);
  }

  void on_handing_over(Place place) override { runs_[place].is_ending = true; }

  void on_input(Place place) override {
    std::erase_if(only_at_writer_,
                  [&](const auto& write) { return write.second != place && has(place, write.first); });
  }

  void on_handed_over(Place place) override {
    const std::string& key = runs_[place].written;
    if (only_at_writer_.contains(key) && has_stayer(place))
      agents_.found(place, "an orderly end hands over all writes, or says that it could not", "nobody has " + key);
  }

  std::string disagreement(const std::vector<Place>& together) override {
    if (!is_used_ || agents_.plan().patience == Duration{}) return {};
    for (const Place place : together) {
      if (auto left_over = left_over_at(place); !left_over.empty())
        return name_of(place) + " still keeps " + left_over;
    }
    return {};
  }

 private:
  struct Run {
    std::set<std::string> may_lack{};  // since its start, some member was ready without these keys
    bool is_ready = false;
    bool is_ending = false;
    std::string written{};
  };

  bool has(Place place, const std::string& key) const { return agents_.node(place).read(ReadKv{key}).has_value(); }

  bool says_it_has_no_room(Place place, const std::string& key) const {
    return key == kLargeKey && agents_.node(place).read(ReadKvOverflow{});
  }

  bool do_all_ready_have(const std::string& key) const {
    bool has_any = false;
    for (const auto& [place, run] : runs_) {
      if (!run.is_ready || !agents_.cluster().is_up(place) || says_it_has_no_room(place, key)) continue;
      if (!has(place, key)) return false;
      has_any = true;
    }
    return has_any;
  }

  // Whether it shows one of the plan's first nodes as alive that is ready.
  bool knows_founder(Place place) {
    for (Place other = 0; other < agents_.plan().nodes; ++other) {
      const auto member = agents_.node(place).member(name_of(other));
      if (other != place && member && member->status == Status::alive && !member->unreachable_since &&
          agents_.runs(other) && runs_[other].is_ready)
        return true;
    }
    return false;
  }

  // The last member of a cluster has nobody who could miss its writes.
  bool has_stayer(Place place) const {
    return std::ranges::any_of(agents_.node(place).members(), [](const Member& member) {
      return !member.is_self && member.status != Status::left && member.status != Status::leaving;
    });
  }

  void work(Place place) {
    agents_.ask(place, WriteState{{{"job", name_of(place)}}});
    const std::string key = kVisitPrefix + std::to_string(++visits_);
    // Every third value is too large for a rumor.
    std::vector<KvChange> changes{{key, std::string(visits_ % 3 == 0 ? 4000 : 10, 'v')}};
    for (const KvEntry& entry : agents_.node(place).read(ListKv{.prefix = kVisitPrefix, .values = false}))
      changes.push_back({entry.key, std::nullopt});
    agents_.ask(place, WriteKv{std::move(changes)}, [this, place, key](const CommandDone& done) {
      if (done.error) return;
      runs_[place].written = key;
      only_at_writer_[key] = place;
    });
  }

  // What a new cluster with the same contents would not have, in memory or on its disk. Only past writers may stay,
  // up to their limit.
  std::string left_over_at(Place place) {
    const Node& node = agents_.node(place);
    const Config& config = agents_.config(place);
    const DataDirectory& directory = agents_.disk(place).directory;
    const bool forgets_soon =
        std::max(config.serf.forget_after, config.serf.tombstone_timeout) <= kForgettingAwaitedMax;
    const bool is_alone = node.members().size() == 1;  // then it keeps its last peers
    for (Place visitor = 0; visitor < agents_.cluster().size(); ++visitor) {
      if (!agents_.is_visitor(visitor) || !(forgets_soon || agents_.config(visitor).ephemeral)) continue;
      const std::string name = name_of(visitor);
      const auto member = node.member(name);
      // Only its own zone could say that it is gone, and that zone may merely be cut off.
      if (member && member->unreachable_since && !agents_.config(visitor).ephemeral) continue;
      // With this setting, a minority must not declare a failure.
      if (member && member->status == Status::suspect && !forgets_soon &&
          config.heartbeat.verdict == VerdictRule::majority)
        continue;
      if (member) return "the member " + name;
      if (node.read(ReadState{name})) return "the values of " + name;
      if (!is_alone && std::ranges::count(directory.state->peers, name, &saving::SavedPeer::name) > 0)
        return "the saved peer " + name;
    }
    const auto figures = node.info().of<KvFigures>();
    if (figures.past_writers > config.kv.past_writers_max)
      return std::to_string(figures.past_writers) + " past writers";
    const std::size_t saved = directory.kv.all()->known.size();
    return saved > figures.writers + config.kv.past_writers_max ? std::to_string(saved) + " writers on its disk"
                                                                : "";
  }

  const bool is_used_ = has_fault(agents_.plan(), Fault::What::churn);
  bool has_settled_ = false;
  std::uint64_t visits_ = 0;
  std::map<Place, Run> runs_;
  std::map<std::string, Place> only_at_writer_;  // keys that no other member has ever had
};

}  // namespace

std::unique_ptr<Feature> visit_feature(Agents& agents) { return std::make_unique<Visits>(agents); }

}  // namespace hearsay::sim
