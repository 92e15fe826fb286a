// A bounded record of accepted changes with their evidence.
//
// All changes share one pool of bytes, from which the oldest are dropped first. The last verdict about a known
// member is kept longer if it is not simply alive, so that `hearsay why` can still explain it.
//
// A change is stored packed, in a sixth of the memory of a Notice. The bound counts its size when unpacked.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "hearsay/bytes.h"
#include "hearsay/notice.h"

namespace hearsay::table {

class History {
 public:
  explicit History(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  void add(const Now& at, const MemberChange& change);
  // Oldest first.
  std::vector<Notice> all() const;
  std::size_t bytes() const { return bytes_; }

 private:
  struct Sizes {
    std::uint32_t packed = 0;
    std::uint32_t unpacked = 0;
  };
  struct Kept {
    std::uint64_t number = 0;
    Bytes packed;
  };
  void shrink();

  std::size_t bytes_max_;
  std::size_t bytes_ = 0;  // of recent_; what is kept beside it is bounded by the size of the table
  std::uint64_t numbers_ = 0;
  std::deque<Sizes> recent_;
  std::deque<std::uint8_t> packed_;                // the recent changes, one after another
  std::map<std::string, Kept, std::less<>> kept_;  // by member: last verdict, after it was dropped from recent_
  std::map<std::string, std::uint64_t, std::less<>> verdict_;  // by member: number of its last verdict
};

}  // namespace hearsay::table
