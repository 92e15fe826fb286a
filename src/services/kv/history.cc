#include "services/kv/history.h"

#include <algorithm>

namespace hearsay::services::kv {

namespace {

std::uint64_t bytes_of(const KvUpdate& former) {
  const std::size_t key_bytes = 2 * former.key.size();  // the index has a copy
  return key_bytes + (former.value ? former.value->size() : 0) + kFormerBytes;
}

}  // namespace

void History::set_bytes_max(std::uint64_t bytes_max) {
  bytes_max_ = bytes_max;
  while (bytes_ > bytes_max_) forget(all_.begin());
}

void History::add(KvUpdate former) {
  const auto of_key = by_key_.find(former.key);
  if (of_key != by_key_.end() && is_same_past(of_key->second.back()->what, former)) return;
  insert({++last_, std::move(former)});
}

bool History::insert(FormerKv former) {
  const std::uint64_t bytes = bytes_of(former.what);
  if (bytes > bytes_max_) return false;
  while (bytes_ + bytes > bytes_max_) forget(all_.begin());
  auto& of_key = by_key_[former.what.key];
  bytes_ += bytes;
  of_key.push_back(all_.insert(all_.end(), std::move(former)));
  if (of_key.size() >= kKvHistoryMax) forget(of_key.front());  // the present value counts, too
  return true;
}

void History::forget(All::iterator position) {
  const auto of_key = by_key_.find(position->what.key);
  of_key->second.erase(of_key->second.begin());  // within a key, too, the oldest goes first
  if (of_key->second.empty()) by_key_.erase(of_key);
  bytes_ -= bytes_of(position->what);
  if (position->number <= saved_) forgotten_.push_back(position->number);
  all_.erase(position);
}

std::vector<KvUpdate> History::of(std::string_view key) const {
  std::vector<KvUpdate> former;
  if (const auto found = by_key_.find(key); found != by_key_.end()) {
    for (const auto position : found->second) former.push_back(position->what);
  }
  return former;
}

const std::string* History::next_key(std::string_view from) const {
  const auto found = by_key_.lower_bound(from);
  return found == by_key_.end() ? nullptr : &found->first;
}

std::uint64_t History::latest_ms(std::string_view key) const {
  const auto found = by_key_.find(key);
  return found == by_key_.end() ? 0 : found->second.back()->what.version.time >> 16;
}

History::All::const_iterator History::first_unsaved() const {
  return std::find_if(all_.rbegin(), all_.rend(), [&](const auto& past) { return past.number <= saved_; }).base();
}

void History::copy_unsaved(KvToKeep& to) const {
  to.former.insert(to.former.end(), first_unsaved(), all_.end());
  to.former_forgotten.insert(to.former_forgotten.end(), forgotten_.begin(), forgotten_.end());
}

void History::take_unsaved(KvToKeep& to, std::size_t most) {
  for (auto next = first_unsaved(); next != all_.end() && to.former.size() < most; ++next)
    to.former.push_back(*next);
  if (!to.former.empty()) saved_ = to.former.back().number;
  const auto count = static_cast<std::ptrdiff_t>(std::min(most, forgotten_.size()));
  to.former_forgotten.assign(forgotten_.begin(), forgotten_.begin() + count);
  forgotten_.erase(forgotten_.begin(), forgotten_.begin() + count);
}

void History::put_back(const KvToKeep& what) {
  if (!what.former.empty()) saved_ = what.former.front().number - 1;
  forgotten_.insert(forgotten_.end(), what.former_forgotten.begin(), what.former_forgotten.end());
}

void History::restore(const std::vector<FormerKv>& kept) {
  for (const FormerKv& former : kept) {
    last_ = saved_ = former.number;
    if (!insert(former)) forgotten_.push_back(former.number);
  }
}

}  // namespace hearsay::services::kv
