// Remembers that a store lacks writes of others, because there was no room for them (ReadKvOverflow).
#pragma once

#include <cstdint>
#include <optional>

#include "hearsay/kv.h"
#include "services/kv/known.h"

namespace hearsay::services::kv {

class Overflow {
 public:
  bool lasts() const { return lasts_; }

  void on_refused(KvVersion write, std::uint64_t now_ms) {
    begin(now_ms);
    last_refused_ = std::move(write);
  }
  // It is not known which writes are missing: an earlier run has refused them, or the member that was copied.
  void begin(std::uint64_t now_ms) {
    lasts_ = true;
    noticed_ms_ = now_ms;
  }
  // This store has all that a member has which lacks nothing.
  void end() { *this = {}; }

  // Another member has the same entries. That alone proves nothing, because it may be full too. `is_one_away`: a
  // member that is down or cut off may have more.
  void on_equal(const Known& known, std::uint64_t now_ms, bool is_one_away) {
    const Known::Writer writer =
        last_refused_ ? known.find(last_refused_->writer, last_refused_->life) : Known::kNobody;
    const bool has_come = writer != Known::kNobody && known.has(writer, last_refused_->time);
    if (has_come || (!is_one_away && now_ms >= noticed_ms_ + kOfferedAgainWithinMs)) end();
  }

 private:
  // Members that have the write offer it with each comparison. If none does, it has gone with its writer.
  static constexpr std::uint64_t kOfferedAgainWithinMs = 600'000;

  bool lasts_ = false;
  std::uint64_t noticed_ms_ = 0;
  std::optional<KvVersion> last_refused_;
};

}  // namespace hearsay::services::kv
