// Detects that this node may be cut off. If it loses most of its cluster within a minute, it is more likely
// isolated than everybody else dead. It warns, keeps what it knows, and reports the state in NodeInfo::cut_off,
// which programs should check before they act on failures. Only members that this node has heard count, because
// anybody can invent others that then fail. Nor do members count whose process is known to have ended, as in a
// scale-in.
#pragma once

#include <deque>
#include <optional>
#include <set>

#include "hearsay/node.h"
#include "membership/component/context.h"

namespace hearsay::crash {

inline constexpr Duration kLostWithin = std::chrono::minutes(1);

class IsolationDetector {
 public:
  void on_outcome(component::Context& context, const component::Outcome& outcome);
  const std::optional<CutOff>& cut_off() const { return cut_off_; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(lost_, stopping_);
  }

 private:
  struct Loss {
    MemberId member;
    Time at;
    template <class Archive>
    void fields(Archive& archive) {
      archive(member, at);
    }
  };
  // Whether the failure is explained by something else than the network.
  bool has_ended(const component::Outcome& outcome) const;
  void track_stopping(const component::Outcome& outcome, bool forgotten);
  void drop_past_losses(Time now, const component::Outcome& outcome, bool forgotten);
  void add_loss(component::Context& context, MemberId member, std::uint32_t up);
  void end_doubt(component::Context& context, const char* why);

  std::set<MemberId> stopping_;  // members that are up, and have announced a restart
  // Members that failed within the last minute (or, if cut off, since the minute before that) and are not back
  // yet.
  std::deque<Loss> lost_;
  std::optional<CutOff> cut_off_;
};

}  // namespace hearsay::crash
