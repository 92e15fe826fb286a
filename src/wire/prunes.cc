#include "wire/prunes.h"

#include "wire/msgpack.h"

namespace hearsay::wire {

void append_prunes(base::ByteWriter& out, std::span<const Prune> prunes) {
  if (prunes.empty()) return;
  MsgpackWriter list(out);
  list.array(prunes.size());
  for (const Prune& prune : prunes) {
    list.array(3);
    list.text(prune.name);
    list.whole(prune.time.value);
    list.whole(prune.keep_seconds);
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

}  // namespace hearsay::wire
