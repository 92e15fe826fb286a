// Members fire events and wait for them, and handlers run at once for each event that an agent passes on. Checks
// "Events and queries" of docs/guarantees.md.
#include "hearsay/events.h"

#include <algorithm>
#include <map>
#include <set>

#include "sim/cluster/agents.h"
#include "sim/features/calm.h"

namespace hearsay::sim {
namespace {

constexpr const char* kCoalescedName = "burst";
constexpr int kSecondsToNoteJoin = 15;

class HandledEvents final : public Feature {
 public:
  using Feature::Feature;

  void on_started(Place place) override {
    machines_[place].resumed = agents_.disk(place).directory.state->events->waiting;
    machines_[place].runs = true;
    if (!agents_.keeper(place).has_left()) return;
    Machine& machine = machines_[place];
    machine.since.reset();
    machine.owed.clear();
    machine.disturbed_at = fired_;
  }

  void on_directory_replaced(Place place, bool) override { (machines_[place] = {}).disturbed_at = fired_; }

  void on_ended(Place place, bool in_order) override {
    Machine& machine = machines_[place];
    machine.runs = false;
    if (in_order) return owe_known(place);
    machine.disturbed_at = fired_;
    std::erase_if(machine.owed, [](const auto& entry) { return !entry.second.outlives_crash; });
    // A crash between the sync and the start of a handler loses that run. No design does both in one step, and the
    // other order would run it twice.
    const auto& record = agents_.disk(place).directory.state->events->handled;
    std::vector<UserEvent> known = agents_.node(place).read(ReadEvents{});
    known.insert(known.end(), machine.resumed.begin(), machine.resumed.end());
    for (const UserEvent& event : known) {
      const auto is_in = [&](const std::vector<EventId>& ids) {
        return std::ranges::binary_search(ids, id_of(event));
      };
      if (is_in(record) && !is_in(machine.old_record)) settle(machine, event);
    }
  }

  bool act(const Fault& fault, base::Rng rng) override {
    if (fault.what != Fault::What::event) return false;
    const bool coalesce = rng.chance(0.2);
    for (auto left = coalesce ? 1 + rng.bounded(3) : 1; left > 0; --left) {
      FireEvent event{coalesce ? kCoalescedName : "deploy", std::to_string(++fired_), coalesce};
      if (rng.chance(0.2)) event.payload.resize(8 + rng.bounded(4096), 'v');
      const bool waits = rng.chance(0.5);
      agents_.ask(fault.place, event, [this, place = fault.place, event, waits](const CommandDone& done) {
        if (done.error) return agents_.on_refused(place, *done.error);
        on_fired(place, {std::any_cast<const FiredEvent&>(done.answer).time, event.name, event.payload}, waits);
      });
    }
    return true;
  }

  void on_notice(Place place, const Notice& notice) override {
    Machine& machine = machines_[place];
    if (const auto* event = notice.as<UserEvent>()) {
      if (!machine.ran.insert(number_of(*event)).second)
        agents_.found(place, "no handler runs twice for an event", text_of(*event));
      settle(machine, *event);
    } else if (const auto* query = notice.as<QueryAsked>(); query != nullptr && query->name == "load") {
      if (query->ticket != 0 && !machine.queries.insert(query->payload).second)
        agents_.found(place, "no handler runs twice for a query", query->line());
    } else if (const auto* part = notice.as<PartOfAnswer>(); part != nullptr && watched_.contains(part->id.value)) {
      on_counted(std::any_cast<const QueryReply&>(part->part).from, watched_[part->id.value]);
    }
  }

  void each_second() override {
    for (auto& [place, machine] : machines_) {
      if (!agents_.runs(place)) continue;
      check_promise_begins(place);
      if (is_slow(agents_.plan(), place, agents_.clock())) continue;
      machine.old_record = std::exchange(machine.last_record, agents_.disk(place).directory.state->events->handled);
    }
  }

  // The promise begins when the disk knows of the join.
  void on_input(Place place) override {
    Machine& machine = machines_[place];
    if (machine.since || !machine.runs) return;
    const saving::SavedState& saved = *agents_.disk(place).directory.state;
    if (saved.left || saved.events->is_new) return;
    machine.since = agents_.node(place).info().of<EventFigures>().time;
  }

  // The nodes already agree on their recent events, so each knows all that it can get.
  std::string disagreement(const std::vector<Place>& together) override {
    for (const Place place : together) {
      owe_known(place);
      const Machine& machine = machines_[place];
      for (const auto& [number, owed] : machine.owed) {
        const bool is_replaced = owed.event.name == kCoalescedName && owed.event.time <= machine.last_of_burst;
        if (!machine.settled.contains(number) && !is_replaced)
          return name_of(place) + " has not handled " + text_of(owed.event) + ", although " + owed.why;
      }
    }
    return {};
  }

 private:
  struct Owed {
    UserEvent event;
    const char* why;
    bool outlives_crash = false;
  };
  // What has happened with one data directory. Events are known by their numbers.
  struct Machine {
    std::set<std::uint64_t> ran;
    std::set<std::uint64_t> settled;  // those that ran, or that a crash may have lost
    LamportTime last_of_burst{};      // the latest settled one that allows coalescing
    std::map<std::uint64_t, Owed> owed;
    std::set<std::string> queries;     // payloads
    std::optional<LamportTime> since;  // it is a member since then
    std::vector<UserEvent> resumed;    // from its last run; with identities, the node does not list them
    // What its disk named as handled at the last two full seconds. No handler starts that long after the sync.
    std::vector<EventId> last_record;
    std::vector<EventId> old_record;
    bool runs = false;  // and its node has got what the last run has saved
    int seconds_without_promise = 0;
    LamportTime last_fired{};
    std::uint64_t disturbed_at = 0;  // the latest event before its last crash or leave
  };

  static std::uint64_t number_of(const UserEvent& event) { return std::stoull(event.payload); }
  static std::string text_of(const UserEvent& event) {
    return "event " + std::to_string(number_of(event)) + " of time " + std::to_string(event.time.value);
  }

  static void settle(Machine& machine, const UserEvent& event) {
    machine.settled.insert(number_of(event));
    if (event.name == kCoalescedName) machine.last_of_burst = std::max(machine.last_of_burst, event.time);
  }

  // A table may list a member as alive that has crashed. A node that knows only such members has joined nobody.
  bool knows_running_member(Place place) {
    for (Place other = 0; other < agents_.cluster().size(); ++other) {
      const auto member = agents_.node(place).member(name_of(other));
      if (other != place && member && member->status == Status::alive && agents_.runs(other)) return true;
    }
    return false;
  }

  // Otherwise a node could avoid all other checks by never noting its join.
  void check_promise_begins(Place place) {
    Machine& machine = machines_[place];
    const bool is_member = !machine.since && !agents_.node(place).info().has_left && knows_running_member(place);
    const bool should_begin = is_member && is_calm(agents_.plan(), agents_.clock(), agents_.clock());
    machine.seconds_without_promise = should_begin ? machine.seconds_without_promise + 1 : 0;
    if (machine.seconds_without_promise == kSecondsToNoteJoin)
      agents_.found(place, "a member that has joined handles the events from then on", "its disk knows of no join");
  }

  void owe_known(Place place) {
    Machine& machine = machines_[place];
    for (const UserEvent& event : agents_.node(place).read(ReadEvents{})) {
      if (machine.since && event.time >= *machine.since)
        machine.owed.emplace(number_of(event), Owed{event, "it was a member then, and has got it"});
    }
  }

  void on_fired(Place place, const UserEvent& event, bool waits) {
    Machine& machine = machines_[place];
    if (std::exchange(machine.last_fired, event.time) >= event.time)
      agents_.found(place, "a member never confirms two events with one time", text_of(event));
    machine.owed.insert_or_assign(number_of(event), Owed{event, "it has fired it", true});
    if (waits) watched_[agents_.ask(place, WatchEvent{event.time}).value] = event;
  }

  void on_counted(const std::string& member, const UserEvent& event) {
    for (auto& [place, machine] : machines_) {
      if (name_of(place) == member && number_of(event) > machine.disturbed_at)
        machine.owed.emplace(number_of(event), Owed{event, "it was counted as having it"});
    }
  }

  std::uint64_t fired_ = 0;
  std::map<Place, Machine> machines_;
  std::map<std::uint64_t, UserEvent> watched_;  // by command
};

}  // namespace

std::unique_ptr<Feature> event_feature(Agents& agents) { return std::make_unique<HandledEvents>(agents); }

}  // namespace hearsay::sim
