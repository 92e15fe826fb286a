#include "services/kv/watches.h"

#include <utility>

namespace hearsay::services::kv {

namespace {

// Existing entries are sent in parts of about this size.
constexpr std::size_t kPartBytesAim = std::size_t{1} << 20;

}  // namespace

void Watches::add(component::Context& context, const Store& store, CommandId command, const WatchKv& watch) {
  if (by_command_.size() >= kKvWatchesMax) {
    return refuse(context, command,
                  {Errc::wrong_state, std::to_string(kKvWatchesMax) + " watches run already", "end some of them"});
  }
  const Watched watched{watch.prefix, watch.whole};
  by_prefix_[watched].insert(command.value);
  ++lengths_[watch.prefix.size()];
  by_command_.emplace(command.value, watched);
  if (!watch.present) return;
  KvUpdates part{{}, true};
  std::size_t bytes = 0;
  for (auto place = store.entries().lower_bound(watch.prefix);
       place != store.entries().end() && place->first.starts_with(watch.prefix);) {
    const Store::Seen seen = store.see_next(place);
    if (watch.whole && seen.key != watch.prefix) break;
    if (!seen.is_there()) continue;
    part.updates.push_back(store.update_of(seen.key, *seen.entry, seen.siblings));
    bytes += seen.key.size() + seen.entry->value.size() + kKvEntryBytes;
    if (bytes < kPartBytesAim) continue;
    tell_part<WatchKv>(context, command, std::exchange(part, {{}, true}));
    bytes = 0;
  }
  part.last = true;
  tell_part<WatchKv>(context, command, std::move(part));
}

bool Watches::withdraw(CommandId command) {
  const auto found = by_command_.find(command.value);
  if (found == by_command_.end()) return false;
  const auto watched = by_prefix_.find(found->second);
  watched->second.erase(command.value);
  if (watched->second.empty()) by_prefix_.erase(watched);
  const auto length = lengths_.find(found->second.prefix.size());
  if (--length->second == 0) lengths_.erase(length);
  by_command_.erase(found);
  return true;
}

void Watches::tell(component::Context& context, const Store& store, const std::vector<std::string>& keys) const {
  if (by_command_.empty()) return;
  std::map<std::uint64_t, KvUpdates> told;
  for (const std::string& key : keys) {
    std::optional<KvUpdate> update;
    const auto add = [&](const Watched& watched) {
      const auto found = by_prefix_.find(watched);
      if (found == by_prefix_.end()) return;
      if (!update) {
        const Store::Seen seen = store.see(key);
        update = seen.entry == nullptr ? KvUpdate{key, {}, {}} : store.update_of(key, *seen.entry, seen.siblings);
      }
      for (const std::uint64_t command : found->second) told[command].updates.push_back(*update);
    };
    for (const auto& [length, count] : lengths_) {
      if (length <= key.size()) add({key.substr(0, length), false});
    }
    add({key, true});
  }
  for (auto& [command, updates] : told) tell_part<WatchKv>(context, CommandId{command}, std::move(updates));
}

}  // namespace hearsay::services::kv
