#include <map>
#include <set>
#include <tuple>

#include "sim/checkers/checker.h"

namespace hearsay::sim {

namespace {

class EventsComeOnce final : public Checker {
 public:
  const char* name() const override { return "each event is heard once"; }

  void on_start(Place place) override { heard_[place].clear(); }

  std::string on_change(Place /*observer*/, const MemberChange& /*change*/) override { return {}; }

  // Members tell events apart in the same way. The simulator's payloads differ (sim/faults/fault_injector), but a
  // flipped bit makes another event if it travels without a checksum, with a ping.
  std::string on_event(Place observer, const UserEvent& event) override {
    if (heard_[observer].insert({event.time, event.name, event.payload}).second) return {};
    return event.line().substr(0, 80) + " is heard again";
  }

 private:
  std::map<Place, std::set<std::tuple<LamportTime, std::string, std::string>>> heard_;
};

}  // namespace

std::unique_ptr<Checker> events_come_once() { return std::make_unique<EventsComeOnce>(); }

}  // namespace hearsay::sim
