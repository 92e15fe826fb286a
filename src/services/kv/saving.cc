#include "services/kv/saving.h"

#include <algorithm>
#include <utility>

namespace hearsay::services::kv {

using component::Context;

namespace {

// Pause after the disk has refused a group.
constexpr Duration kDiskPause = std::chrono::seconds(5);
constexpr Duration kKnownPause = std::chrono::seconds(10);

bool is_empty(const KvToKeep& what) {
  return what.entries.empty() && what.forgotten.empty() && what.known.empty() && what.former.empty() &&
         what.former_forgotten.empty();
}

}  // namespace

void Saving::save(Context& context, Store& store, std::uint32_t life, std::vector<Write> writes) {
  const Time now = context.now.steady;
  if (writes.empty() && (now < pause_until_ || (store.unsaved() == 0 && now < known_due_))) return;
  auto what = std::make_shared<KvToKeep>();
  what->number = ++number_;
  what->life = life;
  keys_ = store.take_unsaved(kGroupMax);
  std::set<std::string_view> written;
  for (const Write& write : writes) {
    for (const KeptKv& entry : write.entries) {
      written.insert(entry.key);
      if (const Entry* held = store.find(entry.key); held != nullptr) store.remember(entry.key, *held);
    }
  }
  for (const std::string& key : keys_) {
    if (written.contains(key)) continue;
    const Entry* entry = store.find(key);
    if (entry == nullptr) {
      what->forgotten.push_back(key);
      continue;
    }
    what->entries.push_back({key, entry->deleted ? std::nullopt : std::optional(entry->value),
                             store.version_of(*entry), entry->ends_ms, entry->together});
  }
  for (const Write& write : writes)
    what->entries.insert(what->entries.end(), write.entries.begin(), write.entries.end());
  // A write that is known without its entry counts as deleted. So the known writes are only saved together with all
  // entries.
  saves_known_ = store.unsaved() == 0;
  if (saves_known_) {
    known_due_ = kNever;
    known_.merge(store.known.take_changed());
    for (const Known::Writer writer : known_) what->known.push_back(store.known.row(writer));
  }
  store.history.take_unsaved(*what, kGroupMax);
  if (is_empty(*what)) return;
  writes_ = std::move(writes);
  group_ = std::move(what);
  context.out.save_kv(context.now, group_);
}

std::vector<Write> Saving::on_saved(const Context& context, Store& store, const std::string& fault) {
  const auto group = std::exchange(group_, nullptr);
  const std::vector<std::string> keys = std::exchange(keys_, {});
  fault_ = fault;
  if (fault.empty()) {
    if (saves_known_) known_.clear();
  } else {
    pause_until_ = context.after(kDiskPause);
    known_due_ = first_of(known_due_, pause_until_);
    for (const std::string& key : keys) store.note_unsaved(key);
    store.history.put_back(*group);
  }
  return std::exchange(writes_, {});
}

void Saving::note_known(const Context& context) {
  if (has_disk_) known_due_ = first_of(known_due_, context.after(kKnownPause));
}

Time Saving::next_deadline(const Store& store) const {
  if (!has_disk_ || is_busy()) return kNever;
  return store.unsaved() > 0 ? pause_until_ : std::max(pause_until_, known_due_);
}

}  // namespace hearsay::services::kv
