// Repairs what gossip missed. A rumor is sent a bounded number of times, so now and then a node misses it.
// memberlist repairs that only with the next push/pull, half a minute later or more.
//
// hearsay nodes put a hash of their view on every ping and ack. When two hashes differ, the node that notices
// sends the other its recent changes, in a few bytes each. The other answers with its own recent changes that are
// newer or missing in the list. So a missed update is repaired within a probe or two, at a cost that depends on
// the rate of changes, not on the size of the cluster. If the views still differ although nothing changed
// recently, the nodes exchange whole tables.
//
// Serf and memberlist peers see only the extra key, and skip it.
#pragma once

#include <deque>
#include <vector>

#include "base/rng.h"
#include "membership/component/context.h"
#include "wire/extension.h"

namespace hearsay::swim {

// Changes remembered, and how many of them one answer tells.
inline constexpr std::size_t kRecentMax = 1024;
inline constexpr std::size_t kRepairsMax = 64;

// Changes of up to this age are recent when we answer, and of up to twice this age when we ask. So the peer does
// not repeat what both know.
Duration repair_window(const SwimConfig& config);

class ViewRepair {
 public:
  ViewRepair(base::Rng rng);

  // The extension that our pings and acks carry. Valid until the next call.
  ByteView extension(const table::MemberTable& members);
  // What the caller must do with the sender of an extension.
  enum class Next : std::uint8_t { nothing, exchange_tables };
  // A ping or ack with an extension came from the member's own address.
  [[nodiscard]] Next on_extension(component::Context& context, MemberId sender, const wire::Extension& theirs);
  void on_message(component::Context& context, MemberId sender, const wire::ViewPull& pull);
  void on_outcome(component::Context& context, const component::Outcome& outcome);

  template <class Archive>
  void fields(Archive& archive) {
    archive(run_id_, recent_, asked_at_, doubted_at_, exchanged_at_, answers_, answers_since_);
  }

 private:
  struct Recent {
    Time at{};
    MemberId member;
    template <class Archive>
    void fields(Archive& archive) {
      archive(at, member);
    }
  };
  void forget_old(const component::Context& context);
  Next ask(component::Context& context, MemberId peer);
  void tell(component::Context& context, MemberId peer, MemberId subject);
  // Members that changed within `window`, latest first, each once.
  const std::vector<MemberId>& changed(const component::Context& context, Duration window);

  std::uint32_t run_id_;
  std::deque<Recent> recent_;
  Time asked_at_{};
  Time doubted_at_{};  // when a difference was first seen since the last change or agreement; zero: none
  Time exchanged_at_{};
  unsigned answers_ = 0;  // in the present second
  Time answers_since_{};
  Bytes extension_;  // for the view with the hash below
  std::uint64_t encoded_hash_ = 0;
  std::vector<MemberId> changed_;  // scratch
};

}  // namespace hearsay::swim
