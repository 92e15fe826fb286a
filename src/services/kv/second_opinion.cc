#include "services/kv/second_opinion.h"

#include <algorithm>
#include <utility>

namespace hearsay::services::kv {
namespace {

// The end of a wait is noted as a write of this time, in a life with the number of the writer's certificates. The
// writer cannot claim it: before the narrowing it does not know the number, and afterwards its word waits.
constexpr std::uint64_t kEndOfWait = 1;

}  // namespace

void SecondOpinion::set_narrowed(const Narrowed& narrowed, Time all_back_by) {
  std::erase_if(waits_, [&](const auto& wait) {
    const auto present = narrowed.find(wait.first);
    return present == narrowed.end() || present->second != wait.second.certificates;
  });
  for (const auto& [writer, certificates] : narrowed) waits_.try_emplace(writer, Wait{certificates, all_back_by});
}

bool SecondOpinion::is_awaited_for(std::string_view writer, const Known& known) const {
  const auto wait = waits_.find(writer);
  return wait != waits_.end() && !known.has(writer, wait->second.certificates, kEndOfWait);
}

bool SecondOpinion::has_room_for(std::string_view writer, std::uint32_t life) const {
  return waiting_.size() < kLivesMax || waiting_.find(writer, life) != Known::kNobody;
}

void SecondOpinion::add_to(Known& known, Known::Writer writer, std::uint64_t time, std::uint64_t before) {
  const std::string& name = known.name(writer);
  if (!is_awaited_for(name, known)) return known.add(writer, time, before);
  if (has_room_for(name, known.life(writer))) waiting_.add(waiting_.writer(name, known.life(writer)), time, before);
}

void SecondOpinion::keep_waiting(const KnownKv& row, std::uint64_t latest) {
  if (has_room_for(row.writer, row.life)) waiting_.merge({row}, latest);
}

bool SecondOpinion::awaits_missing_members(Time now, const Known& known) const {
  return std::ranges::any_of(waits_, [&](const auto& entry) {
    const auto& [writer, wait] = entry;
    return now >= wait.all_back_by && !wait.are_all_back && is_awaited_for(writer, known);
  });
}

void SecondOpinion::on_all_back(Time now) {
  for (auto& [writer, wait] : waits_) wait.are_all_back = now >= wait.all_back_by;
}

void SecondOpinion::on_all_entries_of(std::string_view peer, std::uint64_t now_ms, Known& known) {
  for (const auto& [writer, wait] : waits_) {
    if (writer == peer || !wait.are_all_back || !is_awaited_for(writer, known)) continue;
    // Like any writer without values, the note is forgotten when it is among the oldest.
    known.merge({{writer, wait.certificates, kEndOfWait, {}, now_ms << 16}}, UINT64_MAX);
  }
  if (waiting_.size() == 0) return;
  for (const KnownKv& row : std::exchange(waiting_, Known()).all()) {
    // Without a wait, the writer has its permissions back, or is retired. Then its word is not needed.
    if (!waits_.contains(row.writer)) continue;
    (is_awaited_for(row.writer, known) ? waiting_ : known).merge({row}, UINT64_MAX);
  }
}

}  // namespace hearsay::services::kv
