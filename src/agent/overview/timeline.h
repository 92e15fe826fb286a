// The last hour of an agent, within a fixed budget: notices, and a sample of its figures every ten seconds.
//
// Notices about members have a budget of their own, so that a flood of events does not displace a verdict. Samples
// count the notices, and so cover the whole hour even if those are gone. All entries are numbered in one sequence.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/overview/asking.h"
#include "api/types/overview.h"

namespace hearsay::agent::overview {

inline constexpr std::chrono::seconds kSampleInterval{10};

class Timeline {
 public:
  struct Entry {
    const char* event;  // "notice" or "sample"
    std::string id;
    std::string json;
  };
  // What a reader lacks.
  struct Rest {
    const char* gap = nullptr;  // "restarted", "forgotten"; null: the entries follow directly
    std::vector<Entry> entries;
  };

  explicit Timeline(WallTime started);

  // `before`: the status of a member before this change. None: such notices are not remembered.
  std::optional<Entry> add(const Notice& notice, std::optional<Status> before);
  // Also forgets what is older than an hour.
  Entry add_sample(const NodeInfo& info, WallTime at);

  // What came after the entry with this id; everything if it is empty, or from another run.
  Rest after(std::string_view id) const;
  std::string last_id() const { return id_of(last_); }
  WallTime started() const { return started_; }
  // Notices up to this time may be missing.
  WallTime complete_since() const { return complete_since_; }

 private:
  static constexpr std::size_t kGroups = 4;
  static constexpr std::size_t kTotals = 5;
  struct Kept {
    std::uint64_t number = 0;
    WallTime at{};
    std::string json;
  };
  struct Category {
    std::size_t bytes_max = 0;
    std::size_t bytes = 0;
    std::deque<Kept> notices{};
  };
  struct Sample {
    std::uint64_t number = 0;
    WallTime at{};
    std::uint32_t span_ms = 0;
    std::array<std::uint32_t, 4> levels{};
    std::array<std::uint32_t, kTotals> increases{};
    std::array<std::uint32_t, kGroups> notices{};
  };

  std::string id_of(std::uint64_t number) const { return run_ + std::to_string(number); }
  Entry entry_of(const Sample& sample) const;
  void forget_oldest(Category& category);

  WallTime started_;
  std::string run_;  // the beginning of all ids
  std::uint64_t last_ = 0;
  std::uint64_t forgotten_ = 0;  // the highest number that is gone
  WallTime complete_since_;
  std::array<Category, 2> categories_;  // about members; the rest
  std::deque<Sample> samples_;
  // At the last sample, and since then.
  Clock::time_point sampled_ = Clock::now();
  std::array<std::uint64_t, kTotals> totals_{};
  std::array<std::uint32_t, kGroups> counted_{};
};

}  // namespace hearsay::agent::overview
