// Settings of the heartbeat protocol (docs/protocol/heartbeat.md). Every node raises a counter, and tells a few
// random others what it knows of all counters. A member whose counter stands still for too long is suspected.
// Defaults are those of the profiles local and lan; wan has an interval of 2 s and twice the times.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "hearsay/time.h"

namespace hearsay {

// The membership protocol. All nodes of a cluster use the same one.
enum class Family : std::uint8_t {
  swim,       // random probes, suspicions with refutation; compatible with Serf and memberlist
  heartbeat,  // heartbeat counters spread by gossip; hearsay nodes only
};
const char* name_of(Family family);

// What two nodes send each other in a round.
enum class ExchangeMode : std::uint8_t {
  push,       // our counters to the peer
  pull,       // the peer's counters to us
  push_pull,  // both
  digest,     // SYN, ACK, ACK2: one packet each, a slice of the table at a time
};
const char* name_of(ExchangeMode mode);

enum class DetectorKind : std::uint8_t {
  timeout,  // suspect, and then failed, after fixed times without a higher counter
  phi,      // suspect when the silence is improbable, given how the counter grew before (phi accrual)
};
const char* name_of(DetectorKind detector);

// The distribution of the times between two increases. "Phi 8" means nothing without it: with the exponential one
// it is a silence of 18.4 times the mean, with the normal one the mean and 5.6 standard deviations.
enum class PhiDistribution : std::uint8_t { normal, exponential };
const char* name_of(PhiDistribution distribution);

// Who decides that a suspect has failed.
enum class VerdictRule : std::uint8_t {
  own,       // each node decides for itself
  majority,  // more than half of the members that are up suspect it
};
const char* name_of(VerdictRule rule);

struct HeartbeatConfig {
  // Time between two rounds: the counter is raised and peers are told. 1 s; 10 ms .. 1 h.
  // Too small: traffic. Too large: slow news, slow detection.
  Duration interval = std::chrono::seconds(1);
  // While only counters change, the time between two rounds doubles up to this. Any other change (a member, a
  // verdict, a state) restores `interval` at once. 0 (no back-off), or interval .. 1 h. All timeouts allow for it.
  // Too large: a crash is noticed late. Not with pull, where news waits until somebody asks.
  Duration interval_max{};
  // Peers contacted in each round. 2; 1 .. 16. Bytes grow with it; the age of news falls with its logarithm.
  std::uint8_t fanout = 2;
  // push_pull. With digest, traffic does not grow with the cluster, but the age of news does.
  ExchangeMode mode = ExchangeMode::push_pull;
  // Bytes that each side sends in an exchange of tables, in as many datagrams as needed. A larger table is sent in
  // slices. 65536; 1024 .. 1048576. digest always sends one datagram.
  std::uint32_t exchange_bytes_max = 64u << 10;
  // The largest cluster for which the timeouts are meant. 1000; 2 .. 1000000. A node warns if there are more.
  std::uint32_t expected_members = 1000;

  // phi adapts to the news that arrives; timeout is the same for all members.
  DetectorKind detector = DetectorKind::phi;
  // timeout: suspect, or failed, after this time without a higher counter. 15 s and 30 s; at least age_of_news().
  // phi: at the latest after four times this (kPhiAtMost).
  Duration suspect_after = std::chrono::seconds(15);
  Duration failed_after = std::chrono::seconds(30);
  // phi: suspect, or failed, at this improbability: -log10 of the chance that a healthy member is silent for so
  // long. 8 and 12; 1 .. 100. Too small: false suspicions. Too large: slow detection.
  PhiDistribution phi_distribution = PhiDistribution::normal;
  double phi_suspect = 8;
  double phi_failed = 12;
  // phi: about this many of the last increases count. 100; 4 .. 10000.
  std::uint32_t phi_window = 100;
  // phi, normal: the least deviation assumed. 500 ms; >= 1 ms. Too small: one lost packet causes a suspicion.
  Duration phi_min_deviation = std::chrono::milliseconds(500);
  // phi: added to the mean for pauses that are normal here. 2 s; >= 0.
  Duration phi_pause = std::chrono::seconds(2);

  VerdictRule verdict = VerdictRule::own;
};

// The longest time between two rounds.
constexpr Duration slowest_interval(const HeartbeatConfig& config) {
  return config.interval_max > config.interval ? config.interval_max : config.interval;
}
constexpr bool backs_off(const HeartbeatConfig& config) { return slowest_interval(config) > config.interval; }
// phi: suspect, or failed, after this many times suspect_after, or failed_after, at the latest.
inline constexpr int kPhiAtMost = 4;

// The share of all counters that one direction of an exchange holds, 0 to 1.
double told_share(const HeartbeatConfig& config, std::uint32_t members, std::uint32_t packet_bytes);
// The age that only one in a million news exceeds, per pair of nodes and round. Let c be the effective contacts
// per round: the fanout, twice that if both sides send, times the share s of the table that an exchange holds.
// With digest it is (3 - s) s fanout, because an ACK also brings a slice of its own. Then
//   rounds = ln N / ln(1 + c) + ln(10^6) / c + 1, each as long as the slowest
// This bounds the staleness of push gossip, (N - E[I_a]) / (N - 1), and generously that of the other modes.
Duration age_of_news(const HeartbeatConfig& config, std::uint32_t members, std::uint32_t packet_bytes);

// What the detector knows about one member.
struct HeartbeatView {
  std::uint64_t heartbeat = 0;
  Duration silent_for{};                  // since the last increase
  Duration mean{};                        // assumed time between two increases; 0 before there were two
  Duration deviation{};                   // its standard deviation
  std::uint32_t increases = 0;            // seen so far
  double phi = 0;                         // 0 with the timeout detector
  Duration suspect_at{};                  // the silence after which it is suspect
  Duration failed_at{};                   // ... and failed
  std::vector<std::string> suspected_by;  // verdict = majority: the members that suspect it
};
// Of a node itself: "heartbeat=17"; of others
// "heartbeat=17 silent=1.250s mean=1.003s deviation=0.210s phi=0.4 (suspect at 5.8s, failed at 6.5s)"
std::string describe(const HeartbeatView& view);

}  // namespace hearsay
