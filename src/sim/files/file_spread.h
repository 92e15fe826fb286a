// One file spreads through a cluster under virtual time. Each member runs the Swarm of a real one.
//
// The network is a model of TCP on switched lines. Every member has a line with the same rate in both directions.
// Pieces travel in parts of 64 KiB: the sender serves its connections in turn, the receiver's line takes the parts
// in the order of their arrival, and a connection has only a few parts on their way. Other messages cost nothing,
// but arrive behind the parts that were sent before them. The lines between zones only add latency.
//
// Left out: disks, processors, lost packets, and gossip. All hear of the file within `announce`, and of a death
// after `detect`.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>

#include "hearsay/time.h"

namespace hearsay::sim {

struct FilePlan {
  std::uint32_t members = 200;  // with the origin; at least 2
  std::uint64_t bytes = std::uint64_t{1} << 30;
  std::uint64_t rate = 117'875'000;  // bytes per second: what TCP carries on 1 Gbit/s
  Duration latency = std::chrono::microseconds(250);
  std::uint32_t zones = 1;  // members are distributed evenly
  Duration far_latency = std::chrono::milliseconds(20);
  // Shares of the members, never the origin.
  double slow = 0;    // have a tenth of the rate
  double dying = 0;   // die at random times while one copy could be sent
  double wrong = 0;   // send wrong bytes
  double silent = 0;  // announce pieces, and never send them
  Duration announce = std::chrono::milliseconds(200);
  Duration detect = std::chrono::milliseconds(400);
  std::uint64_t seed = 1;
};

struct FileReport {
  // The least time for equal lines: as many steps as there are pieces, and log2 of the members, less one.
  Duration bound{};
  // When half of the ordinary members had the file, when all had it, and when the slow ones had it. None: never.
  std::optional<Duration> half;
  std::optional<Duration> all;
  std::optional<Duration> slow;
  std::uint32_t died = 0;
  double origin_copies = 0;
  double copies_received = 0;  // by a member, on average
  double copies_across = 0;    // into each other zone, on average
  std::uint32_t blamed = 0;    // members that somebody has left out
  std::uint32_t blamed_wrongly = 0;
};

// `progress` is called now and then with the share that has arrived, and ends the run by returning false.
FileReport spread_file(const FilePlan& plan, const std::function<bool(double)>& progress = nullptr);

}  // namespace hearsay::sim
