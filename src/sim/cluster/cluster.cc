#include "sim/cluster/cluster.h"
#include "sim/driver/storm_guard.h"

#include <algorithm>
#include <map>

#include "base/hash.h"
#include "sim/checkers/agreement.h"
#include "sim/checkers/checker.h"
#include "sim/driver/recorder.h"
#include "sim/faults/fault_injector.h"
#include "sim/faults/islands.h"
#include "sim/measure/measure.h"
#include "sim/measure/traffic.h"
#include "sim/measure/zone_meter.h"

namespace hearsay::sim {

namespace {

constexpr Duration kSecond = std::chrono::seconds(1);
std::uint64_t nanoseconds(Duration duration) { return static_cast<std::uint64_t>(duration.count()); }

class Run {
 public:
  Run(const ClusterPlan& plan, const Watch& watch)
      : plan_(plan),
        watch_(watch),
        measurements_(nodes_in_all(plan)),
        injector_(plan, measurements_),
        cluster_(injector_.cluster()) {
    if (plan.zoned) checkers_.push_back(zones_judge_their_own(plan));
    checkers_.push_back(nothing_forgotten_returns());
    if (plan.taped) cluster_.record(*plan.taped, &recorder_);
    if (agents_ != nullptr) {
      agents_->found = [this](Place place, const std::string& promise, const std::string& how) {
        findings_.add(moment() + name_of(place) + ": " + promise + ": " + how);
      };
    }
    injector_.on_start = [this](Place place) {
      for (const auto& checker : checkers_) {
        checker->on_moment(cluster_.elapsed());
        checker->on_start(place);
      }
    };
    injector_.on_crash = [this](Place place) {
      traffic_.take(cluster_, place);
      play_recording(place);
      for (const auto& checker : checkers_) checker->on_end(place);
    };
    injector_.on_fault = [this](const std::string& what) {
      if (watch_.fault) watch_.fault(injector_.clock(), what);
    };
    injector_.on_healed = [this] { note_contacts(); };
    injector_.on_written = [this](Place writer, const std::string& key, const KvVersion& version) {
      measurements_.on_write(writer, cluster_.elapsed(), [this, key, version](Place place) {
        const auto history = cluster_.node(place).read(ReadKvHistory{key});
        return !history.empty() && history.front().version >= version;
      });
    };
    cluster_.on_disk = [this](Place place, const KvToKeep* kept) {
      for (const auto& checker : checkers_) {
        if (const auto wrong = checker->on_disk(place, kept); !wrong.empty()) found(*checker, place, wrong);
      }
    };
    cluster_.on_notice = [this](Place place, const Notice& notice) { heard(place, notice); };
    cluster_.on_input = [this](Place observer) {
      if (agents_ != nullptr) agents_->on_input(observer);
      if (measurements_.seeks_returned()) seek_returned(observer);
      if (measurements_.seeks_writes()) measurements_.seek_writes(observer, cluster_.elapsed());
    };
    cluster_.on_sent = [this](Place from, Place to, ByteView bytes, bool lost) {
      trace_.add(nanoseconds(cluster_.elapsed()));
      trace_.add(from << 33 | to << 1 | (lost ? 1 : 0));
      trace_.add(base::quick_hash(bytes));
      storm_guard_.on_sent(from, cluster_.elapsed(), cluster_.size());
      if (agents_ != nullptr) agents_->on_datagram(from, to, bytes);
      if (watch_.datagram) watch_.datagram(injector_.clock(), joining_, from, to, bytes, lost);
    };
  }

  ClusterReport run(const std::function<bool(double)>& on_progress) {
    try {
      injector_.start();
      settle(on_progress);
      measure(on_progress);
      wait_for_agreement();
      finish();
    } catch (const StormGuard::Storm& storm) {
      findings_.add(moment() + cluster_.config(storm.sender).name + ": no storm of packets: the run ends here");
      report_.violations = findings_.all();
      report_.interrupted = true;
    }
    return std::move(report_);
  }

 private:
  bool complete() {
    for (Place place = 0; place < plan_.nodes; ++place) {
      const auto info = cluster_.node(place).info();
      if (info.members[static_cast<std::size_t>(Status::alive)] != plan_.nodes) return false;
    }
    return true;
  }

  void settle(const std::function<bool(double)>& on_progress) {
    constexpr Duration kLook = std::chrono::milliseconds(100);
    Place look_at = 0;
    while (cluster_.elapsed() < plan_.settle_max) {
      cluster_.run_for(kLook);
      if (!on_progress(0)) {
        report_.interrupted = true;
        return;
      }
      // If one node is not complete yet, the others need no check.
      const auto& info = cluster_.node(look_at % plan_.nodes).info();
      if (info.members[static_cast<std::size_t>(Status::alive)] != plan_.nodes) continue;
      ++look_at;
      if (complete()) {
        report_.settled = true;
        report_.settle_time = cluster_.elapsed();
        // The rumors of the join are still being sent, but a cluster at rest is to be measured.
        cluster_.run_for(10 * kSecond);
        return;
      }
    }
  }

  void measure(const std::function<bool(double)>& on_progress) {
    if (!report_.interrupted && !on_progress(0)) report_.interrupted = true;
    injector_.begin();
    joining_ = false;
    measurements_.begin(cluster_.elapsed());
    traffic_.begin(cluster_);
    zones_.count_from(cluster_.network());
    Duration done{};
    while (done < plan_.duration && !report_.interrupted) {
      const Duration next = std::min(plan_.duration, (done / kSecond + 1) * kSecond);
      injector_.run_until(next);
      if (agents_ != nullptr) agents_->each_second();
      done = next;
      traffic_.sample(cluster_, done);
      if (done == plan_.count_from) {
        traffic_.count_from(cluster_);
        zones_.count_from(cluster_.network());
        measurements_.count_from(cluster_.elapsed());
      } else if (done == plan_.count_until) {
        traffic_.count_until(cluster_);
        zones_.count_until(cluster_.network());
        measurements_.count_until(cluster_.elapsed());
      }
      if (done / kSecond % 10 == 0) look();
      const double share = static_cast<double>(done.count()) / static_cast<double>(plan_.duration.count());
      if (!on_progress(share) && done < plan_.duration) report_.interrupted = true;
    }
    zones_.count_until(cluster_.network());
    report_.measured = done;
    report_.counted_from = done >= plan_.count_from ? plan_.count_from : Duration{};
    report_.counted_until = std::min(plan_.count_until.value_or(done), done);
  }

  void finish() {
    traffic_.end(cluster_, report_);
    measurements_.end(cluster_.elapsed(), report_);
    report_.datagrams = cluster_.network().datagrams();
    report_.network = cluster_.network().counts();
    report_.zones = zones_.results();
    report_.simulated = cluster_.elapsed();
    look();
    if (plan_.taped && cluster_.is_up(*plan_.taped)) play_recording(*plan_.taped);
    if (judged_at_ != cluster_.elapsed()) judge_agreement();
    if (agents_ != nullptr) agents_->fill(report_);
    report_.violations = findings_.all();
    report_.trace_hash = trace_.value();
  }

  bool runs(Place place) const { return injector_.runs(place); }

  void wait_for_agreement() {
    const Duration end = plan_.duration + plan_.patience;
    while (!report_.interrupted && injector_.clock() < end) {
      judge_agreement();
      if (report_.avoidable.empty()) return;
      injector_.run_until(injector_.clock() + kSecond);
      if (agents_ != nullptr) agents_->each_second();
    }
  }

  void judge_agreement() {
    judged_at_ = cluster_.elapsed();
    report_.disagreement.clear();
    report_.avoidable.clear();
    std::vector<std::optional<Member>> claims(cluster_.size());
    std::vector<std::optional<NodeState>> states(cluster_.size());
    for (Place place = 0; place < cluster_.size(); ++place) {
      if (!runs(place)) continue;
      claims[place] = cluster_.node(place).info().self;
      states[place] = cluster_.node(place).read(ReadState{claims[place]->name});
    }
    const bool any_state = std::ranges::any_of(states, [](const auto& state) { return state.has_value(); });
    const auto place_of = [this](std::string_view name) { return injector_.place_of(name); };
    note_contacts();
    for (Place place = 0; place < cluster_.size(); ++place) {
      if (!runs(place)) continue;
      const auto& config = cluster_.config(place);
      const bool majority = config.family == Family::heartbeat && config.heartbeat.verdict == VerdictRule::majority;
      const View view{place, cluster_.node(place).members(), majority};
      const auto wrong = disagreement_of(view, claims, place_of);
      if (report_.disagreement.empty()) report_.disagreement = wrong;
      if (!report_.avoidable.empty()) continue;
      // A node can contact every node that it knows. So if it agrees with all, it agrees with its island.
      if (!wrong.empty()) report_.avoidable = disagreement_of(view, claims_on_island(claims, place), place_of);
      if (report_.avoidable.empty()) report_.avoidable = difference_to_first(place);
      if (!any_state && cluster_.node(place).info().of<StateFigures>().members == 0) continue;
      for (Place owner = 0; owner < cluster_.size() && report_.avoidable.empty(); ++owner) {
        if (!claims[owner] || !islands_.share(place, owner)) continue;
        report_.avoidable =
            disagreement_of(place, cluster_.node(place).read(ReadState{claims[owner]->name}), states[owner]);
      }
    }
    if (agents_ != nullptr && report_.avoidable.empty()) {
      report_.avoidable = disagreement_of_features();
      if (report_.disagreement.empty()) report_.disagreement = report_.avoidable;
    }
    report_.agreed = report_.disagreement.empty();
  }

  std::string disagreement_of_features() {
    std::map<Place, std::vector<Place>> islands;
    for (Place place = 0; place < cluster_.size(); ++place) {
      if (runs(place)) islands[first_on_island_of(place)].push_back(place);
    }
    for (const auto& [first, together] : islands) {
      if (auto wrong = agents_->disagreement(together); !wrong.empty()) return wrong;
    }
    return {};
  }

  Place first_on_island_of(Place place) const {
    Place first = 0;
    while (first < place && !(runs(first) && islands_.share(first, place))) ++first;
    return first;
  }

  // Compared with the first node on its island.
  std::string difference_to_first(Place place) const {
    const auto events_of = [this](Place who) { return cluster_.node(who).read(ReadEvents{}); };
    const auto entries_of = [this](Place who) { return cluster_.node(who).read(ListKv{.values = false}); };
    const Place first = first_on_island_of(place);
    if (first == place) return {};
    const auto missing = disagreement_of(place, events_of(place), first, events_of(first));
    return missing.empty() ? disagreement_of(place, entries_of(place), first, entries_of(first)) : missing;
  }

  std::vector<std::optional<Member>> claims_on_island(std::vector<std::optional<Member>> claims,
                                                      Place place) const {
    for (Place other = 0; other < cluster_.size(); ++other) {
      if (!islands_.share(place, other)) claims[other] = std::nullopt;
    }
    return claims;
  }

  // Whether this node should know all other such nodes in the end, whatever its table says: it is one of the first,
  // keeps its data directory, and nobody removes or forgets it.
  bool stays_known(Place place) const {
    using What = Fault::What;
    if (agents_ == nullptr || place >= plan_.nodes || plan_.config.serf.forget_after <= injector_.clock())
      return false;
    return std::ranges::none_of(plan_.faults, [&](const Fault& fault) {
      if (fault.what == What::force_leave || fault.what == What::prune) return fault.other == place;
      const bool forgets = fault.what == What::wipe || fault.what == What::restore ||
                           fault.what == What::lose_disk || fault.what == What::leave;
      return forgets && fault.place == place;
    });
  }

  // Notes which nodes could contact each other now: members that have not left, a seed, a peer to join.
  void note_contacts() {
    const auto meet = [this](Place first, Place second) {
      if (runs(first) && runs(second)) islands_.meet(first, second);
    };
    for (Place place = 0; place < cluster_.size(); ++place) {
      if (islands_.are_one(cluster_.size())) return;
      if (!runs(place)) continue;
      for (const Place contact : injector_.contacts(place)) meet(place, contact);
      for (Place other = 0; other < place && stays_known(place); ++other) {
        if (stays_known(other)) meet(place, other);
      }
      for (const Member& member : cluster_.node(place).members()) {
        const auto known = member.status == Status::left ? std::nullopt : injector_.place_of(member.name);
        if (known) meet(place, *known);
      }
    }
  }

  // A run of the recorded node is over.
  void play_recording(Place place) {
    if (!plan_.taped || place != *plan_.taped) return;
    if (const auto wrong = recorder_.replay(&cluster_.node(place)); !wrong.empty()) {
      findings_.add(moment() + cluster_.config(place).name +
                    ": checkpoint and replay equal the original: " + wrong);
    }
  }

  void look() {
    for (Place place = 0; place < cluster_.size(); ++place) {
      if (!cluster_.is_up(place)) continue;
      for (const auto& checker : checkers_) {
        if (const auto wrong = checker->look(cluster_, place); !wrong.empty()) found(*checker, place, wrong);
      }
    }
  }

  // In the plan's time, as for `hearsay sim replay`.
  std::string moment() const {
    const auto ms = injector_.clock() / std::chrono::milliseconds(1);
    return std::to_string(ms) + (joining_ ? " ms, joining: " : " ms: ");
  }

  void found(const Checker& checker, Place place, const std::string& what) {
    findings_.add(moment() + cluster_.config(place).name + ": " + checker.name() + ": " + what);
  }

  void seek_returned(Place observer) {
    const Node& node = cluster_.node(observer);
    seen_version_.resize(cluster_.size());
    if (std::exchange(seen_version_[observer], node.members_version()) == node.members_version()) return;
    measurements_.seek_returned(observer, cluster_.elapsed(), [&](Place subject) -> std::optional<Incarnation> {
      const auto member = node.member(cluster_.config(subject).name);
      return member ? std::optional(member->incarnation) : std::nullopt;
    });
  }

  void check_state(Place observer, const std::string& owner) {
    const Node& node = cluster_.node(observer);
    NodeState state = node.read(ReadState{owner}).value_or(NodeState{});
    state.member = owner;
    // Checkers begin again after an empty state. That is right only if the owner is down: its values may then be
    // dropped for room.
    const auto member = node.member(owner);
    const bool is_down = !member || member->status == Status::failed || member->status == Status::left;
    if (state.generation == 0 && !is_down) return;
    for (const auto& checker : checkers_) {
      if (const auto wrong = checker->on_state(observer, state); !wrong.empty()) found(*checker, observer, wrong);
    }
  }

  void heard(Place observer, const Notice& notice) {
    trace_.add(nanoseconds(cluster_.elapsed()));
    trace_.add(observer);
    trace_.add(describe(notice));
    if (watch_.notice) watch_.notice(injector_.clock(), joining_, observer, notice);
    injector_.heard(observer, notice);
    for (const auto& checker : checkers_) checker->on_notice(cluster_.config(observer), notice);
    if (!joining_) zones_.on_notice(injector_.clock(), notice);
    if (const auto* defunct = std::get_if<Defunct>(&notice.body)) {
      findings_.add(moment() + cluster_.config(observer).name + ": defunct: " + defunct->why);
    }
    if (const auto* changed = notice.as<StateChanged>()) check_state(observer, changed->member);
    if (const auto* event = notice.as<UserEvent>()) {
      for (const auto& checker : checkers_) {
        if (const auto wrong = checker->on_event(observer, *event); !wrong.empty())
          found(*checker, observer, wrong);
      }
    }
    const auto* change = std::get_if<MemberChange>(&notice.body);
    if (change == nullptr) return;
    for (const auto& checker : checkers_) {
      checker->on_moment(cluster_.elapsed() - cluster_.input_delay(observer));
      const auto wrong = checker->on_change(observer, *change);
      if (!wrong.empty()) found(*checker, observer, wrong + ", says: " + describe(notice));
    }
    const auto subject = injector_.place_of(change->member.name);
    if (subject) measurements_.on_change(observer, *subject, *change, cluster_.elapsed());
  }

  const ClusterPlan& plan_;
  const Watch& watch_;
  Recorder recorder_;
  bool joining_ = true;
  Measurements measurements_;
  FaultInjector injector_;
  SimulatedCluster& cluster_;
  Agents* agents_ = injector_.agents();
  TrafficMeter traffic_;
  ZoneMeter zones_;
  base::Hasher trace_;
  std::vector<std::unique_ptr<Checker>> checkers_ = all_checkers(plan_.config.family);
  Findings findings_;
  StormGuard storm_guard_;
  Islands islands_;
  Duration judged_at_{-1};
  std::vector<std::uint64_t> seen_version_;  // of each node's members, at the last check for restarted nodes
  ClusterReport report_;
};

}  // namespace

ClusterReport run_cluster(const ClusterPlan& plan, const std::function<bool(double done)>& on_progress,
                          const Watch& watch) {
  return Run(plan, watch).run(on_progress);
}

}  // namespace hearsay::sim
