// The cluster is old: its tables are full of the past, and its limits are reached. Checks that the dead give way to
// the living (docs/autoscaling.md). A plan with churn is old if it lowers kv.past_writers_max. Each seed then
// chooses its own kinds of age.
#include <algorithm>
#include <map>
#include <set>

#include "hearsay/kv.h"
#include "hearsay/leader.h"
#include "hearsay/state.h"
#include "sim/cluster/agents.h"
#include "sim/features/calm.h"
#include "sim/features/large_key.h"

namespace hearsay::sim {
namespace {

// The least that kv.bytes_max and state.total_bytes_max allow.
constexpr std::uint32_t kSmallLimit = 64 << 10;
constexpr std::size_t kNamesLedByVisitor = 80;
constexpr const char* kNewName = "newest";
// Peers that had failed before a restart. The time to forget the overdue ones comes soon after it.
constexpr std::size_t kGonePeers = saving::kSavedPeersMax;
constexpr const char* kOverduePeer = "gone-long-ago";
constexpr Duration kOverdueAfter = std::chrono::seconds(40);

class OldAge final : public Feature {
 public:
  explicit OldAge(Agents& agents) : Feature(agents) {
    const ClusterPlan& plan = agents.plan();
    has_churn_ = has_fault(plan, Fault::What::churn);
    if (!has_churn_ || plan.config.kv.past_writers_max >= KvConfig{}.past_writers_max) return;
    base::Rng rng = base::Rng(plan.seed).fork("age");
    has_small_stores_ = rng.chance(0.3);
    has_large_values_ = rng.chance(0.3);
    has_many_leaders_ = rng.chance(0.15);
    has_gone_peers_ = rng.chance(0.3);
    has_small_table_ = rng.chance(0.2);
  }

  void configure(Place place, Config& config) override {
    if (has_small_stores_ && agents_.is_visitor(place) && place % 3 == 0) config.kv.bytes_max = kSmallLimit;
    if (has_small_stores_ && agents_.is_visitor(place)) config.kv.history_bytes_max = 4 << 10;
    if (has_large_values_) config.state.total_bytes_max = kSmallLimit;
    if (has_small_table_) config.limits.members_max = static_cast<std::uint32_t>(nodes_in_all(agents_.plan()));
    if (has_gone_peers_ && !agents_.is_visitor(place)) add_gone_peers(place, config);
  }

  void on_started(Place place) override {
    ended_silently_.erase(place);
    if (new_leader_ == place) new_leader_.reset();
    // Members with a small store refuse it. The checker "kept_writes_stay" notices if others then drop it.
    if (has_small_stores_ && place == 0 && !std::exchange(has_written_, true))
      agents_.ask(place, WriteKv{{{kLargeKey, std::string(kSmallLimit, 'v')}}});
  }

  void on_ready(Place place) override {
    if (!agents_.is_visitor(place)) return;
    if (has_large_values_) agents_.ask(place, WriteState{{{"notes", std::string(kSmallLimit / 8, 'v')}}});
    for (std::size_t i = 0; has_many_leaders_ && i < kNamesLedByVisitor; ++i)
      agents_.ask(place, TakeLead{name_of(place) + "-" + std::to_string(i), 1, "job:1"});
  }

  void on_ended(Place place, bool in_order) override {
    // A farewell that a fault has kept from the others is as good as none.
    const auto faults = faults_between(agents_.plan(), agents_.clock(), agents_.clock() + kAftermath);
    const auto is_churn = [](const Fault& fault) { return fault.what == Fault::What::churn; };
    if (!in_order || is_lossy(agents_.plan()) || !std::ranges::all_of(faults, is_churn))
      ended_silently_.insert(place);
  }

  std::string disagreement(const std::vector<Place>& together) override {
    if (!has_churn_ || together.empty() || agents_.plan().patience == Duration{}) return {};
    if (has_many_leaders_) lead_new_name(together.front());
    for (const Place place : together) {
      if (auto wrong = harm_of_the_past(place, together); !wrong.empty()) return name_of(place) + " " + wrong;
    }
    return {};
  }

 private:
  // As if they had failed while this member was running.
  void add_gone_peers(Place place, const Config& config) {
    auto& state = agents_.disk(place).directory.state;
    if (!state || state->peers.empty() || !with_gone_peers_.insert(place).second) return;
    const WallTime now = std::chrono::floor<std::chrono::milliseconds>(agents_.cluster().now(place).wall);
    const auto add = [&](std::string name, WallTime down_since) {
      const auto address = to_string(address_of(kClusterNodesMax - 1 - state->peers.size()));
      state->peers.push_back({std::move(name), address, config.zone, {}, down_since});
    };
    add(kOverduePeer, now - config.serf.forget_after + kOverdueAfter);
    for (std::size_t i = 0; i < kGonePeers; ++i) add("gone" + std::to_string(i), now);
  }

  void lead_new_name(Place place) {
    if (new_leader_) return;
    new_leader_ = place;
    agents_.ask(place, TakeLead{kNewName, ++new_epoch_, "server:1"}, [this](const CommandDone& done) {
      if (done.error) new_leader_.reset();  // the last visitors may not have failed yet
    });
  }

  // A node without a majority cannot tell members that have ended from those behind a partition, and the operator
  // has asked that it does not guess. Their names are still led then, so a further one must be refused. Whether
  // they may stay suspects is checked by checkers/agreement.
  bool waits_for_majority(Place place) const {
    const Config& config = agents_.config(place);
    const Node& node = agents_.node(place);
    const auto led = std::ranges::count_if(node.read(ReadLeaders{}), &Leader::leads);
    return config.family == Family::heartbeat && config.heartbeat.verdict == VerdictRule::majority &&
           node.info().members[static_cast<std::size_t>(Status::suspect)] > 0 &&
           static_cast<std::size_t>(led) >= kLeadersMax;
  }

  std::string harm_of_the_past(Place place, const std::vector<Place>& together) {
    const Node& node = agents_.node(place);
    const bool expects_leader = has_many_leaders_ && (new_leader_ ? std::ranges::count(together, *new_leader_) > 0
                                                                  : !waits_for_majority(together.front()));
    if (expects_leader) {
      if (const auto leader = node.read(ReadLeader{kNewName}); !leader || !leader->leads())
        return "has no room for a new leader";
    }
    if (node.member(kOverduePeer)) return "has begun serf.forget_after again at its restart";
    const auto& saved = agents_.disk(place).directory.state->peers;
    for (const Place other : together) {
      if (other != place && std::ranges::count(saved, name_of(other), &saving::SavedPeer::name) == 0)
        return "has not saved its living peer " + name_of(other);
    }
    // With zones, only the members of its own count.
    if (node.info().cut_off && agents_.config(place).zone.empty() && ended_silently_.size() < together.size())
      return "believes that it is cut off, although the members that it misses have said that they end";
    return {};
  }

  bool has_churn_ = false;
  bool has_small_stores_ = false;
  bool has_large_values_ = false;
  bool has_many_leaders_ = false;
  bool has_gone_peers_ = false;
  bool has_small_table_ = false;

  bool has_written_ = false;
  std::set<Place> with_gone_peers_;
  std::set<Place> ended_silently_;  // and have not started again
  std::optional<Place> new_leader_;
  std::uint64_t new_epoch_ = 0;
};

}  // namespace

std::unique_ptr<Feature> old_age_feature(Agents& agents) { return std::make_unique<OldAge>(agents); }

}  // namespace hearsay::sim
