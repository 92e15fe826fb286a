// How a node that is new or far behind fetches all published values: on streams, piece by piece.
#include <algorithm>

#include "membership/broadcast/peer_picker.h"
#include "services/service.h"
#include "services/state/sync.h"
#include "wire/state.h"

namespace hearsay::services {

using component::Context;
using state::is_newer;

namespace {

// After a transfer that brought only values that we cannot use, no other one begins for this long.
constexpr Duration kFetchPause = std::chrono::seconds(30);
// Pause before another peer is asked for the next piece, and after a transfer that was not needed.
constexpr Duration kRetryPause = std::chrono::seconds(1);

}  // namespace

void StateSync::on_piece(Context& context, const wire::StateDeltas& piece, std::uint32_t members,
                         std::uint64_t bytes) {
  fetch_ = {};
  fetch_failures_ = 0;
  if (members > 0) {
    eager_ = kEager;
    tick_ = std::min(tick_, context.after(context.config.state.sync_interval / kEagerPart));
  }
  // Skips what we cannot use. Otherwise it would be sent again and again.
  std::uint64_t next = 0;
  if (piece.more && !piece.deltas.empty()) {
    const std::uint64_t last = state::owner_hash(piece.deltas.back().owner);
    const auto* owner = store_.find(last);
    const bool taken = owner != nullptr && owner->state.version() >= piece.deltas.back().to;
    next = taken ? last : last + 1;
  }
  const bool goes_on = next > fetch_first_ || (next == fetch_first_ && next > 0 && members > 0);
  const bool begins = goes_on && !catch_up_;
  if (begins) {
    context.counters.add(Count::catch_ups);
    catch_up_.emplace().what = CatchUp::What::states;
  }
  if (catch_up_) {
    catch_up_->peer = fetch_from_;
    catch_up_->members += members;
    catch_up_->members_total = catch_up_->members + piece.owners_left;
    catch_up_->bytes += bytes;
    catch_up_->bytes_total = catch_up_->bytes + piece.bytes_left;
    catch_up_->took = context.now.steady - fetch_began_;
  }
  if (begins) context.out.notify({context.now, *catch_up_});
  if (goes_on) {
    fetch_first_ = next;
    const auto pause = std::chrono::microseconds(bytes * 1'000'000 / kBulkBytesPerSecond);
    piece_ = context.after(pause);
    return;
  }
  if (members == 0 && !catch_up_ && !copies_from_) {
    // Packets often overtake a transfer. That says nothing about the next large change.
    const auto is_held = [&](const wire::StateDelta& delta) { return holds(context, delta); };
    const bool was_overtaken = !piece.more && std::ranges::all_of(piece.deltas, is_held);
    fetch_after_ = context.after(was_overtaken ? kRetryPause : kFetchPause);
  }
  end_catch_up(context, CatchUp::Stage::ended);
}

Copy StateSync::copy_from(Context& context, MemberId peer) {
  const Address address = context.members.address(peer);
  if (const auto result = last_copy_.take(address)) return *result;
  if (fetching() || piece_ != kNever) return Copy::running;
  copies_from_ = address;
  fetch_after_ = {};
  fetch(context, address);
  return Copy::running;
}

bool StateSync::holds(const Context& context, const wire::StateDelta& delta) const {
  if (delta.owner == context.config.name) return true;
  const auto* owner = store_.find(delta.owner);
  return owner != nullptr && !is_newer({0, delta.epoch, delta.to, 0}, owner->state.digest(0));
}

void StateSync::end_copy(Copy result) {
  if (const auto from = std::exchange(copies_from_, std::nullopt)) last_copy_.set(*from, result);
}

void StateSync::end_catch_up(Context& context, CatchUp::Stage stage) {
  // Values are skipped while their owner or its certificate is unknown, so another try may get them.
  if (copies_from_) end_copy(stage == CatchUp::Stage::ended ? skipped_.end_transfer() : Copy::failed);
  fetch_first_ = 0;
  fetch_failures_ = 0;
  piece_ = kNever;
  if (!catch_up_) return;
  catch_up_->stage = stage;
  catch_up_->took = context.now.steady - fetch_began_;
  context.out.notify({context.now, *catch_up_});
  catch_up_.reset();
}

wire::StateDigests StateSync::all_digests(const Context& context, std::uint64_t first) const {
  wire::StateDigests all{context.config.name, first, UINT64_MAX, true, {}};
  const auto& owners = store_.owners();
  for (auto at = owners.lower_bound(first); at != owners.end(); ++at) {
    if (!at->second.state.empty()) all.digests.push_back(at->second.state.digest(at->first));
  }
  return all;
}

void StateSync::fetch(Context& context, const Address& from) {
  if (fetching() || context.now.steady < fetch_after_) return;
  context.counters.add(Count::state_fetches);
  encoded_.clear();
  base::ByteWriter out(encoded_);
  wire::encode(out, all_digests(context, fetch_first_));
  if (fetch_first_ == 0) fetch_began_ = context.now.steady;
  fetch_from_ = from;
  fetch_ = context.out.request(from, context.after(context.config.swim.stream_timeout),
                               wire::OnStream{ByteView(encoded_).subspan(1)});
}

void StateSync::on_stream_end(Context& context, StreamId stream) {
  if (stream != fetch_) return;
  fetch_ = {};
  if (!catch_up_) return end_copy(Copy::failed);
  if (++fetch_failures_ == kBulkTries) return end_catch_up(context, CatchUp::Stage::given_up);
  broadcast::pick_peers(
      context.members, rng_, 1,
      [](MemberId, const table::Row& row) { return table::is_up(row.verdict) && row.keeps_state; }, picked_);
  if (picked_.empty()) return end_catch_up(context, CatchUp::Stage::given_up);
  fetch_from_ = context.members.address(picked_[0]);
  piece_ = context.after(kRetryPause);
}

}  // namespace hearsay::services
