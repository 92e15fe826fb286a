#include "services/kv/saving.h"

#include <algorithm>
#include <map>
#include <utility>

namespace hearsay::services::kv {

using component::Context;

namespace {

// Pause after the disk has refused a group.
constexpr Duration kDiskPause = std::chrono::seconds(5);
// In a busy cluster, the writes of others are collected for this long, and saved with one commit.
constexpr Duration kBusyPause = std::chrono::milliseconds(500);
constexpr Duration kKnownPause = std::chrono::seconds(10);

bool is_empty(const KvToKeep& what) {
  return what.entries.empty() && what.forgotten.empty() && what.known.empty() && what.former.empty() &&
         what.former_forgotten.empty();
}

bool has_unsaved(const Store& store) { return store.unsaved() > 0 || store.history.has_unsaved(); }

// Adds the present state of these keys, and writes of this node that are not in the store yet. Call after the known
// writes were added.
void add_entries(KvToKeep& to, const Store& store, const std::vector<std::string>& keys,
                 const std::vector<Write>& writes) {
  std::map<std::string_view, const KeptKv*> written;
  for (const Write& write : writes) {
    for (const KeptKv& entry : write.entries) written[entry.key] = &entry;
  }
  for (const std::string& key : keys) {
    const Entry* entry = store.find(key);
    if (const auto ours = written.find(key); ours != written.end()) {
      if (entry == nullptr || store.is_guarded(key) || store.version_of(*entry) < ours->second->version) continue;
      written.erase(ours);
    }
    if (entry == nullptr) {
      to.forgotten.push_back(key);
      continue;
    }
    to.entries.push_back({key, entry->deleted ? std::nullopt : std::optional(entry->value),
                          store.version_of(*entry), entry->ends_ms, entry->together, entry->proof,
                          entry->is_partial});
  }
  for (const auto& [key, entry] : written) to.entries.push_back(*entry);
  if (writes.empty()) return;
  // With these, all writes of this life are on the disk.
  const KvVersion& last = writes.back().entries.front().version;
  std::erase_if(to.known, [&](const KnownKv& row) { return row.life == last.life && row.writer == last.writer; });
  to.known.push_back({last.writer, last.life, last.time, {}});
}

}  // namespace

void Saving::save(Context& context, Store& store, std::uint32_t life, std::vector<Write> writes) {
  const Time now = context.now.steady;
  if (writes.empty() && (now < pause_until_ || (!has_unsaved(store) && now < known_due_))) return;
  auto what = std::make_shared<KvToKeep>();
  what->number = ++number_;
  what->life = life;
  keys_ = store.take_unsaved(kGroupMax);
  for (const Write& write : writes) {
    for (const KeptKv& entry : write.entries) {
      const Entry* held = store.find(entry.key);
      if (held == nullptr) continue;
      store.remember(entry.key, *held);
      store.make_known(*held);  // so that it stays deleted after a crash
    }
  }
  // A write that is known without its entry counts as deleted. So the known writes are only saved together with all
  // entries.
  saves_known_ = store.unsaved() == 0;
  if (saves_known_) {
    known_due_ = kNever;
    what->horizon = store.known.horizon();
    known_.merge(store.known.take_changed());
    for (const Known::Id& writer : known_) what->known.push_back(store.known.row_to_save(writer));
  }
  add_entries(*what, store, keys_, writes);
  store.history.take_unsaved(*what, kGroupMax);
  if (is_empty(*what)) return;
  writes_ = std::move(writes);
  group_ = std::move(what);
  if (context.rumors.is_announcing() && saves_known_)
    pause_until_ = std::max(pause_until_, context.after(kBusyPause));
  pass_to_driver(context);
}

void Saving::pass_to_driver(Context& context) const {
  if (way_ == Way::notice) return context.out.notify({context.now, ServiceReport(KeepKv{group_})});
  context.out.save_kv(context.now, group_);
  if (way_ == Way::action) return;
  auto probe = std::make_shared<KvToKeep>();
  probe->life = group_->life;
  context.out.notify({context.now, ServiceReport(KeepKv{std::move(probe)})});
}

void Saving::on_probe_answered(Context& context) {
  if (way_ != Way::unknown || !is_busy()) return;
  way_ = Way::notice;
  pass_to_driver(context);
}

std::vector<Write> Saving::on_saved(const Context& context, Store& store, const std::string& error) {
  const auto group = std::exchange(group_, nullptr);
  const std::vector<std::string> keys = std::exchange(keys_, {});
  if (way_ == Way::unknown) way_ = Way::action;
  error_ = error;
  if (error.empty()) {
    if (saves_known_) {
      known_.clear();
      complete_ = number_;
    }
  } else {
    pause_until_ = context.after(kDiskPause);
    known_due_ = first_of(known_due_, pause_until_);
    for (const std::string& key : keys) store.note_unsaved(key);
    store.history.put_back(*group);
  }
  return std::exchange(writes_, {});
}

std::shared_ptr<const KvToKeep> Saving::rest(const Store& store, std::uint32_t life) const {
  if (!has_disk_) return nullptr;
  auto what = std::make_shared<KvToKeep>();
  what->number = number_ + 1;
  what->life = life;
  if (is_busy()) {  // the disk may still refuse that group
    what->former = group_->former;
    what->former_forgotten = group_->former_forgotten;
  }
  store.history.copy_unsaved(*what);
  // Values that arrived while our write of their key was on its way to the disk.
  std::uint64_t number = store.history.last();
  for (const Write& write : writes_) {
    for (const KeptKv& entry : write.entries) {
      const Entry* held = store.find(entry.key);
      if (held != nullptr && held->unsaved && store.history.is_kept() && store.version_of(*held) < entry.version)
        what->former.push_back({++number, store.update_of(entry.key, *held)});
    }
  }
  what->horizon = store.known.horizon();
  std::set<Known::Id> writers = store.known.changed();
  writers.insert(known_.begin(), known_.end());
  for (const Known::Id& writer : writers) what->known.push_back(store.known.row_to_save(writer));
  std::set<std::string> keys(keys_.begin(), keys_.end());
  keys.insert(store.unsaved_keys().begin(), store.unsaved_keys().end());
  add_entries(*what, store, {keys.begin(), keys.end()}, writes_);
  return is_empty(*what) ? nullptr : what;
}

bool Saving::is_waiting(const Store& store, std::string_view prefix) const {
  const auto has_prefix = [prefix](const std::string& key) { return key.starts_with(prefix); };
  return has_disk_ && error_.empty() &&
         (std::ranges::any_of(keys_, has_prefix) || std::ranges::any_of(store.unsaved_keys(), has_prefix));
}

void Saving::note_known(const Context& context) {
  if (has_disk_) known_due_ = first_of(known_due_, context.after(kKnownPause));
}

Time Saving::next_deadline(const Store& store) const {
  if (!has_disk_ || is_busy()) return kNever;
  return has_unsaved(store) ? pause_until_ : std::max(pause_until_, known_due_);
}

}  // namespace hearsay::services::kv
