#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "sim/checkers/checker.h"

namespace hearsay::sim {

namespace {

class NothingForgottenReturns final : public Checker {
 public:
  const char* name() const override { return "nothing forgotten comes back"; }

  void on_moment(Duration moment) override { moment_ = moment; }
  void on_start(Place place) override {
    forgotten_[place].clear();
    runs_when_left_[place].clear();
    for (auto& [observer, forgotten] : forgotten_) forgotten.erase("n" + std::to_string(place));
    starts_["n" + std::to_string(place)].push_back(moment_);
    up_.insert("n" + std::to_string(place));
  }
  void on_end(Place place) override { up_.erase("n" + std::to_string(place)); }

  std::string on_change(Place observer, const MemberChange& change) override {
    auto& forgotten = forgotten_[observer];
    const auto& name = change.member.name;
    const bool has_missed_a_run = note_leave(observer, change);
    if (up_.contains(name)) {  // it can announce itself
      forgotten.erase(name);
      return {};
    }
    if (change.what == MemberChange::What::forgotten) {
      // A prune may be overtaken by a join that its node had not heard of. sim/features/removals checks those.
      const bool is_prune = change.evidence.source != Evidence::Source::own_timer;
      if (is_prune && starts_[name].size() > 1) return {};
      // A run without a disk has the incarnation of the one that left, and its first news may still be on the way.
      if (has_missed_a_run) return {};
      forgotten[name] = change.member.incarnation;
      return {};
    }
    // News of a later run may arrive after the prune of an earlier one.
    const auto last = forgotten.find(name);
    if (last != forgotten.end() && change.member.incarnation > last->second) forgotten.erase(last);
    return forgotten.contains(name) ? "it was forgotten, and no process of that name has run since" : "";
  }

 private:
  // Returns whether the observer's previous change of this member was a leave, and the member has started since
  // that news arrived.
  bool note_leave(Place observer, const MemberChange& change) {
    const std::string& name = change.member.name;
    const auto previous = runs_when_left_[observer].extract(name);
    const std::vector<Duration>& starts = starts_[name];
    if (change.what == MemberChange::What::left)
      runs_when_left_[observer][name] = std::ranges::upper_bound(starts, moment_) - starts.begin();
    return previous && previous.mapped() < std::ssize(starts);
  }

  std::map<Place, std::map<std::string, std::ptrdiff_t>> runs_when_left_;
  std::map<Place, std::map<std::string, Incarnation>> forgotten_;
  std::set<std::string> up_;
  std::map<std::string, std::vector<Duration>> starts_;
  Duration moment_{};
};

}  // namespace

std::unique_ptr<Checker> nothing_forgotten_returns() { return std::make_unique<NothingForgottenReturns>(); }

}  // namespace hearsay::sim
