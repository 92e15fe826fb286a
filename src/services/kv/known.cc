#include "services/kv/known.h"

#include <algorithm>

#include "base/hash.h"

namespace hearsay::services::kv {

Known::Writer Known::find(std::string_view name, std::uint32_t life) const {
  const auto found = by_name_.find(std::pair(std::string(name), life));
  return found == by_name_.end() ? kNobody : found->second;
}

Known::Writer Known::writer(std::string_view name, std::uint32_t life, bool ours) {
  if (const Writer found = find(name, life); found != kNobody) return found;
  if (rows_.size() >= kWritersMax && !ours) return kNobody;
  const auto made = static_cast<Writer>(rows_.size());
  rows_.push_back({std::string(name), life, 0, {}});
  base::Hasher hash;
  hash.add(name);
  hash.add(std::uint64_t{life});
  hashes_.push_back(hash.value());
  by_name_.emplace(std::pair(std::string(name), life), made);
  return made;
}

bool Known::has(Writer writer, std::uint64_t time) const {
  const KnownKv& row = rows_[writer];
  return time <= row.until || std::ranges::binary_search(row.later, time, {}, &KnownKv::Later::time);
}

bool Known::has_all_of(const Known& other) const {
  return std::ranges::all_of(other.rows_, [&](const KnownKv& row) {
    const Writer writer = find(row.writer, row.life);
    if (writer == kNobody) return row.until == 0 && row.later.empty();
    return rows_[writer].until >= row.until &&
           std::ranges::all_of(row.later, [&](const KnownKv::Later& later) { return has(writer, later.time); });
  });
}

void Known::add(Writer writer, std::uint64_t time, std::uint64_t before) {
  KnownKv& row = rows_[writer];
  if (time <= row.until) return;
  const auto place = std::ranges::lower_bound(row.later, time, {}, &KnownKv::Later::time);
  if (place == row.later.end() || place->time != time) {
    row.later.insert(place, {time, before});
    ++later_;
  } else if (before >= place->before) {
    return;
  } else {
    place->before = before;
  }
  if (row.later.size() > kLaterMax) {
    row.later.erase(row.later.begin());
    --later_;
  }
  close_up(row);
  changed_.insert(writer);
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
    if (told.until > latest || (!told.later.empty() && told.later.back().time > latest)) continue;
    const Writer writer = this->writer(told.writer, told.life);
    if (writer == kNobody) continue;
    if (KnownKv& row = rows_[writer]; told.until > row.until) {
      row.until = told.until;
      close_up(row);
      changed_.insert(writer);
    }
    for (const KnownKv::Later& later : told.later) {
      if (later_ < kAllLaterMax) add(writer, later.time, later.before);
    }
  }
}

void Known::forget() {
  for (Writer writer = 0; writer < rows_.size(); ++writer) {
    rows_[writer].until = 0;
    rows_[writer].later.clear();
    changed_.insert(writer);
  }
  later_ = 0;
}

std::uint64_t Known::hash() const {
  std::uint64_t sum = 0;
  for (Writer writer = 0; writer < rows_.size(); ++writer) {
    const KnownKv& row = rows_[writer];
    if (row.until == 0 && row.later.empty()) continue;
    base::Hasher hash;
    hash.add(hashes_[writer]);
    hash.add(row.until);
    for (const KnownKv::Later& later : row.later) hash.add(later.time);
    sum += hash.value();
  }
  return sum;
}

}  // namespace hearsay::services::kv
