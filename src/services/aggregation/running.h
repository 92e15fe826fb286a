// A gossip aggregation in progress, as known to one node, and its result.
//
// Two things are gossiped. The first is a sample of members with their values. Nodes merge samples by union, so
// lost, late and repeated messages do no harm. Members with numbers come first. So if the sample is not full of
// numbers, it has all of them, and the result is exact. The second is a PushSum (base/push_sum.h), which gives the
// average of more numbers. Packet loss and churn remove random members' shares. So the error is no larger than that
// of an average over as many random members.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/push_sum.h"
#include "base/rng.h"
#include "hearsay/aggregates.h"
#include "membership/component/context.h"
#include "wire/aggregation.h"

namespace hearsay::services {

inline constexpr std::size_t kSampleMax = 64;

class RunningAggregation {
 public:
  RunningAggregation(std::uint64_t id, Selection of, Time ends) : id_(id), of_(std::move(of)), ends_(ends) {}

  std::uint64_t id() const { return id_; }
  const Selection& of() const { return of_; }
  Time ends() const { return ends_; }

  // Adds this node's value. `late`: not enough time is left to mix its PushSum with those of others, so it adds
  // none.
  void join(const std::string& self, std::uint64_t said, bool late);
  // Merges a share; ignores members that are not up.
  void take(const table::MemberTable& members, const wire::AggregationShare& share);
  // Makes the share for each of `peers` peers. The result has views into this object.
  wire::AggregationShare cut(const component::Context& context, std::size_t peers, base::Rng& rng);
  // Errors: as those of the aggregation.
  Result<Aggregate> answer(const table::MemberTable& members) const;

  template <class Archive>
  void fields(Archive& archive) {
    archive(id_, ends_, push_sum_.weight, push_sum_.count, push_sum_.sum, sample_, least_, most_);
  }

 private:
  struct Entry {
    std::uint64_t rank = 0;
    std::string member{};
    std::uint64_t said = 0;
    template <class Archive>
    void fields(Archive& archive) {
      archive(rank, said);
    }
  };
  // A random rank, which is equal on all nodes, and differs between aggregations.
  std::uint64_t chance_of(std::string_view member) const;
  bool has(std::uint64_t chance) const;
  void add(std::string_view member, std::uint64_t said);
  Result<Aggregate> estimate(Aggregate sampled, double members) const;

  std::uint64_t id_;
  Selection of_;
  Time ends_;
  base::PushSum push_sum_;
  std::vector<Entry> sample_;  // the entries with the lowest ranks, in order
  Entry least_{0, {}, wire::kSaysNothing};
  Entry most_{0, {}, wire::kSaysNothing};
};

}  // namespace hearsay::services
