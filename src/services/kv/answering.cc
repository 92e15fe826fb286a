#include "services/kv/answering.h"

#include <algorithm>
#include <boost/unordered/unordered_flat_set.hpp>
#include <map>

namespace hearsay::services::kv {

namespace {

// Roughly how many entries one answer may check. The message's size does not limit that, because entries of a write
// that is already included add no bytes.
constexpr std::size_t kLooksMax = std::size_t{1} << 18;

wire::KvAnswer::List list_for(const Store& store, const wire::KvAsk::List& asked, Piece& records,
                              std::size_t& looks) {
  boost::unordered_flat_set<std::uint64_t> theirs(asked.ids.begin(), asked.ids.end());
  wire::KvAnswer::List told{asked.last, {}};
  bool full = false;
  store.tree().each(asked.first, asked.last, [&](const HashTree::Item& item) {
    ++looks;
    if (theirs.erase(item.id) > 0 || full) return !full || !theirs.empty();
    if (records.full() && item.position > asked.first) {
      full = true;
      told.until = item.position - 1;
      return !theirs.empty();
    }
    records.add(*item.key);
    return true;
  });
  told.lacking.assign(theirs.begin(), theirs.end());
  std::ranges::sort(told.lacking);
  return told;
}

// Returns where the asker must go on; at 0 ms if it has got all.
wire::KvDeletionPlace add_deletions(const Store& store, const wire::KvAsk& ask, Piece& records) {
  std::map<Known::Writer, const KnownKv*> known_there;
  for (const KnownKv& row : ask.deletions_beyond) known_there[store.known.find(row.writer, row.life)] = &row;
  const Store::Ends& ends = store.ends();
  std::size_t looks = 0;
  for (auto next = ends.lower_bound({ask.deletions_from.ends_ms, ask.deletions_from.key}); next != ends.end();
       ++next) {
    const auto& [ends_ms, key] = *next;
    if (records.full() || ++looks > kLooksMax) return {ends_ms, key};
    const Entry& entry = *store.find(key);
    const auto row = known_there.find(entry.writer);
    if (entry.deleted && row != known_there.end() && !has_write(*row->second, entry.time)) records.add(key);
  }
  return {};
}

}  // namespace

void Piece::add(std::string_view key) {
  const auto first = store_.entries().find(key);
  if (first == store_.entries().end()) return;
  const Entry& entry = first->second;
  if (entry.together && !writes_.insert({entry.time, entry.writer}).second) return;
  if (!entry.proof.empty()) ++proofs_;
  for (const std::string_view companion : store_.together_with(first->first, entry)) {
    const auto place = store_.entries().find(companion);
    out_.push_back(store_.record_of(place->first, place->second));
    bytes_ += encoded_bytes(out_.back()) + out_.back().proof.size();
  }
}

wire::KvAnswer answer_to(const Store& store, const wire::KvAsk& ask, const std::vector<std::string_view>& also) {
  wire::KvAnswer answer;
  answer.tells_known = ask.known;
  if (ask.known) {
    answer.same_writers = store.known.equal_groups(ask.writer_hashes);
    answer.known = store.known.all(~answer.same_writers);
    answer.horizon = store.known.horizon();
  }
  answer.known_is_exact = true;
  for (const wire::KvAsk::Range& range : ask.ranges) {
    const unsigned level = range.level + 1u;
    auto& hashes = answer.ranges.emplace_back();
    const std::uint64_t width = HashTree::reach(level) + 1;
    const std::uint64_t first = range.first & ~HashTree::reach(range.level);
    for (std::size_t i = 0; i < hashes.size(); ++i) hashes[i] = store.tree().sum(first + i * width, level).hash;
  }
  Piece records(store, answer.records);
  for (const std::string_view key : std::set<std::string_view>(also.begin(), also.end())) {
    if (!records.full()) records.add(key);
  }
  std::size_t looks = 0;
  for (const wire::KvAsk::List& list : ask.lists) {
    if (records.full() || looks > kLooksMax) break;
    answer.lists.push_back(list_for(store, list, records, looks));
  }
  for (const std::uint64_t id : ask.wanted) {
    if (records.full()) break;
    if (const HashTree::Item* item = store.tree().find(id); item != nullptr) records.add(*item->key);
    ++answer.done;
  }
  if (!ask.deletions_beyond.empty()) answer.next_deletion = add_deletions(store, ask, records);
  answer.is_full = records.full();
  answer.hash = store.tree().all().hash;
  const auto& symbols = store.sketch().symbols();
  for (std::size_t i = ask.symbols_from; i < ask.symbols_to; ++i)
    answer.symbols.push_back(i < symbols.size() ? symbols[i] : wire::KvSymbol{});
  return answer;
}

}  // namespace hearsay::services::kv
