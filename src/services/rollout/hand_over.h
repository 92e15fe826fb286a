// A node that is about to end tells a few others so, and waits for their answers (HandOverRollouts). Its farewell
// is not enough, because that is never confirmed, and goes to members that may be ending too. It adds the ends of
// other participants, because it may be their last witness. The receivers answer for all of them from then on
// (missed_ends.h and departures.h).
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "hearsay/hand_over.h"
#include "services/service.h"

namespace hearsay::services::rollout {

class HandOver {
 public:
  struct Witnesses {
    std::vector<MemberId> members;  // the best one first
    bool may_grow = false;          // a new member is being probed
  };
  enum class Next : std::uint8_t {
    nothing,
    write_records,  // only members of release 0.4 keep running, which decline the message, but store keys
  };

  // `if_unheard`: how the command ends if no member that keeps running answers.
  void begin(const component::Context& context, CommandId id, const HandOverRollouts& command,
             std::optional<Error> if_unheard);
  // A member has appeared or returned. If too few have confirmed the last hand-over, it begins again, without a
  // command, because those may have restarted since.
  void on_new_member(const component::Context& context);
  // Sends the message to the next of these members, or ends the commands. Call it at next_deadline().
  Next proceed(component::Context& context, const Witnesses& witnesses, ByteView message);
  void on_answer(const component::Context& context, StreamId stream, bool is_witness);
  void on_stream_end(const component::Context& context, StreamId stream);
  void on_declined(const component::Context& context, StreamId stream);
  Time next_deadline() const { return due_; }

 private:
  Next finish(component::Context& context);

  std::vector<CommandId> commands_;
  std::optional<Error> if_unheard_;
  std::set<MemberId> asked_;
  std::vector<StreamId> streams_;
  std::size_t confirmed_ = 0;
  bool was_declined_ = false;
  bool are_records_spreading_ = false;  // since Next::write_records
  bool lacks_witnesses_ = false;        // after the last hand-over
  Time asked_at_{};                     // the last member
  Time due_ = kNever;
  Time deadline_ = kNever;
};

}  // namespace hearsay::services::rollout
