// The service of network coordinates (Serf ping_delegate.go). Every ack carries the coordinate of its sender. So
// the acks to our probes bring the coordinates of others, together with the round trip.
#pragma once

#include <array>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "base/rng.h"
#include "hearsay/coordinates.h"
#include "services/coordinates/vivaldi.h"
#include "services/service.h"

namespace hearsay::services {

class Coordinates final : public Service {
 public:
  Coordinates(const Config& config, base::Rng rng);

  std::optional<Coordinate> read(const ReadCoordinate& question, Time now) const;
  std::optional<Duration> read(const ReadRoundTrip& question, Time now) const;
  std::vector<Distance> read(const ReadNearest& question, Time now) const;

  component::AckPayload ack_payload() const override;
  void on_probe(Context& context, const component::ProbeReport& report) override;
  void on_outcome(Context& context, const component::Outcome& outcome) override;
  void fill(NodeInfo& info) const override;
  void hash(component::HashArchive& archive) override;

 private:
  // Kept small, because in the end there is one for each member. A float is exact to 8 ns in 100 ms.
  struct Peer {
    MemberId member;
    std::array<float, Coordinate::kDimensions> position{};
    float height = 0;
    float adjustment = 0;
    float error = 0;
    LatencyFilter latency{};

    Coordinate coordinate() const;
    void set(const Coordinate& at);
    template <class Archive>
    void fields(Archive& archive) {
      Coordinate at = coordinate();
      archive(member, at.position, at.height, at.adjustment, at.error, latency);
    }
  };
  // An empty name stands for this node.
  std::optional<Coordinate> find(const std::string& member) const;
  bool has_zones() const { return members_ != nullptr && members_->zones().is_on(); }
  void write_own();
  void add_by_zones(std::vector<Distance>& all) const;

  const table::MemberTable* members_ = nullptr;  // since the first probe or outcome
  std::string self_;
  Vivaldi vivaldi_;
  Bytes told_;              // our own coordinate in both forms; never moves
  std::deque<Peer> peers_;  // sorted by id; only members of the table
};

}  // namespace hearsay::services
