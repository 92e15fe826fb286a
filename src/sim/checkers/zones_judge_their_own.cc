#include <map>

#include "sim/checkers/checker.h"

namespace hearsay::sim {

namespace {

class ZonesJudgeTheirOwn final : public Checker {
 public:
  explicit ZonesJudgeTheirOwn(const ClusterPlan& plan) {
    for (Place place = 0; place < nodes_in_all(plan); ++place) zones_[name_of(place)] = zone_of(plan, place);
  }
  const char* name() const override { return "only its own zone judges a member"; }

  std::string on_change(Place observer, const MemberChange& change) override {
    const std::string& zone = change.member.zone;
    const std::string& own = zones_[name_of(observer)];
    if (zone.empty() || own.empty()) return {};
    if (change.member.status == Status::suspect && zone != own) return "it is suspected in zone " + own;
    const bool is_verdict =
        change.what == MemberChange::What::failed || change.what == MemberChange::What::suspected;
    return is_verdict && zones_[change.evidence.accuser] != zone ? "its accuser is not in zone " + zone : "";
  }

 private:
  std::map<std::string, std::string> zones_;  // by member
};

}  // namespace

std::unique_ptr<Checker> zones_judge_their_own(const ClusterPlan& plan) {
  return std::make_unique<ZonesJudgeTheirOwn>(plan);
}

}  // namespace hearsay::sim
