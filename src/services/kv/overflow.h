// Remembers that a store lacks writes of others, because it has refused them for lack of room (ReadKvOverflow).
#pragma once

#include <cstdint>
#include <optional>

#include "hearsay/kv.h"
#include "services/kv/known.h"

namespace hearsay::services::kv {

class Overflow {
 public:
  bool lasts() const { return last_refused_.has_value(); }

  void on_refused(KvVersion write, std::uint64_t now_ms) {
    last_refused_ = std::move(write);
    refused_ms_ = now_ms;
  }

  // Another member has the same entries. That alone proves nothing, because it may be full too.
  void on_equal(const Known& known, std::uint64_t now_ms) {
    if (!last_refused_) return;
    const Known::Writer writer = known.find(last_refused_->writer, last_refused_->life);
    const bool has_come = writer != Known::kNobody && known.has(writer, last_refused_->time);
    if (has_come || now_ms >= refused_ms_ + kOfferedAgainWithinMs) last_refused_.reset();
  }

 private:
  // Members that have the write offer it with each comparison. If none does, it has gone with its writer.
  static constexpr std::uint64_t kOfferedAgainWithinMs = 600'000;

  std::optional<KvVersion> last_refused_;
  std::uint64_t refused_ms_ = 0;
};

}  // namespace hearsay::services::kv
