// The side of a comparison that answers (repair.h). It keeps nothing between the questions.
#pragma once

#include <cstdint>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "services/kv/store.h"

namespace hearsay::services::kv {

// The target size of a message. When its entries reach it, the rest is left for the next one.
inline constexpr std::size_t kPieceBytesAim = std::size_t{1} << 20;
// The same for writes with proofs. Their signatures take the receiver about 50 ms.
inline constexpr std::size_t kPieceProofsAim = 256;

// Collects the entries for one message, each together with all others of the same write.
class Piece {
 public:
  Piece(const Store& store, std::vector<wire::KvRecord>& out) : store_(store), out_(out) {}
  bool full() const { return bytes_ >= kPieceBytesAim || proofs_ >= kPieceProofsAim; }
  void add(std::string_view key);

 private:
  const Store& store_;
  std::vector<wire::KvRecord>& out_;
  std::set<std::pair<std::uint64_t, Known::Writer>> writes_;
  std::size_t bytes_ = 0;
  std::size_t proofs_ = 0;
};

// The answer to a question, together with the entries that this node has for the keys `also`, deleted or not. The
// result has views into the store.
wire::KvAnswer answer_to(const Store& store, const wire::KvAsk& ask,
                         const std::vector<std::string_view>& also = {});

}  // namespace hearsay::services::kv
