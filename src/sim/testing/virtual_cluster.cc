// Virtual time passes in small steps. Notices of a step are delivered after it, because callbacks may give new
// inputs, and the simulated cluster does not accept any while it runs.
#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "hearsay/testing.h"
#include "hearsay/zones.h"
#include "sim/driver/simulated_cluster.h"

namespace hearsay {

namespace {

constexpr Duration kStep = std::chrono::milliseconds(1);
// How often we check whether the first members have met, and for how long. They need a second.
constexpr Duration kMeetingLook = std::chrono::milliseconds(100);
constexpr Duration kMeetingMax = std::chrono::minutes(1);

// One member, and the program that uses it.
class VirtualMember final : public Membership {
 public:
  VirtualMember(sim::SimulatedCluster& cluster, sim::Place place) : cluster_(cluster), place_(place) {}

  MemberList members() const override {
    using Members = MemberList::Members;
    return MemberList(std::make_shared<const Members>(is_up() ? cluster_.node(place_).members() : Members()));
  }
  std::any read_any(const std::any& question) const override {
    return is_up() ? cluster_.node(place_).read_any(question) : std::any();
  }

  std::function<void()> on_notice(std::function<void(const Notice&)> listener) override {
    const auto listening = std::make_shared<Listener>(std::move(listener));
    listeners_.push_back(listening);
    return [listening] { *listening = nullptr; };
  }
  std::function<void()> subscribe(OnMembers listener) override {
    const auto ended = std::make_shared<bool>(false);
    later([ended, listener, members = members()] {
      if (!*ended) listener(members, nullptr);
    });
    const auto remove = on_notice([this, ended, listener = std::move(listener)](const Notice& notice) {
      const auto* change = notice.as<MemberChange>();
      if (!*ended && (change != nullptr || notice.as<ZoneChanged>() != nullptr)) listener(members(), change);
    });
    return [ended, remove] {
      *ended = true;
      remove();
    };
  }

  std::function<void()> ask_any(std::any command, AnyDone done, AnyPart part) override {
    Waiting waiting{nullptr, std::move(part)};
    if (done) {
      waiting.done = [done = std::move(done)](const CommandDone& end) {
        if (end.error) return done(Failure(*end.error));
        done(std::make_shared<const std::any>(end.answer));
      };
    }
    const CommandId id = give([&](CommandId given) { return Ask(given, std::move(command)); }, std::move(waiting));
    return [this, id] {
      if (waiting_.contains(id.value)) cluster_.command(place_, Withdraw{{}, id});
    };
  }
  void change_tags(Tags set, std::vector<std::string> remove, Done done) override {
    give([&](CommandId id) { return ChangeTags{id, std::move(set), std::move(remove)}; },
         ended_by(std::move(done)));
  }
  void leave(Done done) override {
    give([](CommandId id) { return Leave{id}; }, ended_by(std::move(done)));
  }

  bool is_up() const { return cluster_.is_up(place_); }
  sim::Place place() const { return place_; }

  void crash() {
    if (!is_up()) return;
    cluster_.crash(place_);
    for (const auto& listening : listeners_) *listening = nullptr;
    listeners_.clear();
    waiting_.clear();
    due_.clear();
  }
  void hear(const Notice& notice) {
    if (const auto* end = std::get_if<CommandDone>(&notice.body)) {
      auto waiting = waiting_.extract(end->id.value);
      if (!waiting.empty() && waiting.mapped().done)
        later([done = waiting.mapped().done, end = *end] { done(end); });
    } else if (const auto* part = std::get_if<PartOfAnswer>(&notice.body)) {
      const auto waiting = waiting_.find(part->id.value);
      if (waiting == waiting_.end() || !waiting->second.part) return;
      later([hear = waiting->second.part, part = part->part] { hear(part); });
    } else {
      std::erase_if(listeners_, [](const auto& listening) { return *listening == nullptr; });
      for (const auto& listening : listeners_) {
        later([listening, notice] {
          if (const auto listener = *listening) listener(notice);  // a copy: it may remove itself
        });
      }
    }
  }
  // Runs the callbacks that are due. What they cause is delivered after the next step.
  void run_callbacks() {
    for (std::size_t left = due_.size(); left > 0 && !due_.empty(); --left) {
      const auto next = std::move(due_.front());
      due_.pop_front();
      next();
    }
  }

 private:
  using Listener = std::function<void(const Notice&)>;
  struct Waiting {
    std::function<void(const CommandDone&)> done;
    AnyPart part;
  };

  static Waiting ended_by(Done done) {
    if (!done) return {};
    return {[done = std::move(done)](const CommandDone& end) {
              if (end.error) return done(Failure(*end.error));
              done(end.value);
            },
            nullptr};
  }
  CommandId give(const std::function<Command(CommandId)>& make, Waiting waiting) {
    const CommandId id{++commands_};
    if (is_up()) {
      waiting_.emplace(id.value, std::move(waiting));
      cluster_.command(place_, make(id));
    } else if (waiting.done) {
      later([done = std::move(waiting.done), id] {
        done({id, 0, Error{Errc::wrong_state, "this member has crashed", "start it again"}});
      });
    }
    return id;
  }
  void later(std::function<void()> callback) { due_.push_back(std::move(callback)); }

  sim::SimulatedCluster& cluster_;
  const sim::Place place_;
  std::vector<std::shared_ptr<Listener>> listeners_;  // null: removed
  std::map<std::uint64_t, Waiting> waiting_;          // by command
  std::uint64_t commands_ = 0;
  std::deque<std::function<void()>> due_;
};

}  // namespace

struct VirtualCluster::Impl {
  Impl(const Config& for_all, std::uint64_t seed) : config(for_all), cluster({.seed = seed, .network = {}}) {
    cluster.on_notice = [this](sim::Place place, const Notice& notice) {
      if (place < members.size()) members[place]->hear(notice);
    };
  }

  VirtualMember* find(std::string_view name) {
    const auto found = std::ranges::find_if(
        members, [&](const auto& member) { return cluster.config(member->place()).name == name; });
    return found == members.end() ? nullptr : found->get();
  }
  VirtualMember& at(std::string_view name) {
    if (VirtualMember* member = find(name)) return *member;
    throw_no_value({Errc::not_found, "there is no member \"" + std::string(name) + "\" in this cluster",
                    "start it, or look for a slip in the name"});
  }
  bool have_met() const {
    return std::ranges::all_of(members,
                               [&](const auto& member) { return member->members().size() == members.size(); });
  }

  // The first member that is up and suits; null: there is none.
  template <class Suits>
  const VirtualMember* first_up(Suits suits) const {
    const auto found = std::ranges::find_if(
        members, [&](const auto& member) { return member->is_up() && suits(member->place()); });
    return found == members.end() ? nullptr : found->get();
  }
  // The first member that is up. With a zone, also the first one there, and the first one that is not separated.
  std::vector<std::string> seeds_for(const std::string& zone) const {
    std::vector<std::string> seeds;
    const auto add = [&](const VirtualMember* seed) {
      if (seed == nullptr) return;
      const std::string address = to_string(cluster.config(seed->place()).advertise);
      if (!std::ranges::contains(seeds, address)) seeds.push_back(address);
    };
    add(first_up([](sim::Place) { return true; }));
    if (zone.empty()) return seeds;
    add(first_up([&](sim::Place place) { return cluster.config(place).zone == zone; }));
    add(first_up([&](sim::Place place) { return !separated.contains(place); }));
    return seeds;
  }
  void block(sim::Place first, sim::Place second) {
    cluster.network().block(first, second);
    cluster.network().block(second, first);
  }
  // A new member is behind the cuts that all members of its zone are behind. The first of a zone is outside of all.
  void extend_cuts(sim::Place newcomer) {
    std::vector<sim::Place> mates;
    for (sim::Place place = 0; place < newcomer; ++place) {
      if (cluster.config(place).zone == cluster.config(newcomer).zone) mates.push_back(place);
    }
    const auto is_separated = [&](sim::Place place) { return separated.contains(place); };
    for (sim::Place other = 0; other < newcomer; ++other) {
      const auto is_cut = [&](sim::Place mate) { return cluster.network().is_blocked(mate, other); };
      if (mates.empty() ? is_separated(other) : std::ranges::all_of(mates, is_cut)) block(newcomer, other);
    }
    if (!mates.empty() && std::ranges::all_of(mates, is_separated)) separated.insert(newcomer);
  }

  Config config;
  sim::SimulatedCluster cluster;
  std::vector<std::unique_ptr<VirtualMember>> members;  // by place
  std::set<sim::Place> separated;                       // from all others, by cut()
};

VirtualCluster::VirtualCluster(const std::vector<std::string>& names, const Config& config, std::uint64_t seed)
    : impl_(std::make_unique<Impl>(config, seed)) {
  for (const auto& name : names) start(name);
  while (!impl_->have_met() && impl_->cluster.elapsed() < kMeetingMax) impl_->cluster.run_for(kMeetingLook);
}

VirtualCluster::~VirtualCluster() = default;

Membership& VirtualCluster::operator[](std::string_view name) { return impl_->at(name); }

void VirtualCluster::run_for(Duration duration) {
  const auto run_callbacks = [this] {
    for (std::size_t i = 0; i < impl_->members.size(); ++i) impl_->members[i]->run_callbacks();
  };
  run_callbacks();
  for (Duration left = duration; left > Duration{}; left -= kStep) {
    impl_->cluster.run_for(std::min(left, kStep));
    run_callbacks();
  }
}

void VirtualCluster::crash(std::string_view name) { impl_->at(name).crash(); }

void VirtualCluster::start(const std::string& name) {
  const VirtualMember* member = impl_->find(name);
  start_in(member == nullptr ? impl_->config.zone : impl_->cluster.config(member->place()).zone, name);
}

void VirtualCluster::start_in(const std::string& zone, const std::string& name) {
  auto& [for_all, cluster, members, separated] = *impl_;
  VirtualMember* member = impl_->find(name);
  const std::vector<std::string> seeds = impl_->seeds_for(zone);
  if (member == nullptr) {
    Config config = for_all;
    config.name = name;
    config.zone = zone;
    config.advertise = sim::address_of(members.size());
    // So that a failed join is tried again.
    if (!seeds.empty()) config.contact.seeds = seeds;
    if (const auto errors = validate(config); !errors.empty())
      throw_no_value({Errc::invalid_config, errors[0].key + ": " + errors[0].cause, errors[0].cure});
    member = members.emplace_back(std::make_unique<VirtualMember>(cluster, members.size())).get();
    cluster.add(std::move(config));
    if (!zone.empty()) impl_->extend_cuts(member->place());
  } else if (cluster.config(member->place()).zone != zone) {
    throw_no_value({Errc::wrong_state, "\"" + name + "\" was started in another zone", "choose another name"});
  } else if (!member->is_up()) {
    cluster.restart(member->place());
  } else {
    throw_no_value({Errc::wrong_state, "\"" + name + "\" runs already", "crash it first, or choose another name"});
  }
  if (!seeds.empty()) cluster.command(member->place(), Join{{}, seeds});
}

void VirtualCluster::cut(const std::vector<std::string>& names) {
  std::vector<std::string> all;
  for (const auto& member : impl_->members) all.push_back(impl_->cluster.config(member->place()).name);
  cut_between(names, all);
  for (const auto& name : names) impl_->separated.insert(impl_->at(name).place());
}

void VirtualCluster::cut_between(const std::vector<std::string>& names, const std::vector<std::string>& others) {
  for (const auto& name : names) {
    const sim::Place inside = impl_->at(name).place();
    for (const auto& other : others) {
      if (std::ranges::contains(names, other)) continue;
      impl_->block(inside, impl_->at(other).place());
    }
  }
}

void VirtualCluster::heal() {
  impl_->cluster.network().heal();
  impl_->separated.clear();
}

}  // namespace hearsay
