#include <algorithm>
#include <map>

#include "sim/checkers/checker.h"

namespace hearsay::sim {

namespace {

class IncarnationGrows final : public Checker {
 public:
  const char* name() const override { return "an incarnation never goes back"; }

  void on_start(Place place) override { std::ranges::fill(seen_[place], Seen{}); }

  std::string on_change(Place observer, const MemberChange& change) override {
    auto& seen = seen_[observer];
    const std::size_t subject = subjects_.try_emplace(change.member.name, subjects_.size()).first->second;
    if (seen.size() <= subject) seen.resize(subject + 1);
    const Seen before = seen[subject];
    if (change.what == MemberChange::What::forgotten) {
      seen[subject] = {};
      return {};
    }
    const Member& member = change.member;
    seen[subject] = {member.incarnation.value, member.address,
                     member.status == Status::failed || member.status == Status::left};
    // A new machine at another address has an empty disk, and starts from scratch.
    if (before.is_down && member.address != before.address) return {};
    return member.incarnation.value >= before.incarnation ? "" : "it was " + std::to_string(before.incarnation);
  }

 private:
  struct Seen {
    std::uint32_t incarnation = 0;  // 0: not seen
    Address address{};
    bool is_down = false;
  };
  std::map<std::string, std::size_t> subjects_;
  std::map<Place, std::vector<Seen>> seen_;  // by subject; small, because every node knows every other
};

}  // namespace

std::unique_ptr<Checker> incarnation_grows() { return std::make_unique<IncarnationGrows>(); }

}  // namespace hearsay::sim
