// The admitter takes a key away from a running member that has written it. sim/features/kv checks that this write
// still reaches those that lose their disks afterwards.
#include <algorithm>

#include "hearsay/kv.h"
#include "sim/agents.h"

namespace hearsay::sim {
namespace {

class RoleChanges final : public Feature {
 public:
  using Feature::Feature;

  void each_second() override {
    if (!agents_.plan().limited_roles || !agents_.runs(0)) return;
    if (!member_) return pick_member();
    // A write that only its author has cannot be told from a backdated one. So the operator first lets the
    // application stop writing, and waits until all have saved the same entries.
    quiet_seconds_ = have_all_saved_the_same() ? quiet_seconds_ + 1 : 0;
    if (quiet_seconds_ < kQuietSeconds) return;
    const Place place = *std::exchange(member_, std::nullopt);
    quiet_seconds_ = 0;
    agents_.ask(0, Certify{name_of(place), limited_role_of(agents_.plan(), agents_.withdrawn_keys, place)},
                [this, place](const CommandDone& done) {
                  if (!done.error) agents_.say(0, "narrows the role of " + name_of(place));
                });
  }

 private:
  static constexpr int kQuietSeconds = 3;

  void pick_member() {
    for (Place place = 1; place < agents_.plan().nodes; ++place) {
      for (std::size_t key = 0; key < kOperatorKeys.size() && !agents_.withdrawn_keys.contains(place); ++key) {
        const auto history = agents_.node(0).read(ReadKvHistory{kOperatorKeys[key]});
        if (history.empty() || history.front().version.writer != name_of(place)) continue;
        agents_.withdrawn_keys[place] = key;
        member_ = place;
        return;
      }
    }
  }

  bool have_all_saved_the_same() const {
    const std::uint64_t hash = agents_.node(0).info().of<KvFigures>().hash;
    for (Place place = 0; place < agents_.plan().nodes; ++place) {
      if (!agents_.runs(place)) return false;
      const auto figures = agents_.node(place).info().of<KvFigures>();
      if (figures.hash != hash || figures.unsaved > 0) return false;
    }
    return true;
  }

  std::optional<Place> member_;  // whose role is narrowed next
  int quiet_seconds_ = 0;
};

}  // namespace

std::unique_ptr<Feature> role_change_feature(Agents& agents) { return std::make_unique<RoleChanges>(agents); }

}  // namespace hearsay::sim
