// One member's vote in one election. The rules are those of Raft's elections with leases (Ongaro's thesis).
//
// Invariants:
// - It votes once in each epoch, in rising epochs, and answers only after the vote is on the disk.
// - While its promise runs, it supports no other candidate, and does not take over their epochs.
// - Promises are not on the disk. So after a start it grants nothing for one lease.
// - It votes only with the list that it is both configured with and holds on its disk (succession.h).
#pragma once

#include <optional>
#include <string>

#include "services/voting/rules.h"
#include "services/voting/succession.h"

namespace hearsay::services::voting {

class Voter {
 public:
  // `run` must differ from that of each earlier voter of this member.
  Voter(Time now, Terms terms, std::optional<KeptVote> kept, std::uint64_t run);

  void configure(Time now, Terms terms);
  void on_request(Time now, const wire::VoteRequest& request, Post& post);
  // The answer to an inquiry.
  void on_answer(Time now, const wire::VoteAnswer& answer, Post& post);
  // The end of Post::keep. An empty error: it is on the disk.
  void on_kept(Time now, const std::string& error, Post& post);
  void on_time(Time now, Post& post);
  Time next_deadline() const;

  const std::optional<KeptVote>& kept() const { return kept_; }
  // Why the last write failed; empty: it did not.
  const std::string& disk_error() const { return disk_error_; }
  // A write has not ended within a lease.
  bool disk_hangs(Time now) const;
  // It has not taken over the list that it is configured with, and asks the others.
  bool inquires() const;
  // What they answered in the last round.
  const Reports& reports() const { return last_reports_; }
  Time quiet_until() const { return quiet_until_; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(terms_, run_, started_, quiet_until_, former_until_, promise_, waiting_, retry_, writing_since_,
            disk_error_, round_, next_round_, reports_);
    for (auto* vote : {&kept_, &wanted_, &writing_}) {
      if (*vote) archive((*vote)->epoch, (*vote)->candidate, (*vote)->lease, (*vote)->voters.number);
    }
  }

 private:
  struct Promise {
    std::string candidate;
    std::uint64_t run = 0;
    std::uint64_t epoch = 0;
    Time until{};

    bool is_to(const wire::VoteRequest& request) const { return candidate == request.sender && run == request.run; }
    template <class Archive>
    void fields(Archive& archive) {
      archive(candidate, run, epoch, until);
    }
  };

  Reply judge(Time now, const wire::VoteRequest& request) const;
  // Returns how long it runs.
  Duration promise(Time now, const wire::VoteRequest& request);
  void release(Time now, const wire::VoteRequest& request);
  void answer(const wire::VoteRequest& request, Reply reply, Duration lease, Post& post) const;
  Report own_report(Time now) const;
  wire::VoteRequest inquiry() const;
  void on_inquiry(Time now, const wire::VoteRequest& request, Post& post);
  void inquire(Time now, Post& post);
  void maybe_take_list(Time now, Post& post);
  void maybe_write(Time now, Post& post);

  Terms terms_;
  wire::ListId list_;  // of terms_
  std::uint64_t run_;
  Time started_;
  Time quiet_until_;     // promises of an earlier run may last until then
  Time former_until_{};  // the same for promises with an earlier list
  Promise promise_;

  std::optional<KeptVote> kept_;              // on the disk
  std::optional<KeptVote> wanted_;            // the same, or later
  std::optional<KeptVote> writing_;           // on its way to the disk
  std::optional<wire::VoteRequest> waiting_;  // to be answered when that write ends
  Time retry_ = kNever;                       // of the write
  Time writing_since_{};
  std::string disk_error_;

  Time round_ = kNever;  // when the present inquiry was sent
  Time next_round_{};
  Reports reports_;
  Reports last_reports_;
};

}  // namespace hearsay::services::voting
