// The first ClusterPlan::services nodes each offer an instance of one service, whose check may fail. Checks
// "Guarantees and limits" of docs/services.md, and measures for how long dead instances are handed out.
#include <algorithm>
#include <map>
#include <set>

#include "hearsay/catalogue.h"
#include "sim/agents.h"

namespace hearsay::sim {
namespace {

constexpr const char* kOffered = "app";
// For this long after a fault, the instance of a healthy member may still be out.
constexpr Duration kHealthyAgainMax = std::chrono::seconds(15);

// Whether a fault may make one of these two nodes doubt the other at this time.
bool is_disturbed(const ClusterPlan& plan, Duration at, Place one, Place other) {
  return std::ranges::any_of(plan.faults, [&](const Fault& fault) {
    if (at < fault.at || at > fault.at + fault.lasts) return false;
    return kind_of(fault.what).subject != FaultKind::Subject::node || fault.place == one || fault.place == other;
  });
}

class ServiceHealth final : public Feature {
 public:
  explicit ServiceHealth(Agents& agents) : Feature(agents), health_(agents.plan().services, Health::passing) {}

  void on_started(Place place) override {
    std::erase_if(handed_out_, [&](const auto& entry) { return entry.first.second == place; });
    if (place < health_.size()) offer(place);
  }

  void on_ended(Place place, bool) override {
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
    if (notice.as<ServiceChanged>() == nullptr) return;
    auto entry = handed_out_.lower_bound({place, 0});
    while (entry != handed_out_.end() && entry->first.first == place) {
      note_time_since(entry->second);
      entry = hands_out(place, entry->first.second) ? std::next(entry) : handed_out_.erase(entry);
    }
  }

  void each_second() override {
    for (const auto& [pair, since] : handed_out_) note_time_since(since);
    for (Place place = 0; place < agents_.cluster().size() && !health_.empty(); ++place) {
      if (agents_.runs(place)) check_instances(place);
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
  void offer(Place place) {
    agents_.ask(place, RegisterService{{.service = kOffered, .port = port_of(place), .health = health_[place]}});
  }
  static std::uint16_t port_of(Place place) { return static_cast<std::uint16_t>(place + 1); }

  bool hands_out(Place place, Place owner) const {
    return std::ranges::any_of(agents_.node(place).read(ReadInstances{name_of(owner)}), [](const auto& one) {
      return one.service == kOffered && one.overall() != Health::critical;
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

  void check_instances(Place place) {
    const Node& node = agents_.node(place);
    const auto view = node.read(ReadService{kOffered});
    if (view == nullptr) return;
    for (const FoundInstance& one : view->instances) {
      const Place owner = one.port - std::size_t{1};
      const auto member = node.member(one.member);
      if (!member || one.member != name_of(owner))
        return agents_.found(place, "an instance belongs to the member that registered it", one.member);
      const bool is_out = one.member_health == Health::critical;
      if (!is_out && (member->status == Status::failed || member->unreachable_since))
        agents_.found(place, "instances of failed and unreachable members are critical", one.member);
      if (!is_out || member->status != Status::alive || member->unreachable_since || !agents_.runs(owner) ||
          is_disturbed(agents_.plan(), agents_.clock(), place, owner)) {
        left_out_.erase({place, owner});
      } else if ((left_out_[{place, owner}] += std::chrono::seconds(1)) == kHealthyAgainMax) {
        agents_.found(place, "the instance of a healthy member is handed out", one.member);
      }
    }
  }

  std::vector<Health> health_;  // what the check of each instance finds
  // By observer and owner: since when a dead instance is handed out, and for how long a healthy one is not.
  std::map<std::pair<Place, Place>, Duration> handed_out_;
  std::map<std::pair<Place, Place>, Duration> left_out_;
  std::optional<Duration> dead_max_;
};

}  // namespace

std::unique_ptr<Feature> health_feature(Agents& agents) { return std::make_unique<ServiceHealth>(agents); }

}  // namespace hearsay::sim
