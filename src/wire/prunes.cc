#include "wire/prunes.h"

#include "wire/msgpack.h"

namespace hearsay::wire {

void append_prunes(base::ByteWriter& out, std::span<const Prune> prunes,
                   std::span<const LeaveIntent> signed_leaves) {
  if (prunes.empty() && signed_leaves.empty()) return;
  MsgpackWriter list(out);
  list.array(prunes.size());
  for (const Prune& prune : prunes) {
    list.array(3);
    list.text(prune.name);
    list.whole(prune.time.value);
    list.whole(prune.keep_seconds);
  }
  if (signed_leaves.empty()) return;
  list.array(signed_leaves.size());
  for (const LeaveIntent& leave : signed_leaves) {
    list.array(4);
    list.text(leave.node);
    list.whole(leave.time.value);
    list.boolean(leave.prune);
    list.bytes(leave.proof);
  }
}

std::vector<Prune> prunes_in(ByteView state, std::size_t max) {
  std::vector<Prune> prunes;
  if (state.empty()) return prunes;
  MsgpackReader in(state.subspan(1));
  in.skip();
  for (std::uint64_t left = in.array(); left > 0 && in.ok() && prunes.size() < max; --left) {
    Prune& prune = prunes.emplace_back();
    in.record(field("Node", prune.name), field("LTime", prune.time), field("Keep", prune.keep_seconds));
  }
  if (!in.ok()) prunes.clear();
  return prunes;
}

std::vector<LeaveIntent> signed_leaves_in(ByteView state, std::size_t max) {
  std::vector<LeaveIntent> leaves;
  if (state.empty()) return leaves;
  MsgpackReader in(state.subspan(1));
  in.skip();  // the Serf message
  in.skip();  // the prunes
  for (std::uint64_t left = in.array(); left > 0 && in.ok() && leaves.size() < max; --left) {
    LeaveIntent& leave = leaves.emplace_back();
    in.record(field("Node", leave.node), field("LTime", leave.time), field("Prune", leave.prune),
              field("Proof", leave.proof));
  }
  if (!in.ok()) leaves.clear();
  return leaves;
}

}  // namespace hearsay::wire
