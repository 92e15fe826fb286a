#include "services/rollout/hand_over.h"

#include <algorithm>
#include <utility>

#include "services/rollout/witnesses.h"

namespace hearsay::services::rollout {

using component::Context;

namespace {

// When a whole fleet stops, each member would otherwise try all the others.
constexpr std::size_t kHandOverTriesMax = 32;
// After this time, further members are asked, or one confirmation is enough.
constexpr Duration kHandOverPatience = std::chrono::milliseconds(250);
// Short, because the process is about to end.
constexpr Duration kHandOverRetry = std::chrono::milliseconds(50);
constexpr Duration kLastRecordsSpread = std::chrono::milliseconds(500);

}  // namespace

void HandOver::begin(const Context& context, CommandId id, const HandOverRollouts& command,
                     std::optional<Error> if_unheard) {
  commands_.push_back(id);
  if_unheard_ = std::move(if_unheard);
  deadline_ = std::min(deadline_, context.after(std::max(command.timeout, Duration{})));
  due_ = context.now.steady;
}

void HandOver::on_new_member(const Context& context) {
  if (are_records_spreading_) due_ = context.now.steady;
  if (!std::exchange(lacks_witnesses_, false)) return;
  deadline_ = std::min(deadline_, context.after(HandOverRollouts{}.timeout));
  due_ = context.now.steady;
}

HandOver::Next HandOver::proceed(Context& context, const Witnesses& witnesses, ByteView message) {
  const Time now = context.now.steady;
  if (confirmed_ >= kWitnessesAsked || now >= deadline_) return finish(context);
  const std::size_t expected = confirmed_ + (now - asked_at_ < kHandOverPatience ? streams_.size() : 0);
  std::size_t wanted = kWitnessesAsked - std::min(expected, kWitnessesAsked);
  for (const MemberId witness : witnesses.members) {
    if (wanted == 0 || asked_.size() == kHandOverTriesMax) break;
    if (!asked_.insert(witness).second) continue;
    streams_.push_back(send_request(context, witness, message));
    asked_at_ = now;
    --wanted;
  }
  // A member that has just joined declines until it has its peer's table. It is asked again only if that delays no
  // command.
  const bool has_time = commands_.empty() || are_records_spreading_;
  const bool tries_again = has_time && streams_.empty() && confirmed_ == 0 && !was_declined_ && !asked_.empty();
  if (tries_again) asked_.clear();
  const bool keeps_waiting = confirmed_ == 0 && (tries_again || witnesses.may_grow || are_records_spreading_);
  if (streams_.empty() && !keeps_waiting) return finish(context);
  due_ = std::min(deadline_, context.after(tries_again ? kHandOverRetry : kHandOverPatience));
  return Next::nothing;
}

void HandOver::on_answer(const Context& context, StreamId stream, bool is_witness) {
  if (std::erase(streams_, stream) == 0) return;
  due_ = context.now.steady;
  if (!is_witness) return;
  ++confirmed_;
  if_unheard_.reset();
  deadline_ = std::min(deadline_, context.after(kHandOverPatience));
}

void HandOver::on_stream_end(const Context& context, StreamId stream) {
  if (std::erase(streams_, stream) > 0) due_ = context.now.steady;
}

void HandOver::on_declined(const Context& context, StreamId stream) {
  if (std::ranges::count(streams_, stream) > 0) was_declined_ = true;
  on_stream_end(context, stream);
}

HandOver::Next HandOver::finish(Context& context) {
  if (std::exchange(was_declined_, false) && confirmed_ == 0 && !are_records_spreading_) {
    are_records_spreading_ = true;
    streams_.clear();
    due_ = deadline_ = context.after(kLastRecordsSpread);
    return Next::write_records;
  }
  for (const CommandId command : commands_)
    if_unheard_ ? refuse(context, command, *if_unheard_) : done<HandOverRollouts>(context, command, {});
  const bool lacks_witnesses = confirmed_ < kWitnessesAsked;
  *this = {};
  lacks_witnesses_ = lacks_witnesses;
  return Next::nothing;
}

}  // namespace hearsay::services::rollout
