// Detects that this node may be cut off. If it loses most of its cluster within a minute, it is more likely
// isolated than everybody else dead. It warns, keeps what it knows, and reports the state in NodeInfo::cut_off,
// which programs should check before they act on failures. Only members that this node has heard count, because
// anybody can invent others that then fail.
#pragma once

#include <deque>
#include <optional>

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
    archive(lost_);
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
  // Members that failed within the last minute (or, if cut off, since the minute before that) and are not back
  // yet.
  std::deque<Loss> lost_;
  std::optional<CutOff> cut_off_;
};

}  // namespace hearsay::crash
