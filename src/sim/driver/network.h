// The modelled network: decides which packet arrives, when, and in what state. All randomness comes from the seed.
//
// The steps for each packet. A step that drops it also counts it.
//   blocked    by a partition, a one-way link, or a firewall, which tells the sender
//   lost       at random, by the loss of its path
//   too long   over the MTU (nothing is fragmented)
//   queued     after the sender's earlier packets, if a bandwidth is set; a full queue drops it
//   corrupted  one bit is flipped
//   delayed    latency + uniform jitter; the latency is log-normal if sigma is set
//   reordered  a share is delayed by more, so that later packets overtake it
//   doubled    a share arrives twice, each copy with a delay of its own
// Streams lose nothing; their bytes arrive late instead. Some streams are refused, reset in the middle, or stall.
//
// A plan that uses only latency, jitter and loss draws the same numbers whether or not the other faults exist,
// because those have random streams of their own.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "hearsay/time.h"

namespace hearsay::sim {

// A node of the cluster, by its number from 0.
using Place = std::size_t;

struct Path {
  Duration latency = std::chrono::microseconds(500);  // the median if sigma is set
  Duration jitter{};                                  // added, uniform in 0 .. jitter
  double sigma = 0;  // of the logarithm of the latency: 0 constant, 0.25 a good WAN, 1 a bad one; 0 .. 3
  double loss = 0;   // of datagrams, 0 .. 1
};

class Network {
 public:
  // From the first group of nodes to the second. Both ranges include their ends.
  struct Special {
    Place from_first = 0;
    Place from_last = 0;
    Place to_first = 0;
    Place to_last = 0;
    Path path;
  };
  struct Options : Path {            // the path between two nodes for which no other is given
    std::vector<Special> special{};  // a later one wins; at most kSpecialMax
    double duplicate = 0;            // share of datagrams that arrive twice
    double reorder = 0;              // share of datagrams that are delayed by up to reorder_by more
    Duration reorder_by = std::chrono::milliseconds(50);
    double corrupt = 0;                  // share of datagrams in which a bit is flipped
    std::uint64_t bandwidth = 0;         // bytes per second that a node can send; 0: no limit
    std::uint64_t queue_bytes = 262144;  // of a node, waiting to be sent
    std::uint32_t mtu_bytes = 65507;     // longer datagrams are dropped
    double refuse = 0;                   // share of streams that are refused
    double reset = 0;                    // share of streams that break in the middle of the first write
    double stall = 0;  // share of streams on which nothing arrives any more after half of the first write
  };
  static constexpr std::size_t kSpecialMax = 4096;

  struct Counts {
    std::uint64_t datagrams = 0;   // sent
    std::uint64_t lost = 0;        // by chance
    std::uint64_t blocked = 0;     // by a cut or a firewall
    std::uint64_t too_long = 0;    // over the MTU
    std::uint64_t queue_full = 0;  // no space at the sender
    std::uint64_t overrun = 0;     // no space at a slow receiver
    std::uint64_t duplicated = 0;
    std::uint64_t reordered = 0;
    std::uint64_t corrupted = 0;
    std::uint64_t streams_refused = 0;
    std::uint64_t streams_reset = 0;
    std::uint64_t streams_stalled = 0;
    Duration queued_longest{};  // the longest wait at a sender
  };

  struct Fate {
    bool lost = false;
    bool rejected = false;  // lost, and the sender may be told
    Duration delay{};
    std::optional<Duration> again;         // a second copy arrives after this
    std::optional<std::uint64_t> flipped;  // the number of this bit, from 0
  };
  enum class StreamFate : std::uint8_t { well, refused, reset, stall };

  Network(base::Rng rng, const Options& options);

  // Overrides the loss of all paths, or the share of corrupted datagrams; none: as planned.
  void set_loss(std::optional<double> loss) { loss_ = loss; }
  void set_corrupt(std::optional<double> share) { corrupt_ = share; }
  // Nothing gets from `from` to `to` any more (one way).
  void block(Place from, Place to) { blocked_.insert({from, to}); }
  void unblock(Place from, Place to) { blocked_.erase({from, to}); }
  // Only datagrams, like a firewall that lets TCP through.
  void block_datagrams(Place from, Place to) { blocked_datagrams_.insert({from, to}); }
  // A firewall on this way refuses everything, as if nobody listened there.
  void reject(Place from, Place to) { rejected_.insert({from, to}); }
  void let_through(Place from, Place to) { rejected_.erase({from, to}); }
  void heal() {
    blocked_.clear();
    blocked_datagrams_.clear();
    rejected_.clear();
  }
  bool is_blocked(Place from, Place to) const { return blocked_.contains({from, to}); }
  bool is_rejected(Place from, Place to) const { return rejected_.contains({from, to}); }

  // Loses exactly the datagram with this number (from 0, in the order of sending), in addition to all other loss.
  void lose_number(std::uint64_t number) { lose_number_ = number; }
  std::uint64_t datagrams() const { return counts_.datagrams; }
  const Counts& counts() const { return counts_; }
  // These nodes form a zone. Bytes between two zones are counted.
  void add_zone(Place first, Place last);
  std::uint64_t bytes_across() const { return bytes_across_; }
  void count_overrun() { ++counts_.overrun; }

  // Sends a datagram now. REQUIRES: bytes > 0.
  Fate carry(Place from, Place to, std::size_t bytes, Time now);
  // How long the message takes that nobody listens there; none: it is lost.
  std::optional<Duration> carry_refusal(Place from, Place to);
  // How long a part of a stream takes. It waits for what the node has sent before.
  Duration delay(Place from, Place to, std::size_t bytes, Time now);
  StreamFate open(Place from, Place to);

 private:
  const Path& path(Place from, Place to) const;
  void count_across(Place from, Place to, std::size_t bytes);
  Duration latency(const Path& path);
  // How long until these bytes have left the node; none: its queue is full.
  std::optional<Duration> depart(Place from, std::size_t bytes, Time now, bool may_drop);

  base::Rng rng_;
  base::Rng extra_;  // for everything except latency, jitter and loss
  base::Rng streams_;
  base::Rng refusals_;
  Options options_;
  std::optional<double> loss_;
  std::optional<double> corrupt_;
  std::set<std::pair<Place, Place>> blocked_;
  std::set<std::pair<Place, Place>> blocked_datagrams_;
  std::set<std::pair<Place, Place>> rejected_;
  std::vector<Time> busy_until_;  // for each node's uplink
  std::vector<Place> zones_;      // by place: the first node of its zone
  std::uint64_t bytes_across_ = 0;
  Counts counts_;
  std::uint64_t lose_number_ = UINT64_MAX;
};

}  // namespace hearsay::sim
