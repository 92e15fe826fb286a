// The results of a run of a cluster, and a name for each figure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "hearsay/counters.h"
#include "hearsay/member.h"
#include "hearsay/sent.h"
#include "sim/driver/network.h"

namespace hearsay::sim {

// How the others noticed one crash. Times count from the crash and are sorted. Observers are the nodes that ran
// without a stop from the crash to the end. An observer that had already shown the member so counts as zero.
struct Detection {
  Place place = 0;
  Duration at{};
  std::size_t observers = 0;
  std::vector<Duration> times;      // until each showed it as failed, and kept doing so
  std::vector<Duration> suspected;  // until each showed it as suspect or failed, and kept doing so
};

// How one published change reached all nodes. Observers as for a detection; the publisher is not one.
struct Dissemination {
  enum class What {
    tags,   // known when an observer shows these tags, or those of a later change
    join,   // a process started again. Known when an observer shows it as alive at the incarnation of its new run,
            // or a later one
    leave,  // known when an observer shows it as leaving or left
    kv,     // a write of the shared configuration. Known when an observer has it, or a later one of the same key
  };
  What what = What::tags;
  Place place = 0;
  Duration at{};
  std::size_t observers = 0;
  std::vector<Duration> times;  // until each knew, sorted
};
const char* name_of(Dissemination::What what);

// Mistakes as defined by Chen, Toueg and Aguilera ("On the quality of service of failure detectors", 2002), over
// all pairs of an observer and a subject. A mistake begins when the observer starts to show a running member as
// suspect or failed. It ends when the observer shows the member as alive again, or when one of the two stops. Only
// the time in which both run counts. If a paused member continues, what was already shown about it is not a
// mistake.
struct Quality {
  std::uint64_t mistakes = 0;
  std::uint64_t unfinished = 0;       // not ended at the end; counted until then
  double pair_seconds = 0;            // time in which both of a pair ran, over all pairs
  double wrong_seconds = 0;           // the part of it in which the observer was mistaken
  std::vector<Duration> durations;    // of finished mistakes, sorted; at most kSamplesMax
  std::vector<Duration> recurrences;  // from one mistake of a pair to its next, sorted; at most kSamplesMax
  static constexpr std::size_t kSamplesMax = 1'000'000;

  // T_M, mean: time in mistakes / mistakes. None without a mistake.
  std::optional<double> duration_s() const;
  // T_MR, mean: time of all pairs / mistakes. So pairs without a mistake count, too.
  std::optional<double> recurrence_s() const;
  // P_A = 1 - T_M / T_MR: the probability that a pair is not mistaken at a random moment.
  double accuracy() const;
};

// How all nodes showed one member, from the moment when something happened to it.
struct Story {
  static constexpr std::uint8_t kUnknown = 0xff;  // no value of Status: not in the observer's table
  struct Turn {
    Duration at{};
    Place observer = 0;
    std::uint8_t shows = kUnknown;
  };
  Place place = 0;
  Duration from{};
  std::vector<std::uint8_t> shown;  // by observer, at the time `from`
  std::vector<Turn> turns;          // sorted by time
};

// What all nodes sent during one sample: a second, or longer in a long run.
struct TrafficSample {
  Duration to{};      // the end of the sample
  double node_s = 0;  // run time of all nodes during the sample, in seconds
  std::uint64_t datagram_bytes = 0;
  std::uint64_t stream_bytes = 0;
  std::uint64_t datagrams = 0;
  Sent sent;

  double per_node_s(std::uint64_t amount) const { return node_s > 0 ? static_cast<double>(amount) / node_s : 0; }
  double bytes_per_node_s() const { return per_node_s(datagram_bytes + stream_bytes); }
  void merge(const TrafficSample& next);
};

struct ZoneResults {
  std::optional<std::uint64_t> bytes;  // between zones, while traffic was counted
  std::uint64_t notices = 0;           // about members and zones, at all nodes
  // On the plan's clock: when a node last said that a zone is cut off, and that one is back.
  std::optional<Duration> last_cut_off;
  std::optional<Duration> last_back;
};

struct LeaderResults {
  std::uint64_t elections = 0;  // won since the plan's clock started
  Duration gap_max{};           // the longest time in which nobody led
};

struct ClusterReport {
  bool settled = false;
  Duration settle_time{};  // until all nodes knew each other
  Duration measured{};     // of the plan's duration; less if the run was interrupted
  bool interrupted = false;
  Duration simulated{};                       // virtual time, including the time to settle
  std::vector<Detection> detections;          // of each crash, sorted by time
  std::vector<Dissemination> disseminations;  // of each published change, sorted by time
  // A mistake is about a member that runs and is not paused. "Begun" means by an observer's own failed probe.
  // Deaths count once for each observer that shows the member as failed.
  std::uint64_t suspicions = 0;        // begun by own probes, about anybody
  std::uint64_t false_suspicions = 0;  // of those, about running members
  std::uint64_t false_deaths = 0;
  std::uint64_t paused_deaths = 0;  // likewise, about members that were only paused
  std::uint64_t refutations = 0;    // suspicions and deaths taken back, over all observers
  Quality suspecting;               // mistakes: shown as suspect or failed
  Quality failing;                  // mistakes: shown as failed
  std::vector<Story> stories;       // of the first members to which something happened
  std::uint64_t untold = 0;         // crashes, changes and turns beyond the limits, which were not followed
  // At the end every running node shows exactly the running ones as alive, each with the incarnation and the tags
  // that it claims itself. `disagreement` names the first that does not.
  bool agreed = false;
  std::string disagreement;
  // The first disagreement between nodes that could contact each other, directly or through others, when the last
  // fault ended or at the end. Others cannot meet again, for example if a node's only seed died too early.
  std::string avoidable;
  std::vector<std::string> violations;  // of invariants (sim/checkers); only the first ones
  // The values below count between these two times: during the whole plan, unless it says otherwise.
  Duration counted_from{};
  Duration counted_until{};
  std::uint64_t node_milliseconds = 0;  // run time of all nodes
  Counters counters;                    // of all nodes
  std::uint64_t messages = 0;   // decoded in the whole run, including the time to settle: the simulator's work
  std::uint64_t datagrams = 0;  // likewise
  Network::Counts network;      // likewise: what happened to them in the network
  std::vector<TrafficSample> traffic;  // over time
  Sent sent;                           // of all nodes, while counted as above
  std::uint64_t trace_hash = 0;        // over every datagram (when, from, to, bytes) and every notice
  ZoneResults zones;
  std::optional<LeaderResults> leaders;  // only with voters
  // The longest time for which a node handed out an instance whose agent had ended, or whose check had failed.
  std::optional<Duration> dead_instance_max;

  double bytes_across_per_s() const {
    const double span_s = std::chrono::duration<double>(counted_until - counted_from).count();
    return span_s > 0 ? static_cast<double>(zones.bytes.value_or(0)) / span_s : 0;
  }
  double node_seconds() const { return static_cast<double>(node_milliseconds) / 1000; }
  // Per node and second.
  double rate(Count count) const {
    return node_milliseconds > 0 ? static_cast<double>(counters[count]) / node_seconds() : 0;
  }
};

// One number of a report. Its name is its path in `--format json`. There may be no value (no crash: no detection
// time).
struct Figure {
  std::string name;  // "detection.median_s"
  std::optional<double> value;
};
// All figures, always with the same names in the same order. JSON, CSV and sweeps use this list. It holds only
// what follows from the plan and its seed, not the run's time and memory.
std::vector<Figure> figures_of(const ClusterReport& report);

inline double seconds_of(Duration duration) { return std::chrono::duration<double>(duration).count(); }

// The smallest of the sorted values that at least this share of them does not exceed; none if there are none.
std::optional<Duration> quantile(const std::vector<Duration>& sorted, double share);

}  // namespace hearsay::sim
