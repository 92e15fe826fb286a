#include "agent/checks/machine.h"

#include <algorithm>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <map>
#include <optional>
#include <utility>

#include "agent/checks/machine_figures.h"
#include "agent/checks/machine_judge.h"
#include "runtime/net/background_task.h"
#include "runtime/net/clock.h"

namespace hearsay::agent {
namespace {

constexpr std::chrono::seconds kBeat{1};
constexpr unsigned kBeatsPerLook = 10;
constexpr std::chrono::seconds kDiskPatience{10};

}  // namespace

bool is_among(const MachineCheck& check, const std::vector<std::string>& names) {
  return std::ranges::find(names, std::string_view(check.id).substr(kMachineCheckId.size())) != names.end();
}

Health health_of(const MachineCheck& check, bool counts) {
  const Health found = check.found.health;
  if (!counts) return std::min(found, Health::warning);
  const bool has_two_levels = check.id == "machine:disk" || check.id == "machine:memory";
  return has_two_levels || found == Health::passing ? found : Health::critical;
}

struct Machine::Impl : std::enable_shared_from_this<Machine::Impl> {
  struct SystemFigures {
    MemoryFigures memory;
    std::optional<LoadFigures> load;
  };

  Impl(boost::asio::io_context& loop, std::string path, std::function<void()> to)
      : disk(std::move(path)), changed(std::move(to)), timer(loop), disk_reader(loop), system_reader(loop) {}

  void wait(std::chrono::seconds pause) {
    timer.expires_after(pause);
    timer.async_wait([weak = weak_from_this()](const boost::system::error_code& cancelled) {
      const auto self = weak.lock();
      if (self && !cancelled) self->on_beat();
    });
  }

  void on_beat() {
    const Duration late = std::chrono::steady_clock::now() - timer.expiry();
    wait(kBeat);
    set("machine:agent", "Agent", delays.on_beat(late));
    if (beats++ % kBeatsPerLook == 0) measure();
  }

  void measure() {
    set("machine:clock", "Clock", jumps.look(clock.now()));
    if (!disk.empty()) look_at_disk();
    if (system_reader.busy()) return;
    const auto read = [] { return SystemFigures{read_memory(), read_load()}; };
    system_reader.run(read, kDiskPatience, [this](const std::optional<SystemFigures>& found) {
      if (!found) return;
      set("machine:memory", "Memory", memory.take(judge_memory(found->memory, health_of("machine:memory"))));
      if (found->load) set("machine:load", "Load", judge_load(*found->load, health_of("machine:load")));
    });
  }

  void look_at_disk() {
    if (disk_reader.busy()) return;  // it still hangs, which was said
    disk_reader.run([path = disk] { return read_disk(path); }, kDiskPatience,
                    [this](const std::optional<DiskFigures>& found) {
                      if (!found && !disk_reader.busy()) return;  // there was no thread to ask
                      const DiskFigures hangs{"the disk of " + disk + " does not answer"};
                      set("machine:disk", "Disk of " + disk,
                          judge_disk(found.value_or(hangs), health_of("machine:disk")));
                    });
  }

  Health health_of(const std::string& id) const {
    const auto found = checks.find(id);
    return found == checks.end() ? Health::passing : found->second.found.health;
  }

  void set(const std::string& id, const std::string& name, Probed found) {
    const auto [entry, is_new] = checks.try_emplace(id, MachineCheck{id, name, found});
    const bool differs = is_new || entry->second.found.health != found.health;
    entry->second.found = std::move(found);
    // The call may destroy the machine's owner, and this with it.
    const auto self = shared_from_this();
    if (const auto call = changed; differs && call) call();
  }

  const std::string disk;         // empty: none
  std::function<void()> changed;  // null: nobody wants to know any more
  std::map<std::string, MachineCheck> checks;
  boost::asio::steady_timer timer;
  unsigned beats = 0;
  TimerDelays delays;
  net::SystemClock clock;
  ClockJumps jumps;
  SteadyHealth memory;
  net::BackgroundTask<DiskFigures> disk_reader;
  net::BackgroundTask<SystemFigures> system_reader;
};

Machine::Machine(boost::asio::io_context& loop, std::string disk, std::function<void()> changed)
    : impl_(std::make_shared<Impl>(loop, std::move(disk), std::move(changed))) {
  impl_->wait(std::chrono::seconds(0));
}

Machine::~Machine() { impl_->changed = nullptr; }

std::vector<MachineCheck> Machine::checks() const {
  std::vector<MachineCheck> all;
  for (const auto& [id, check] : impl_->checks) all.push_back(check);
  return all;
}

}  // namespace hearsay::agent
