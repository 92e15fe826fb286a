#include "agent/serf/config/snapshot.h"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include "api/text.h"
#include "base/words.h"
#include "runtime/disk/data_dir.h"

namespace hearsay::agent {
namespace {

// Serf compacts the file at 256 bytes for each member.
constexpr std::uintmax_t kSnapshotBytesMax = std::uintmax_t{64} << 20;
constexpr std::uint64_t kSnapshotClockMax = std::uint64_t{1} << 62;
constexpr std::string_view kSnapshotRecords[] = {
    "alive: ", "not-alive: ", "clock: ", "event-clock: ", "query-clock: ", "coordinate: ", "leave", "#"};

struct SnapshotClock {
  std::uint64_t highest = 0;
  // Serf records nothing while it leaves, but still runs handlers. So a leave makes the clock useless.
  bool is_exact = false;
};

struct SerfSnapshot {
  std::map<std::string, Address> alive;
  bool left = false;
  SnapshotClock members;
  SnapshotClock events;
  SnapshotClock queries;
};

bool take_snapshot_clock(std::string_view text, SnapshotClock& clock) {
  const auto time = base::to_number<std::uint64_t>(text);
  if (!time || *time > kSnapshotClockMax) return false;
  clock.highest = std::max(clock.highest, *time);
  clock.is_exact = *time > 0;
  return true;
}

// False: the line is no record.
bool take_snapshot_line(std::string_view line, bool rejoin_after_leave, SerfSnapshot& snapshot) {
  const auto take = [&](std::string_view word) {
    const bool found = line.starts_with(word);
    if (found) line.remove_prefix(word.size());
    return found;
  };
  if (take("alive: ")) {
    const std::size_t space = line.rfind(' ');  // names may have spaces
    if (space == std::string_view::npos || space == 0) return false;
    const auto address = parse_address(line.substr(space + 1), 0);
    if (!address || address->port == 0) return false;
    snapshot.alive[std::string(line.substr(0, space))] = *address;
    snapshot.left = false;
    return true;
  }
  if (take("not-alive: ")) {
    snapshot.alive.erase(std::string(line));
    return true;
  }
  if (take("clock: ")) return take_snapshot_clock(line, snapshot.members);
  if (take("event-clock: ")) return take_snapshot_clock(line, snapshot.events);
  if (take("query-clock: ")) return take_snapshot_clock(line, snapshot.queries);
  if (line != "leave") return line.empty() || take("coordinate: ") || take("#");
  snapshot.events.is_exact = false;
  snapshot.left = !rejoin_after_leave;
  if (snapshot.left) snapshot.alive.clear();
  return true;
}

// A crash may cut the last record, which Serf ignores as well.
bool is_cut_record(std::string_view line) {
  return std::ranges::any_of(
      kSnapshotRecords, [&](std::string_view word) { return word.starts_with(line) || line.starts_with(word); });
}

Result<SerfSnapshot> read_serf_snapshot(const AgentConfig& config) {
  const std::string& path = config.serf_snapshot;
  const std::string without = "to start without its peers and clocks, add --set serf_snapshot=";
  const auto unreadable = [&](const std::error_code& error) {
    return fail(Errc::io, "cannot read Serf's snapshot " + path + ": " + error.message(),
                "check the path and its permissions; " + without);
  };
  std::error_code error;
  const std::uintmax_t bytes = std::filesystem::file_size(path, error);
  if (error) return unreadable(error);
  if (bytes > kSnapshotBytesMax)
    return fail(Errc::too_large, "Serf's snapshot " + path + " is over 64 MiB", "is it the right file? " + without);
  std::ifstream file(path, std::ios::binary);
  if (!file) return unreadable({errno, std::generic_category()});
  SerfSnapshot snapshot;
  std::size_t number = 0;
  for (std::string line; std::getline(file, line);) {
    if (++number == 1 && line.starts_with("\xef\xbb\xbf")) line.erase(0, 3);
    if (line.ends_with('\r')) line.pop_back();
    if (file.eof() ? is_cut_record(line) : take_snapshot_line(line, config.rejoin_after_leave, snapshot)) continue;
    return fail(Errc::invalid_argument,
                "Serf's snapshot " + path + " is damaged: line " + std::to_string(number) + " is not a record: \"" +
                    api::printable(std::string_view(line).substr(0, 60)) + "\"",
                "remove that line; " + without);
  }
  if (file.bad()) return unreadable(std::make_error_code(std::errc::io_error));
  return snapshot;
}

// None: there is no snapshot, or our state is newer.
Result<std::optional<SerfSnapshot>> read_newer_snapshot(const AgentConfig& config) {
  if (config.serf_snapshot.empty()) return std::optional<SerfSnapshot>();
  std::error_code error;
  const auto theirs = std::filesystem::last_write_time(config.serf_snapshot, error);
  if (error == std::errc::no_such_file_or_directory) return std::optional<SerfSnapshot>();
  if (!error) {
    const auto ours = std::filesystem::last_write_time(config.data_dir + "/" + disk::DataDir::kStateFile, error);
    if (!error && ours >= theirs) return std::optional<SerfSnapshot>();
  }
  auto snapshot = read_serf_snapshot(config);
  if (!snapshot) return Failure(snapshot.error());
  return std::optional(*std::move(snapshot));
}

LamportTime time_after(const SnapshotClock& clock, LamportTime saved) {
  return LamportTime{std::max(saved.value, clock.highest + 1)};
}

void take_snapshot(const SerfSnapshot& snapshot, const AgentConfig& config, disk::SavedState& state) {
  state.left = snapshot.left;
  state.lamport = time_after(snapshot.members, state.lamport);
  // A node that starts at 1 begins at the cluster's present time, unless it is to get old events.
  const bool is_bound = snapshot.events.is_exact || config.node.events.replay;
  state.event_time = is_bound ? time_after(snapshot.events, state.event_time) : LamportTime{1};
  state.query_time = time_after(snapshot.queries, state.query_time);
  state.peers.clear();
  for (const auto& [name, address] : snapshot.alive) {
    if (name != config.node.name && state.peers.size() < disk::kSavedPeersMax)
      state.peers.push_back({name, to_string(address)});
  }
}

}  // namespace

Result<void> check_serf_snapshot(const AgentConfig& config) {
  if (const auto snapshot = read_newer_snapshot(config); !snapshot) return Failure(snapshot.error());
  return {};
}

Result<void> prepare_saved_state(const AgentConfig& config, Log& log) {
  const auto snapshot = read_newer_snapshot(config);
  if (!snapshot) return Failure(snapshot.error());
  if (!*snapshot && !config.rejoin_after_leave) return {};
  const auto dir = disk::DataDir::open(config.data_dir);
  if (!dir) return Failure(dir.error());
  const auto saved = (*dir)->load();
  if (!saved) return {};  // the host reports that, and puts a damaged file aside
  disk::SavedState state = saved->value_or(disk::SavedState());
  if (!*saved) state.name = config.node.name;
  if (!*snapshot && !state.left) return {};
  state.left = false;
  if (*snapshot) take_snapshot(**snapshot, config, state);
  if (auto written = (*dir)->save(state); !written || !*snapshot) return written;
  const std::size_t peers = state.peers.size();
  log.info("continues from Serf's snapshot " + config.serf_snapshot + ": " +
           (state.left ? "that agent had left" : std::to_string(peers) + (peers == 1 ? " peer" : " peers")));
  return {};
}

}  // namespace hearsay::agent
