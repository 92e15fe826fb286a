// The faults that can happen in a simulated cluster. sim/faults/fault_injector applies them to the nodes and the
// network.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "hearsay/time.h"
#include "sim/driver/network.h"

namespace hearsay::sim {

// One fault, at a time of the plan's clock.
struct Fault {
  enum class What : std::uint8_t {
    crash,         // the process of `place` ends forever
    restart,       // it crashes and is back after `lasts`, with what its disk has kept
    wipe,          // like restart, but its disk is lost
    pause,         // SIGSTOP for `lasts`
    cut,           // the nodes `other` .. `place` and all others cannot reach each other for `lasts`
    one_way,       // what `place` sends to `other` is lost for `lasts`
    leave,         // it leaves, and its process ends
    tags,          // it publishes another tag
    loss,          // this share of all datagrams is lost for `lasts`
    flap,          // like cut, but cut and healed in turn, each for `amount`
    swizzle,       // the links between `other` .. `place` and all others are cut one after another, then healed in
                   // another order; all is over after `lasts`
    slow,          // each input of `place` takes `amount`, for `lasts`
    jump,          // the wall clock of `place` is set forward by `amount` (back: negative)
    drift,         // the clocks of `place` run fast by `ppm` millionths (slow: negative) for `lasts`
    corrupt,       // in this share of all datagrams a bit is flipped, for `lasts`
    mass_restart,  // this share of the nodes ends in order at moments within `amount`, and each is back after
                   // `lasts`
    join_storm,    // `count` new nodes join at once
    lose_disk,     // what `place` kept on disk is gone, and it will miss it at its next start
    write,         // it writes its own state: sets, deletes, lets a key expire, one or several at once
    power_off,     // the machine of `place` loses its power, forever or for `lasts`; its disk survives
    dump,          // it crashes, and its memory is gone only after `amount`: until then its kernel accepts streams
    reject,        // a firewall around the nodes `other` .. `place` refuses everything, for `lasts`
    event,         // it sends a user event, now and then one that is larger than a packet
    query,         // it asks all members something, or one of them
    kv,            // it writes the shared configuration: like `write`, now and then a value larger than a packet
    // The rest needs data directories (sim/cluster/agents).
    stop,            // it ends in order, forever or for `lasts`
    crash_on_write,  // it crashes during one of its writes within `lasts`, and is back after that time
    power_cut,    // this share of the machines loses its power at once. Each is back after `lasts`, within `amount`
    backup,       // its data directory is copied
    restore,      // like restart, but with the last copy of its data directory, or an empty one
    force_leave,  // `place` is told to force the leave of `other`
    prune,        // likewise, and to forget it
    reload,       // it changes some settings
    health,       // the check of its service fails, or passes again
    keys,         // it is given a command that changes the keys of the cluster
    file,         // it announces a file, or deletes one
    rollout,      // it writes a version that all apply in stages, and that may be bad
    deadly_rollout,  // the same with one that switches off the machines that apply it; they are back after `lasts`
    churn,      // `count` short-lived nodes come and go within `lasts`, some with the name or address of another
    full_disk,  // the sync of `place` can write nothing for `lasts`
  };
  What what = What::crash;
  Duration at{};
  Duration lasts{};  // zero: until the end
  Place place = 0;
  Place other = 0;
  double share = 0;
  Duration amount{};
  std::int64_t ppm = 0;
  std::size_t count = 0;
  // Of a group: the first and the last node on the other side of the fault. None: all others.
  std::optional<std::pair<Place, Place>> against{};
};
inline constexpr std::size_t kFaultKinds = static_cast<std::size_t>(Fault::What::full_disk) + 1;
inline bool needs_data_dirs(Fault::What what) { return what >= Fault::What::stop; }

// What a kind of fault needs, and its name in command lines, files and logs.
struct FaultKind {
  enum class Subject : std::uint8_t {
    node,   // `place`
    group,  // the nodes `other` .. `place`
    link,   // from `place` to `other`
    share,  // `share`
    count,  // `count`
  };
  enum class Lasts : std::uint8_t { no, may, must };
  // What else it needs. `amount` is a turn, the time for an input, a jump (may be negative), or the window in
  // which it happens; or `ppm`.
  enum class Extra : std::uint8_t { none, period, takes, by, window, ppm };
  const char* name;
  Subject subject;
  Lasts lasts;
  Extra extra = Extra::none;
};
const FaultKind& kind_of(Fault::What what);
// A process ends and is not started again.
bool is_for_ever(const Fault& fault);
// When it is over, or has happened.
Duration end_of(const Fault& fault);
inline const char* name_of(Fault::What what) { return kind_of(what).name; }
std::optional<Fault::What> fault_named(std::string_view name);

// One thing wrong with a fault. `key` is the field as in plan files: "node", "at", ...
struct FaultError {
  std::string key;
  std::string cause;
  std::string cure;
};
// All that is wrong with the fault in a cluster of this size and a plan of this duration.
std::vector<FaultError> validate_fault(const Fault& fault, std::size_t nodes, Duration duration);

}  // namespace hearsay::sim
