// Remembers that a store lacks writes of others, because there was no room for them (ReadKvOverflow).
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "hearsay/kv.h"
#include "services/kv/known.h"

namespace hearsay::services::kv {

class Overflow {
 public:
  bool lasts() const { return lacks_unknown_ || !refused_.empty(); }
  // Otherwise only an earlier run had no room, or the member that was copied.
  bool has_refused() const { return !refused_.empty(); }

  void on_refused(KvVersion write, std::uint64_t now_ms) {
    noticed_ms_ = now_ms;
    std::pair writer{std::move(write.writer), write.life};
    if (refused_.size() >= kWritersMax && !refused_.contains(writer)) return begin(now_ms);
    std::uint64_t& latest = refused_[std::move(writer)];
    latest = std::max(latest, write.time);
  }
  // It is not known which writes are missing: an earlier run has refused them, or the member that was copied.
  void begin(std::uint64_t now_ms) {
    lacks_unknown_ = true;
    noticed_ms_ = now_ms;
  }
  // This store has all that a member has which lacks nothing.
  void end() { *this = {}; }

  // Another member has the same entries. That alone proves nothing, because it may be full too. `is_one_away`: a
  // member that is down or cut off may have more.
  void on_equal(const Known& known, std::uint64_t now_ms, bool is_one_away) {
    std::erase_if(refused_, [&](const auto& refused) {
      const Known::Writer writer = known.find(refused.first.first, refused.first.second);
      return writer != Known::kNobody && known.row(writer).until >= refused.second;
    });
    if (!is_one_away && now_ms >= noticed_ms_ + kOfferedAgainWithinMs) end();
  }

 private:
  // Members that have the write offer it with each comparison. If none does, it has gone with its writer.
  static constexpr std::uint64_t kOfferedAgainWithinMs = 600'000;
  static constexpr std::size_t kWritersMax = 256;

  bool lacks_unknown_ = false;
  std::uint64_t noticed_ms_ = 0;
  // By writer and life, the time of the latest write that was refused.
  std::map<std::pair<std::string, decltype(KvVersion::life)>, std::uint64_t> refused_;
};

}  // namespace hearsay::services::kv
