#include "services/kv/known.h"

#include <algorithm>
#include <functional>

#include "base/hash.h"

namespace hearsay::services::kv {

namespace {

std::uint64_t last_write_of(const KnownKv& row) { return row.later.empty() ? row.until : row.later.back().time; }

// A writer of long ago may have had a value until today. A member that left yesterday still has that value.
std::uint64_t last_needed(const KnownKv& row) { return std::max(last_write_of(row), row.last_held); }

}  // namespace

Known::Writer Known::find(std::string_view name, std::uint32_t life) const {
  const auto found = by_id_.find(Id(name, life));
  return found == by_id_.end() ? kNobody : found->second;
}

std::vector<Known::Writer> Known::lives_of(std::string_view name) const {
  std::vector<Writer> lives;
  for (auto next = by_id_.lower_bound(Id(name, 0)); next != by_id_.end() && next->first.first == name; ++next)
    lives.push_back(next->second);
  return lives;
}

Known::Writer Known::writer(std::string_view name, std::uint32_t life) {
  if (const Writer found = find(name, life); found != kNobody) return found;
  if (free_.empty()) {
    free_.push_back(static_cast<Writer>(slots_.size()));
    slots_.emplace_back();
  }
  const Writer made = free_.back();
  free_.pop_back();
  base::Hasher hash;
  hash.add(name);
  hash.add(std::uint64_t{life});
  slots_[made] = {{std::string(name), life, 0, {}}, hash.value()};
  by_id_.emplace(Id(name, life), made);
  maybe_unused_.insert(made);
  return made;
}

// ---- writes ----

bool has_write(const KnownKv& row, std::uint64_t time) {
  return time <= row.until || std::ranges::binary_search(row.later, time, {}, &KnownKv::Later::time);
}

bool Known::has(std::string_view name, std::uint32_t life, std::uint64_t time) const {
  const Writer writer = find(name, life);
  return writer != kNobody && has(writer, time);
}

bool Known::has_all_of(const KnownKv& theirs) const {
  if (theirs.is_empty()) return true;
  const Writer writer = find(theirs.writer, theirs.life);
  return writer != kNobody && row(writer).until >= theirs.until &&
         std::ranges::all_of(theirs.later, [&](const KnownKv::Later& later) { return has(writer, later.time); });
}

bool Known::has_all_of(const Known& other) const {
  return std::ranges::all_of(other.slots_, [&](const Slot& slot) { return has_all_of(slot.row); });
}

void Known::add(Writer writer, std::uint64_t time, std::uint64_t before) {
  if (insert(slots_[writer].row, time, before)) on_changed(writer);
}

bool Known::insert(KnownKv& row, std::uint64_t time, std::uint64_t before) {
  if (time <= row.until) return false;
  const auto place = std::ranges::lower_bound(row.later, time, {}, &KnownKv::Later::time);
  if (place == row.later.end() || place->time != time) {
    row.later.insert(place, {time, before});
    ++later_;
  } else if (before >= place->before) {
    return false;
  } else {
    place->before = before;
  }
  if (row.later.size() > kLaterMax) {
    row.later.erase(row.later.begin());
    --later_;
  }
  close_up(row);
  return true;
}

void Known::close_up(KnownKv& row) {
  const auto loose = std::ranges::find_if(row.later, [&](const KnownKv::Later& later) {
    if (later.before <= row.until) row.until = std::max(row.until, later.time);
    return later.time > row.until;
  });
  later_ -= static_cast<std::size_t>(loose - row.later.begin());
  row.later.erase(row.later.begin(), loose);
}

void Known::merge(const std::vector<KnownKv>& theirs, std::uint64_t latest) {
  for (const KnownKv& told : theirs) {
    if (told.is_empty() || last_write_of(told) > latest) continue;
    const Writer writer = this->writer(told.writer, told.life);
    KnownKv& ours = slots_[writer].row;
    const std::uint64_t last_held = std::min(told.last_held, latest);
    bool has_changed = told.until > ours.until || last_held > ours.last_held;
    ours.last_held = std::max(ours.last_held, last_held);
    ours.until = std::max(ours.until, told.until);
    close_up(ours);
    for (const KnownKv::Later& later : told.later) {
      if (later_ < kAllLaterMax && insert(ours, later.time, later.before)) has_changed = true;
    }
    if (has_changed) on_changed(writer);
  }
}

std::vector<KnownKv> Known::all(const wire::KvWriterGroups& groups) const {
  std::vector<KnownKv> rows;
  for (Writer writer = 0; writer < slots_.size(); ++writer) {
    if (!row(writer).is_empty() && groups[group_of(writer)]) rows.push_back(row(writer));
  }
  return rows;
}

void Known::forget() {
  latest_ = horizon_ = 0;
  for (const auto& [id, writer] : by_id_) {
    clear(slots_[writer].row);
    on_changed(writer);
  }
}

void Known::clear(KnownKv& row) {
  later_ -= row.later.size();
  row.later = {};
  row.until = row.last_held = 0;
}

void Known::on_changed(Writer writer) {
  Slot& slot = slots_[writer];
  if (is_behind(writer, horizon_)) clear(slot.row);
  latest_ = std::max(latest_, last_needed(slot.row));

  base::Hasher share;
  share.add(slot.id_hash);
  share.add(slot.row.until);
  for (const KnownKv::Later& later : slot.row.later) share.add(later.time);
  hash_ -= slot.share;
  slot.share = slot.row.is_empty() ? 0 : share.value();
  hash_ += slot.share;

  if (slot.is_past) --past_;
  slot.is_past = slot.values == 0 && !slot.row.is_empty();
  if (slot.is_past) ++past_;
  if (slot.row.is_empty()) maybe_unused_.insert(writer);
  if (is_saved_) changed_.insert(writer);
}

// ---- forgetting past writers ----

void Known::hold(Writer writer, std::uint64_t time, bool is_value) {
  Slot& slot = slots_[writer];
  latest_ = std::max(latest_, time);
  ++slot.entries;
  if (!is_value || slot.values++ > 0) return;
  ++with_values_;
  if (std::exchange(slot.is_past, false)) --past_;
}

void Known::release(Writer writer, bool is_value) {
  Slot& slot = slots_[writer];
  if (--slot.entries == 0) maybe_unused_.insert(writer);
  if (!is_value || --slot.values > 0) return;
  --with_values_;
  // Each gets a time of its own, so that the horizon can fall between the writers of one large deletion.
  slot.row.last_held = latest_ = std::max(latest_, horizon_) + 1;
  on_changed(writer);
}

bool Known::is_behind(Writer writer, std::uint64_t horizon) const {
  return !has_values(writer) && last_needed(row(writer)) <= horizon;
}

void Known::raise_horizon(std::uint64_t horizon) {
  if (horizon <= horizon_) return;
  horizon_ = horizon;
  for (Writer writer = 0; writer < slots_.size(); ++writer) {
    if (slots_[writer].is_past && is_behind(writer, horizon_)) on_changed(writer);
  }
}

void Known::trim(std::size_t past_max) {
  if (past_ > past_max) {
    std::vector<std::uint64_t> times;
    for (const Slot& slot : slots_) {
      if (slot.is_past) times.push_back(last_needed(slot.row));
    }
    // An eighth more than necessary, because each new horizon makes all members compare their writers.
    const auto first_to_go = times.begin() + static_cast<std::ptrdiff_t>(past_max - past_max / 8);
    std::ranges::nth_element(times, first_to_go, std::greater());
    raise_horizon(*first_to_go);
  }
  for (const Writer writer : std::exchange(maybe_unused_, {})) {
    Slot& slot = slots_[writer];
    if (slot.entries > 0 || !slot.row.is_empty()) continue;
    const Id id(slot.row.writer, slot.row.life);
    by_id_.erase(id);
    if (changed_.erase(writer) > 0) freed_.insert(id);
    slot = {};
    free_.push_back(writer);
  }
}

// ---- comparing and saving ----

std::vector<std::uint64_t> Known::group_hashes() const {
  if (size() < wire::kKvWriterGroups / 2) return {};
  std::vector<std::uint64_t> hashes(wire::kKvWriterGroups);
  for (Writer writer = 0; writer < slots_.size(); ++writer) hashes[group_of(writer)] += slots_[writer].share;
  return hashes;
}

wire::KvWriterGroups Known::equal_groups(const std::vector<std::uint64_t>& theirs) const {
  wire::KvWriterGroups equal;
  const std::vector<std::uint64_t> ours = theirs.empty() ? theirs : group_hashes();
  for (std::size_t i = 0; i < std::min(ours.size(), theirs.size()); ++i) equal[i] = ours[i] == theirs[i];
  return equal;
}

std::set<Known::Id> Known::changed() const {
  std::set<Id> ids = freed_;
  for (const Writer writer : changed_) ids.emplace(name(writer), life(writer));
  return ids;
}

std::set<Known::Id> Known::take_changed() {
  std::set<Id> ids = changed();
  changed_.clear();
  freed_.clear();
  return ids;
}

KnownKv Known::row_to_save(const Id& id) const {
  const Writer writer = find(id.first, id.second);
  return writer == kNobody ? KnownKv{id.first, id.second, 0, {}} : row(writer);
}

}  // namespace hearsay::services::kv
