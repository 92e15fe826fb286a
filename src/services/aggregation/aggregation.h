// Aggregates by gossip (hearsay/aggregates.h). A node that wants one begins an aggregation. Every node that
// receives a share of it joins, and sends its own share to random members in every interval until the time is over.
// Then all of them have the result. Each aggregation starts from nothing, so effects of packet loss and churn end
// with it. While none runs, nothing is sent, and no timer is set.
#pragma once

#include <vector>

#include "base/per_second.h"
#include "base/rng.h"
#include "services/aggregation/running.h"
#include "services/service.h"

namespace hearsay::services {

// How many aggregations of other nodes we join; what exceeds a limit is dropped and counted.
inline constexpr unsigned kAggregationsPerSecond = 4;
inline constexpr Duration kAggregationTimeMax = std::chrono::minutes(2);
inline constexpr std::size_t kAggregationPeers = 2;  // that get a share in each interval
inline constexpr Duration kAggregationIntervalMax = std::chrono::seconds(1);
// Finished ones are remembered, so that nobody joins them again.
inline constexpr std::size_t kAggregationsRememberedMax = 16;

// How many intervals it takes until all members have joined, every entry has reached every member, and the PushSum
// values are mixed. Twice the necessary number, because packets may be lost.
unsigned aggregation_intervals(std::size_t members);

class GossipAggregation final : public Service {
 public:
  GossipAggregation(const Config& /*config*/, base::Rng rng) : rng_(rng) {}

  void on_command(Context& context, CommandId id, const Tally& wanted);

  void meet(ServiceRegistry& registry) override { registry_ = &registry; }
  bool on_withdraw(Context& context, CommandId command) override;
  bool on_message(Context& context, const Origin& origin, wire::HearsayType type, ByteView body) override;
  void on_time(Context& context) override;
  Time next_deadline() const override;
  void hash(component::HashArchive& archive) override { archive(rng_, running_, over_, tick_); }

 private:
  struct Running {
    RunningAggregation tally;
    std::vector<CommandId> waiting{};
    template <class Archive>
    void fields(Archive& archive) {
      archive(tally, waiting);
    }
  };
  Running& begin(Context& context, std::uint64_t id, Selection of, Duration left);
  void end(Context& context, const Running& running);
  void tell(Context& context, RunningAggregation& tally);

  base::Rng rng_;
  ServiceRegistry* registry_ = nullptr;
  std::vector<Running> running_;
  std::vector<std::uint64_t> over_;
  base::PerSecond joins_{kAggregationsPerSecond};
  Time tick_ = kNever;
  std::vector<MemberId> picked_;  // reused buffer
};

}  // namespace hearsay::services
