// The first ClusterPlan::voters nodes elect one of themselves, and keep their votes on their disks. Checks "Leaders
// and failover" of docs/guarantees.md, and measures for how long nobody leads.
#include <algorithm>
#include <map>
#include <set>

#include "hearsay/leader.h"
#include "hearsay/voting.h"
#include "sim/cluster/agents.h"

namespace hearsay::sim {
namespace {

constexpr const char* kLed = "scheduler";

class VotedLeader final : public Feature {
 public:
  explicit VotedLeader(Agents& agents) : Feature(agents), voters_(agents.plan().voters) {}

  void on_started(Place place) override {
    seen_epochs_.erase(place);
    stand(place, name_of(place) + ":9000");
  }
  void on_stopping(Place place) override { stand(place, ""); }
  void on_ended(Place place, bool) override { end_lead(place); }

  // The manual says to delete the votes of a backup.
  void on_directory_replaced(Place place, bool) override {
    agents_.disk(place).directory.vote.reset();
    if (place < voters_ && 2 * voters_with_votes([](Place) { return true; }) <= voters_) lost_majority_ = true;
  }

  void on_notice(Place place, const Notice& notice) override {
    if (const auto* keep = notice.as<KeepVote>()) {
      SimulatedDisk& disk = agents_.disk(place);
      const auto done = [this, place, number = keep->number] { agents_.ask(place, VoteKept{kLed, number}); };
      disk.write("vote", [&disk, vote = keep->vote] { disk.directory.vote = vote; }, done);
    }
    if (const auto* changed = notice.as<LeaderChanged>(); changed != nullptr && changed->leader.name == kLed) {
      if (std::exchange(seen_epochs_[place], changed->leader.epoch) > changed->leader.epoch)
        agents_.found(place, "an older epoch never replaces a newer one", changed->line());
    }
  }

  void on_input(Place place) override {
    if (place >= voters_) return;
    const auto seen = agents_.node(place).read(ReadLeader{kLed});
    if (!seen || !seen->leads() || seen->member != name_of(place)) return end_lead(place);
    // A node that is late for a deadline, because it is paused or slow, does not know the time yet.
    if (is_late(place) || leader_ == place) return;
    if (leader_ && !is_late(*leader_))
      agents_.found(place, "two never lead at once", "so does " + name_of(*leader_));
    if (seen->epoch != epoch_ || place != last_leader_) {
      if (seen->epoch <= epoch_ && !lost_majority_)
        agents_.found(place, "each leader has a higher epoch", "it leads in " + std::to_string(seen->epoch));
      if (agents_.clock() > Duration{}) ++elections_;
    }
    note_gap();
    leader_ = last_leader_ = place;
    epoch_ = seen->epoch;
  }

  void each_second() override {
    if (leader_ && is_late(*leader_) && !agents_.runs(*leader_)) end_lead(*leader_);
  }

  std::string disagreement(const std::vector<Place>& together) override {
    const auto is_here = [&](Place place) { return std::ranges::binary_search(together, place); };
    if (voters_ == 0 || lost_majority_ || 2 * voters_with_votes(is_here) <= voters_) return {};
    if (!leader_) return "nobody leads, although most voters run";
    for (const Place place : together) {
      const auto seen = agents_.node(place).read(ReadLeader{kLed});
      if (!seen || !seen->leads() || seen->member != name_of(*leader_))
        return name_of(place) + " does not know that " + name_of(*leader_) + " leads";
    }
    return {};
  }

  void fill(ClusterReport& report) override {
    if (voters_ == 0) return;
    note_gap();
    report.leaders = {elections_, gap_max_};
  }

 private:
  void stand(Place place, const std::string& address) {
    if (place >= voters_) return;
    JoinElection join{.name = kLed, .voters = {}, .address = address, .keeps_votes = true};
    for (Place voter = 0; voter < voters_; ++voter) join.voters.names.push_back(name_of(voter));
    join.kept = agents_.disk(place).directory.vote;
    agents_.ask(place, join);
  }

  template <class Counts>
  std::size_t voters_with_votes(Counts counts) {
    std::size_t count = 0;
    for (Place place = 0; place < voters_; ++place)
      count += counts(place) && agents_.disk(place).directory.vote ? 1u : 0u;
    return count;
  }

  bool is_late(Place place) { return agents_.node(place).next_deadline() < agents_.cluster().now(place).steady; }

  void end_lead(Place place) {
    if (leader_ != place) return;
    leader_.reset();
    leaderless_since_ = agents_.clock();
  }
  void note_gap() {
    if (!leader_) gap_max_ = std::max(gap_max_, agents_.clock() - leaderless_since_);
  }

  const std::size_t voters_;
  std::optional<Place> leader_;
  Place last_leader_ = 0;
  std::uint64_t epoch_ = 0;                     // of the last leader
  std::map<Place, std::uint64_t> seen_epochs_;  // in the present run of each node
  // Of the votes. Then nobody can know the last epoch, or what was promised, so the voters must not elect.
  bool lost_majority_ = false;
  std::uint64_t elections_ = 0;
  Duration leaderless_since_{};
  Duration gap_max_{};
};

}  // namespace

std::unique_ptr<Feature> election_feature(Agents& agents) { return std::make_unique<VotedLeader>(agents); }

}  // namespace hearsay::sim
