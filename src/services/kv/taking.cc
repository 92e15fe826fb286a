#include "services/kv/taking.h"

#include <algorithm>

#include "services/kv/proof.h"

namespace hearsay::services::kv {

std::size_t size_of_first_write(std::span<const wire::KvRecord> records) {
  const wire::KvRecord& first = records.front();
  if (!first.together) return 1;
  const auto other = std::ranges::find_if(records, [&](const wire::KvRecord& record) {
    return record.time != first.time || record.writer != first.writer || record.life != first.life;
  });
  return static_cast<std::size_t>(other - records.begin());
}

NotTaken take_all(Store& store, std::span<const wire::KvRecord> records, std::uint64_t now_ms, std::uint64_t latest,
                  std::vector<std::string>& changed, NotTaken rest) {
  while (!records.empty()) {
    const auto write = records.first(size_of_first_write(records));
    records = records.subspan(write.size());
    const auto taken = write.front().time > latest ? Store::Taken::no_room
                                                   : store.take(write, before_if_whole(write), now_ms, changed);
    const bool is_outranked = taken == Store::Taken::dead || taken == Store::Taken::older;
    // Lists what is accepted, so that a new reason to refuse a write cannot be forgotten here.
    const bool is_accepted = is_outranked || taken == Store::Taken::news || taken == Store::Taken::held;
    for (const wire::KvRecord& record : write) {
      if (is_outranked) rest.outranked.push_back(record.key);
      if (!is_accepted) rest.refused.push_back(record.key);
      if (taken == Store::Taken::refused) rest.not_signed.push_back(record.key);
    }
  }
  return rest;
}

}  // namespace hearsay::services::kv
