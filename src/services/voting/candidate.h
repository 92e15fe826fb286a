// One member's attempts to lead in one election.
//
// It polls the voters until a majority would vote for it, so that a member that is cut off raises no epoch. Then it
// asks for their votes in the next epoch. With a majority it leads, and asks again and again for new promises.
//
// Invariants:
// - It leads only while the promises of a majority of the whole list run, each counted from before it asked.
// - It asks for votes in rising epochs. An epoch that has lapsed or was given up is never taken up again.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "base/rng.h"
#include "services/voting/rules.h"

namespace hearsay::services::voting {

class Candidate {
 public:
  // The last answer of a voter.
  struct Heard {
    Time asked{};
    Reply reply = Reply::granted;
    wire::ListId configured{};
    Time until{};  // how long its promise may be used

    template <class Archive>
    void fields(Archive& archive) {
      archive(asked, reply, configured, until);
    }
  };

  // `run` must differ from that of each earlier candidate of this member.
  Candidate(Time now, Terms terms, std::uint64_t run, base::Rng rng);

  // A leader goes on leading if the voters of the new list support it in time.
  void configure(Time now, Terms terms, Post& post);
  // Makes its first poll at once.
  void hurry(Time now) { tick_ = now; }
  // Its next epoch will be greater.
  void exceed(std::uint64_t epoch) { greatest_ = std::max(greatest_, epoch); }
  // Ends its leadership or its ballot, and gives the promises back. It polls again after the pause.
  void resign(Time now, Duration pause, Post& post);
  void on_answer(Time now, const wire::VoteAnswer& answer, Post& post);
  void on_time(Time now, Post& post);
  Time next_deadline() const;

  bool leads(Time now) const { return phase_ == Phase::leads && now < until_; }
  // Of its leadership.
  std::uint64_t epoch() const { return epoch_; }
  Time until() const { return until_; }
  // No greater epoch is left.
  bool is_exhausted() const;
  const std::map<std::string, Heard, std::less<>>& heard() const { return heard_; }
  // Since when it asks the voters of this list without a break.
  Time asks_since() const { return asks_since_; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(terms_, run_, rng_, phase_, since_, asks_since_, tick_, epoch_, greatest_, until_, heard_);
  }

 private:
  enum class Phase : std::uint8_t { polls, ballots, leads };

  // Answers to earlier requests no longer count.
  void begin(Phase phase, Time now);
  void ask(Time now, Kind kind, Post& post) const;
  void maybe_lapse(Time now);
  void count_polls(Time now, Post& post);
  void count_promises(Time now, Post& post);
  bool is_lost(Time now) const;
  Duration poll_pause();

  Terms terms_;
  wire::ListId list_;  // of terms_
  std::uint64_t run_;
  base::Rng rng_;
  Phase phase_ = Phase::polls;
  Time since_;
  Time asks_since_;
  Time tick_;                   // when it asks again
  std::uint64_t epoch_ = 0;     // the last for which it has asked for votes
  std::uint64_t greatest_ = 0;  // that it has heard of
  Time until_{};
  std::map<std::string, Heard, std::less<>> heard_;
};

}  // namespace hearsay::services::voting
