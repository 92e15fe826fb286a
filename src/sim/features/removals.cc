// Operators remove members by force-leave and prune. As long as a node runs that knows of it, all others follow.
#include <algorithm>
#include <map>
#include <set>

#include "sim/cluster/agents.h"

namespace hearsay::sim {
namespace {

class Removals final : public Feature {
 public:
  using Feature::Feature;

  bool act(const Fault& fault, base::Rng) override {
    const bool prune = fault.what == Fault::What::prune;
    if (!prune && fault.what != Fault::What::force_leave) return false;
    const Place place = fault.place;
    const Place subject = fault.other;
    agents_.say(place, (prune ? "is told to prune " : "is told to force the leave of ") + name_of(subject));
    const auto make = [&](CommandId id) { return ForceLeave{id, name_of(subject), prune}; };
    const bool is_later = knows_last_run(place, subject);
    agents_.command(place, make, [this, place, subject, prune, is_later](const CommandDone& done) {
      if (!done.error && is_later && !agents_.cluster().is_up(subject))
        removals_.push_back({place, subject, prune, {place}});
    });
    return true;
  }

  void on_started(Place place) override {
    std::erase_if(removals_, [&](const Removal& removal) { return removal.subject == place; });
    for (Removal& removal : removals_) removal.knowers.erase(place);
  }

  // A member that has followed a removal can pass it on, too.
  void on_notice(Place place, const Notice& notice) override {
    const auto* change = notice.as<MemberChange>();
    if (change == nullptr || change->evidence.source == Evidence::Source::own_timer) return;
    for (Removal& removal : removals_) {
      const auto followed = removal.prune ? MemberChange::What::forgotten : MemberChange::What::left;
      if (change->member.name == name_of(removal.subject) && change->what == followed)
        removal.knowers.insert(place);
    }
  }

  void on_ended(Place place, bool) override {
    const NodeInfo info = agents_.node(place).info();
    last_runs_[place] = {info.lamport, info.self.incarnation};
  }

  std::string disagreement(const std::vector<Place>& together) override {
    for (const Removal& removal : removals_) {
      if (std::ranges::none_of(together, [&](Place place) { return removal.knowers.contains(place); })) continue;
      for (const Place place : together) {
        const auto member = agents_.node(place).member(name_of(removal.subject));
        if (!member || (!removal.prune && member->status == Status::left)) continue;
        return name_of(place) + " shows " + member->name + " as " + name_of(member->status) + ", but " +
               name_of(removal.by) + (removal.prune ? " has pruned it" : " has forced it to leave");
      }
    }
    return {};
  }

 private:
  // A removal does not count against a later join. Lamport times tell which was later; with heartbeats,
  // generations.
  bool knows_last_run(Place place, Place subject) {
    const LastRun& last = last_runs_[subject];
    if (agents_.plan().config.family == Family::swim) return agents_.node(place).info().lamport >= last.clock;
    const auto member = agents_.node(place).member(name_of(subject));
    return member && member->incarnation >= last.incarnation;
  }

  struct LastRun {
    LamportTime clock{};
    Incarnation incarnation{};
  };
  struct Removal {
    Place by = 0;
    Place subject = 0;
    bool prune = false;
    std::set<Place> knowers;  // in their present runs
  };
  std::vector<Removal> removals_;  // the subject has not started since
  std::map<Place, LastRun> last_runs_;
};

}  // namespace

std::unique_ptr<Feature> removal_feature(Agents& agents) { return std::make_unique<Removals>(agents); }

}  // namespace hearsay::sim
