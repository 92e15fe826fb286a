// The first ClusterPlan::services nodes each offer an instance of one service, whose check may fail. Checks
// "Services" of docs/guarantees.md, and measures for how long dead instances are handed out.
#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "hearsay/catalogue.h"
#include "hearsay/state.h"
#include "sim/cluster/agents.h"
#include "sim/features/calm.h"

namespace hearsay::sim {
namespace {

constexpr const char* kOffered = "app";
// For this long after a fault, the instance of a healthy member may still be out.
constexpr Duration kHealthyAgainMax = std::chrono::seconds(15);
// While its member restarts, an instance is handed out for 5 s, unless its port refuses. These times have margins.
constexpr Duration kStaysInMin = std::chrono::seconds(4);
constexpr Duration kUncheckedOutMax = std::chrono::seconds(7);
constexpr Duration kRefusedOutMax = std::chrono::seconds(3);
// A member's last message may take this long to reach everybody.
constexpr Duration kLastWordsMax = std::chrono::seconds(2);

// Whether a fault may make one of these two nodes doubt the other at this time.
bool is_disturbed(const ClusterPlan& plan, Duration at, Place first, Place second) {
  return std::ranges::any_of(plan.faults, [&](const Fault& fault) {
    if (at < fault.at || at > fault.at + fault.lasts) return false;
    const auto is_hit = [&](Place place) { return place == first || place == second; };
    const FaultKind::Subject subject = kind_of(fault.what).subject;
    if (subject == FaultKind::Subject::link) return is_hit(fault.place) || is_hit(fault.other);
    return subject != FaultKind::Subject::node || is_hit(fault.place);
  });
}

// Whether the stop of `owner` at `since` is the only such fault.
bool is_only_stop(const ClusterPlan& plan, Place owner, Duration since, Duration at) {
  return !is_lossy(plan) && std::ranges::all_of(faults_between(plan, since, at), [&](const Fault& fault) {
    return fault.what == Fault::What::stop && fault.place == owner && fault.at <= since &&
           since - fault.at < kAftermath && fault.at + fault.lasts > at;
  });
}

// Whether all such faults happen to `owner`, so that the others can tell each other what they find.
bool is_only_victim(const ClusterPlan& plan, Place owner, Duration since, Duration at) {
  return std::ranges::all_of(faults_between(plan, since, at), [&](const Fault& fault) {
    return kind_of(fault.what).subject == FaultKind::Subject::node && fault.place == owner;
  });
}

class ServiceHealth final : public Feature {
 public:
  explicit ServiceHealth(Agents& agents) : Feature(agents), health_(agents.plan().services, Health::passing) {}

  void on_started(Place place) override {
    std::erase_if(handed_out_, [&](const auto& entry) { return entry.first.second == place; });
    if (place >= health_.size()) return;
    stops_.erase(place);
    std::erase_if(silent_, [&](const auto& entry) { return entry.first.second == place; });
    std::erase_if(unchecked_, [&](const auto& entry) { return entry.first.second == place; });
    agents_.cluster().set_listening(place, port_of(place), true);
    offer(place);
  }

  // Every second time the service ends with its agent, as in a shutdown of the machine.
  void on_stopping(Place place) override {
    const NodeInfo info = agents_.node(place).info();
    if (place >= health_.size() || !agents_.config(place).crash.watch || info.has_left) return;
    stops_[place] = {agents_.clock(), ++stop_count_ % 2 == 0, {}};
    for (Place other = 0; other < agents_.cluster().size(); ++other) {
      if (other != place && agents_.runs(other) && hands_out(other, place))
        stops_[place].observers.push_back(other);
    }
  }

  void on_ended(Place place, bool in_order) override {
    std::erase_if(unchecked_, [&](const auto& entry) { return entry.first.first == place; });
    if (!in_order) stops_.erase(place);
    if (const auto stop = stops_.find(place); stop != stops_.end()) {
      stop->second.since = agents_.clock();
      agents_.cluster().set_listening(place, port_of(place), !stop->second.service_ends);
    }
    std::erase_if(handed_out_, [&](const auto& entry) { return entry.first.first == place; });
    if (place < health_.size()) follow_death(place);
  }

  bool act(const Fault& fault, base::Rng) override {
    if (fault.what != Fault::What::health) return false;
    Health& health = health_[fault.place];
    health = health == Health::passing ? Health::critical : Health::passing;
    agents_.say(fault.place, std::string("finds its service ") + name_of(health));
    std::erase_if(handed_out_, [&](const auto& entry) { return entry.first.second == fault.place; });
    if (health == Health::critical) follow_death(fault.place);
    offer(fault.place);
    return true;
  }

  void on_notice(Place place, const Notice& notice) override {
    if (const auto* change = notice.as<MemberChange>()) follow_excuse(place, *change);
    if (notice.as<ServiceChanged>() == nullptr) return;
    // Judges a return when it happens, not at the next full second.
    for (Place owner = 0; owner < health_.size(); ++owner) {
      if (silent_.contains({place, owner}) && hands_out(place, owner)) check_silence(place, owner, false);
    }
    auto entry = handed_out_.lower_bound({place, 0});
    while (entry != handed_out_.end() && entry->first.first == place) {
      note_time_since(entry->second);
      entry = hands_out(place, entry->first.second) ? std::next(entry) : handed_out_.erase(entry);
    }
  }

  void on_input(Place place) override {
    if (place < health_.size()) acted_[place] = agents_.clock();
  }

  void each_second() override {
    for (const auto& [pair, since] : handed_out_) note_time_since(since);
    for (Place place = 0; place < agents_.cluster().size() && !health_.empty(); ++place) {
      if (agents_.runs(place)) check_instances(place);
    }
    for (const auto& [owner, stop] : stops_) check_stop(owner, stop);
    // With heartbeats, an observer may learn of the next run without a notice.
    std::erase_if(unchecked_, [&](const auto& entry) {
      const auto [place, owner] = entry.first;
      const auto member = agents_.runs(place) ? agents_.node(place).member(name_of(owner)) : std::nullopt;
      return member && member->incarnation > entry.second.incarnation;
    });
    for (auto& [pair, unchecked] : unchecked_) {
      Duration& age = unchecked.age;
      if (!agents_.runs(pair.first) || agents_.cluster().is_up(pair.second) ||
          is_slow(agents_.plan(), pair.first, agents_.clock()))
        continue;
      if ((age += std::chrono::seconds(1)) >= kUncheckedOutMax && hands_out(pair.first, pair.second))
        agents_.found(pair.first, "an instance that nobody checks is out within seconds", name_of(pair.second));
    }
  }

  std::string disagreement(const std::vector<Place>& together) override {
    for (const Place place : together) {
      for (Place owner = 0; owner < health_.size(); ++owner) {
        const bool is_here = std::ranges::binary_search(together, owner);
        if (!is_here && agents_.runs(owner)) continue;
        const bool is_healthy = is_here && health_[owner] == Health::passing;
        if (hands_out(place, owner) == is_healthy) continue;
        return name_of(place) + (is_healthy ? " leaves out the healthy" : " hands out the dead") + " instance of " +
               name_of(owner);
      }
    }
    return {};
  }

  void fill(ClusterReport& report) override { report.dead_instance_max = dead_max_; }

 private:
  struct Unchecked {
    Incarnation incarnation;  // of the run that has stopped
    Duration age{};           // for how long the observer has known that
  };
  using RunId = std::pair<std::uint64_t, std::uint64_t>;  // generation and life of a member's values
  struct Silent {
    Duration since{};
    RunId run;
  };
  struct Stop {
    Duration since{};
    bool service_ends = false;
    std::vector<Place> observers;  // that handed out its instance
  };

  void offer(Place place) {
    ServiceInstance instance{.service = kOffered, .port = port_of(place), .health = health_[place]};
    instance.listens = has_listener(place);
    agents_.ask(place, RegisterService{instance});
  }
  static bool has_listener(Place place) { return place % 3 != 2; }
  static std::uint16_t port_of(Place place) { return static_cast<std::uint16_t>(place + 1); }

  bool hands_out(Place place, Place owner) const {
    return std::ranges::any_of(agents_.node(place).read(ReadInstances{name_of(owner)}), [](const auto& instance) {
      return instance.service == kOffered && instance.overall() != Health::critical;
    });
  }

  void follow_death(Place owner) {
    for (Place place = 0; place < agents_.cluster().size(); ++place) {
      if (place != owner && agents_.runs(place) && hands_out(place, owner))
        handed_out_.try_emplace({place, owner}, agents_.clock());
    }
  }
  void note_time_since(Duration since) {
    dead_max_ = std::max(dead_max_.value_or(Duration{}), agents_.clock() - since);
  }

  // A node that has heard of the restart needs nobody else, so its timer is checked under all faults.
  void follow_excuse(Place place, const MemberChange& change) {
    using What = MemberChange::What;
    for (Place owner = 0; owner < health_.size(); ++owner) {
      if (change.member.name != name_of(owner) || change.what == What::suspected || change.what == What::confirmed)
        continue;
      if (change.what != What::excused) {
        unchecked_.erase({place, owner});
      } else if (change.evidence.source == Evidence::Source::restarts && !agents_.runs(owner) &&
                 hands_out(place, owner)) {
        unchecked_.try_emplace({place, owner}, Unchecked{change.member.incarnation});
      }
    }
  }

  void check_stop(Place owner, const Stop& stop) {
    if (agents_.cluster().is_up(owner) || !is_only_stop(agents_.plan(), owner, stop.since, agents_.clock())) return;
    const Duration age = agents_.clock() - stop.since;
    const bool refuses = stop.service_ends && has_listener(owner);
    for (const Place place : stop.observers) {
      if (!agents_.runs(place)) continue;
      if (hands_out(place, owner)) {
        if (age >= (refuses ? kRefusedOutMax : kUncheckedOutMax))
          agents_.found(place, "an instance that nobody checks is out within seconds", name_of(owner));
      } else if (!refuses && age < std::min(kStaysInMin, agents_.config(place).crash.pause_max) &&
                 health_[owner] == Health::passing &&
                 zone_of(agents_.plan(), place) == zone_of(agents_.plan(), owner)) {
        agents_.found(place, "a healthy instance stays in during a quick restart", name_of(owner));
      }
    }
  }

  // Only a sign of life brings an instance back; a timer does not.
  void check_silence(Place place, Place owner, bool is_out) {
    if (agents_.runs(owner)) {
      silent_.erase({place, owner});
    } else if (is_out) {
      silent_.try_emplace({place, owner}, Silent{agents_.clock(), run_known_to(place, owner)});
    } else if (const auto entry = silent_.extract({place, owner})) {
      const Silent& silent = entry.mapped();
      if (agents_.clock() - acted_[owner] > kLastWordsMax && !has_met_new_run(place, owner, silent) &&
          is_only_victim(agents_.plan(), owner, silent.since, agents_.clock()))
        agents_.found(place, "an instance stays out while its member is silent", name_of(owner));
    }
  }

  // The first values of a run are its sign of life, and a comparison may bring them seconds late. If that run has
  // crashed and nobody has noticed yet, the observer cannot tell it from a member that runs.
  bool has_met_new_run(Place place, Place owner, const Silent& silent) const {
    const auto member = agents_.node(place).member(name_of(owner));
    return run_known_to(place, owner) != silent.run && !stops_.contains(owner) && member &&
           member->status == Status::alive;
  }

  RunId run_known_to(Place place, Place owner) const {
    const auto state = agents_.node(place).read(ReadState{name_of(owner)});
    return state ? RunId(state->generation, state->life) : RunId();
  }

  void check_instances(Place place) {
    const Node& node = agents_.node(place);
    const auto view = node.read(ReadService{kOffered});
    if (view == nullptr) return;
    for (const FoundInstance& instance : view->instances) {
      const Place owner = instance.port - std::size_t{1};
      const auto member = node.member(instance.member);
      if (!member || instance.member != name_of(owner))
        return agents_.found(place, "an instance belongs to the member that registered it", instance.member);
      const bool is_out = instance.member_health == Health::critical;
      check_silence(place, owner, is_out);
      if (!is_out && (member->status == Status::failed || member->unreachable_since))
        agents_.found(place, "instances of failed and unreachable members are critical", instance.member);
      if (!is_out || member->status != Status::alive || member->unreachable_since || !agents_.runs(owner) ||
          is_disturbed(agents_.plan(), agents_.clock(), place, owner)) {
        left_out_.erase({place, owner});
      } else if ((left_out_[{place, owner}] += std::chrono::seconds(1)) == kHealthyAgainMax) {
        agents_.found(place, "the instance of a healthy member is handed out", instance.member);
      }
    }
  }

  std::vector<Health> health_;  // what the check of each instance finds
  // By observer and owner: since when a dead instance is handed out, and for how long a healthy one is not.
  std::map<std::pair<Place, Place>, Duration> handed_out_;
  std::map<std::pair<Place, Place>, Duration> left_out_;
  std::map<std::pair<Place, Place>, Unchecked> unchecked_;
  std::map<std::pair<Place, Place>, Silent> silent_;  // since when it leaves out a member that does not run
  std::map<Place, Duration> acted_;                   // when each owner last handled an input
  std::optional<Duration> dead_max_;
  std::map<Place, Stop> stops_;  // members that were told to end
  unsigned stop_count_ = 0;
};

}  // namespace

std::unique_ptr<Feature> health_feature(Agents& agents) { return std::make_unique<ServiceHealth>(agents); }

}  // namespace hearsay::sim
