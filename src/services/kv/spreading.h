// Spreads entries to all members. A write that fits into a packet is gossiped as a rumor. Comparisons find larger
// writes, and those that a rumor missed: members send the hash of their entries to a random member. If there are
// entries that no rumor carries, they do so at once, and to several members. If the hashes differ, a member fetches
// what it lacks (repair.h).
//
// Until somebody has written an entry, nothing is sent.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "base/per_second.h"
#include "services/comparing.h"
#include "services/kv/repair.h"
#include "services/kv/replica.h"

namespace hearsay::services::kv {

inline constexpr unsigned kAnswersPerSecond = 256;

// What an answer says about its sender.
struct Standing {
  bool is_catching_up = false;
  bool is_ending = false;
  bool lacks_seed = false;
  std::span<const KnownKv> copied{};  // for an asker that hands over: HandOver::copied_from
};

class Spreading {
 public:
  explicit Spreading(Replica& replica) : replica_(&replica) {}

  // ---- writes ----

  // Gossips a write of this node. `before`: the time of its previous write.
  void tell(component::Context& context, std::uint64_t before, const std::vector<wire::KvRecord>& write);
  // Handles a write of another member. False: it is known already, or refused. Appends the keys with visible
  // changes to `changed`.
  bool on_news(component::Context& context, const component::Origin& origin, const wire::KvNews& news,
               std::vector<std::string>& changed);

  // ---- comparing ----

  // There may be something to compare: wake() within an interval, hurry() at once and with several members.
  void wake(const component::Context& context);
  void hurry(const component::Context& context);
  void hurry_after_failure(const component::Context& context);
  void compare_at_once();
  // Somebody waits for a write that is on its way, or that this node has missed.
  void wait_for_rumors(const component::Context& context);
  void on_changed(const component::Context& context);
  void on_identities_changed(const component::Context& context);
  // This member may have no entries, or old ones.
  void greet(component::Context& context, MemberId member);
  void on_view(component::Context& context, MemberId sender, const wire::KvView& theirs);
  void on_time(component::Context& context);
  Time next_deadline() const { return first_of(tick_, repair_.next_deadline()); }

  // ---- repairs ----

  // Another member compares its entries with ours. True: it was answered.
  bool on_ask(component::Context& context, const component::Origin& origin, wire::KvAsk ask,
              const Standing& standing, std::vector<std::string>& changed);
  // Handles the answer to our last question, which had `bytes` bytes. Removes what is refused from it. True: the
  // comparison has ended.
  bool on_answer(component::Context& context, const component::Origin& origin, wire::KvAnswer& answer,
                 std::size_t bytes, std::vector<std::string>& changed);
  // The member to compare with, as named by a user; "": a random one. Errors: those of RepairKv.
  Result<MemberId> pick_for_repair(component::Context& context, const std::string& peer);
  // REQUIRES: no comparison is running.
  void begin_repair(component::Context& context, MemberId peer, CommandId command);
  // `answered`: the peer did not fall silent.
  void end_repair(const component::Context& context, bool answered);
  // Call after everything else at the end of a comparison: other nodes may need what it has found.
  void after_repair(component::Context& context);
  // Sends the next question, if it is time.
  void continue_repair(component::Context& context) { repair_.on_time(context, replica_->store); }
  const Repair& repair() const { return repair_; }
  std::uint64_t repairs() const { return repairs_; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(repair_, silent_, tick_, hurries_, pauses_, changed_at_, heard_rumor_at_, has_got_unrumored_,
            passed_over_near_, passed_over_far_, answers_);
  }

 private:
  // With identities: picks one full writer (authors.h), if there is any.
  bool prefer_full_writer(const component::Context& context);
  void compare(component::Context& context);
  void maybe_ask_witness(component::Context& context);
  void warn_of_unproven(component::Context& context);
  // One of the picked members. The one that last gave no answer is only chosen if there is no other.
  MemberId pick_to_ask(const component::Context& context) const;

  Replica* replica_;
  Time next_full_writer_{};  // none is asked before then
  Time next_witness_{};      // when to look for entries that need one (witness.h)
  Duration witness_pause_{};
  Time next_warning_{};
  Time next_retry_{};     // no failure leads to a comparison before then
  std::string unproven_;  // the last refusal of an entry that a peer could not prove
  Time tick_ = kNever;    // when to compare
  ComparePauses pauses_;
  unsigned hurries_ = 0;  // how many of the next comparisons are quick ones
  Time changed_at_{};
  Time heard_rumor_at_{};
  bool has_got_unrumored_ = false;  // in the running comparison: entries that no rumor carries
  // Differences that were ignored while rumors were on their way. An equal member of this zone says nothing about
  // other zones, so they count apart.
  unsigned passed_over_near_ = 0;
  unsigned passed_over_far_ = 0;
  Repair repair_;
  bool repairs_with_newcomer_ = false;
  std::string silent_;  // the peer of the last comparison, if it gave no answer
  std::uint64_t repairs_ = 0;
  base::PerSecond answers_{kAnswersPerSecond};
  std::vector<MemberId> picked_;  // reused buffer
};

}  // namespace hearsay::services::kv
