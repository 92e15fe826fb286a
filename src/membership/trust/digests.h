// The digests that a node's records have had. By them, two members find out cheaply what one of them lacks.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

namespace hearsay::trust {

class Digests {
 public:
  // A member that is further behind gets all records.
  static constexpr std::size_t kKept = 4096;

  // The sum of the shares of the records.
  std::uint32_t present() const { return present_; }
  void add(std::uint32_t share) { present_ += share; }
  void remove(std::uint32_t share) { present_ -= share; }

  // The present digest stands for the records up to this sequence number.
  void remember(std::uint64_t sequence) {
    order_.emplace_back(present_, sequence);
    sequences_[present_] = sequence;
    if (order_.size() <= kKept) return;
    const auto oldest = sequences_.find(order_.front().first);
    if (oldest != sequences_.end() && oldest->second == order_.front().second) sequences_.erase(oldest);
    order_.pop_front();
  }
  // None: this node has not had it, or not lately.
  std::optional<std::uint64_t> sequence_of(std::uint32_t digest) const {
    const auto found = sequences_.find(digest);
    if (found != sequences_.end()) return found->second;
    return digest == 0 ? std::optional<std::uint64_t>(0) : std::nullopt;
  }
  // The latest ones, and ever fewer of the earlier ones.
  std::vector<std::uint32_t> sample() const {
    std::vector<std::uint32_t> some;
    for (std::size_t back = 1; back <= order_.size(); back += 1 + back / 2)
      some.push_back(order_[order_.size() - back].first);
    return some;
  }

 private:
  std::uint32_t present_ = 0;
  std::deque<std::pair<std::uint32_t, std::uint64_t>> order_;
  std::map<std::uint32_t, std::uint64_t> sequences_;
};

}  // namespace hearsay::trust
