// A writer says which writes it has made: in each signature it names its previous write, and in a comparison all of
// them. A write that is known and missing counts as deleted. So a member that has lost a permission could delete
// what it wrote before, by keeping it back from a node that lacks it (docs/decisions/0076).
//
// Therefore, after a start or a change of a limited role, a writer's word waits until this node has all entries of
// a different member.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "services/kv/known.h"

namespace hearsay::services::kv {

class SecondOpinion {
 public:
  // Beyond this, the gaps in the known writes stay until a comparison closes them.
  static constexpr std::size_t kWaitingMax = 65536;

  // What the signature of a write says.
  struct Succession {
    Known::Id writer;
    std::uint64_t time = 0;
    std::uint64_t before = 0;
  };

  void require() {
    is_required_ = true;
    first_peer_.reset();
  }
  bool is_awaited_for(std::string_view writer) const {
    return is_required_ && (!first_peer_ || *first_peer_ == writer);
  }
  void wait(Succession succession) {
    if (waiting_.size() < kWaitingMax) waiting_.push_back(std::move(succession));
  }
  void drop_waiting() { waiting_.clear(); }

  // This node has all entries of this member, which is not catching up itself.
  void on_all_entries_of(std::string_view peer, Known& known) {
    if (!is_required_ || first_peer_ == peer) return;
    is_required_ = !first_peer_;
    first_peer_ = peer;
    for (Succession& next : std::exchange(waiting_, {})) {
      if (is_awaited_for(next.writer.first)) {
        waiting_.push_back(std::move(next));
      } else {
        known.add(known.writer(next.writer.first, next.writer.second), next.time, next.before);
      }
    }
  }

 private:
  bool is_required_ = false;
  std::optional<std::string> first_peer_;  // whose entries this node has got since require()
  std::vector<Succession> waiting_;
};

}  // namespace hearsay::services::kv
