#include <map>

#include "sim/checkers/checker.h"

namespace hearsay::sim {

namespace {

class AliveNeedsNewerNews final : public Checker {
 public:
  explicit AliveNeedsNewerNews(Family family) : family_(family) {}
  const char* name() const override { return "alive again only at a higher incarnation"; }

  void on_start(Place place) override { accused_[place].clear(); }

  std::string on_change(Place observer, const MemberChange& change) override {
    auto& accused = accused_[observer];
    const auto& name = change.member.name;
    if (change.what == MemberChange::What::forgotten) {
      accused.erase(name);
      return {};
    }
    if (change.member.status == Status::leaving) return {};  // an intent, whatever the verdict
    if (change.member.status != Status::alive) {
      // A heartbeat node may change its opinion within one generation, but a leave ends the generation.
      if (family_ == Family::heartbeat && change.member.status != Status::left) return {};
      accused[name] = {change.member.incarnation, change.member.address, change.member.status != Status::suspect};
      return {};
    }
    const auto found = accused.find(name);
    if (found == accused.end()) return {};
    const Accused before = found->second;
    accused.erase(found);
    // A new machine at another address has an empty disk, and starts from scratch.
    if (before.is_down && change.member.address != before.address) return {};
    if (change.member.incarnation > before.at) return {};
    return "it was accused at " + std::to_string(before.at.value);
  }

 private:
  struct Accused {
    Incarnation at;
    Address address;
    bool is_down = false;
  };
  Family family_;
  std::map<Place, std::map<std::string, Accused>> accused_;
};

}  // namespace

std::unique_ptr<Checker> alive_needs_newer_news(Family family) {
  return std::make_unique<AliveNeedsNewerNews>(family);
}

}  // namespace hearsay::sim
