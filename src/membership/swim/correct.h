// Tells accused members that they are accused, and makes sure that their refutations arrive.
//
// A member that was declared dead and returns with its old incarnation is not believed, because its alive message
// is stale. For all that remember its death it would stay dead (memberlist issue 311). So we send it the
// accusation, and it refutes.
//
// Serf's agents can lose a refutation before it is sent (memberlist pull request 263), and do not repeat it. So an
// accused member that may be alive gets a hearing: if it does not refute within a probe interval, we ask it for
// its table. hearsay nodes need none, as they find such differences on every ping.
//
// A large jump of an incarnation is believed only from the member itself, so we ask it for its table, too.
#pragma once

#include <array>
#include <vector>

#include "base/rng.h"
#include "membership/component/context.h"
#include "membership/component/probe_report.h"
#include "membership/swim/push_pull.h"

namespace hearsay::swim {

class Correct {
 public:
  Correct(base::Rng rng, PushPull& push_pull) : rng_(rng), push_pull_(&push_pull) {}

  void on_outcome(component::Context& context, const component::Outcome& outcome);
  void on_probe(component::Context& context, const component::ProbeReport& report);
  void on_time(component::Context& context);
  Time next_deadline() const { return hearing_; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(rng_, told_, next_, unheard_, hearing_);
  }

 private:
  struct SentCorrection {
    MemberId member;
    Time at{};
    template <class Archive>
    void fields(Archive& archive) {
      archive(member, at);
    }
  };
  struct Unheard {
    MemberId member;
    Incarnation held;
    template <class Archive>
    void fields(Archive& archive) {
      archive(member, held);
    }
  };
  void tell(component::Context& context, const component::Outcome& outcome);
  void ask_about_us(component::Context& context, const component::Outcome& outcome);
  void expect_refutation(component::Context& context, MemberId member);
  void expect_hearing(component::Context& context, MemberId member);

  base::Rng rng_;
  PushPull* push_pull_;
  std::array<SentCorrection, 32> told_{};  // latest members told; each at most once per probe interval
  std::size_t next_ = 0;
  std::vector<Unheard> unheard_;
  Time hearing_ = kNever;
};

}  // namespace hearsay::swim
