// New and returned members may lack what all others know. So those who learn of them send them the hash of their
// own data. If it differs, the newcomer asks for the data.
#pragma once

#include <algorithm>
#include <vector>

#include "base/rng.h"
#include "membership/component/context.h"

namespace hearsay::services {

// A newcomer is greeted by nodes that learn within this many probe intervals that it understands the greeting. If
// all nodes already know that, about kGreeters nodes send it.
inline constexpr int kGreetingProbes = 5;
inline constexpr std::size_t kGreeters = 4;
inline constexpr Duration kGreetWithin = std::chrono::milliseconds(300);
inline constexpr std::size_t kGreetedMax = 64;

class Greetings {
 public:
  // This member may have missed rumors: it is new or has returned, or nobody knew that it understands them.
  void welcome(const component::Context& context, base::Rng& rng, MemberId member) {
    if (context.members.is_self(member) || context.members.is_far(member) || newcomers_.size() >= kGreetedMax)
      return;
    if (std::ranges::contains(newcomers_, member, &Newcomer::member)) return;
    const bool all_know = component::speaks_hearsay(context, member);
    if (all_know && rng.bounded(std::max<std::size_t>(context.members.near_up(), 1)) >= kGreeters) return;
    newcomers_.push_back({member, context.after(kGreetingProbes * context.config.swim.probe_interval)});
    due_ = std::min(due_, context.after(rng.within(kGreetWithin)));
  }

  // Calls greet(member) for each newcomer that understands it by now.
  template <class Greet>
  void on_time(const component::Context& context, Greet greet) {
    if (context.now.steady < due_) return;
    std::erase_if(newcomers_, [&](const Newcomer& newcomer) {
      if (!context.members.contains(newcomer.member) || newcomer.until <= context.now.steady) return true;
      if (!component::speaks_hearsay(context, newcomer.member)) return false;
      greet(newcomer.member);
      return true;
    });
    due_ = newcomers_.empty() ? kNever : context.after(kGreetWithin);
  }
  Time next_deadline() const { return due_; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(newcomers_, due_);
  }

 private:
  struct Newcomer {
    MemberId member;
    Time until{};
    template <class Archive>
    void fields(Archive& archive) {
      archive(member, until);
    }
  };
  std::vector<Newcomer> newcomers_;
  Time due_ = kNever;
};

}  // namespace hearsay::services
