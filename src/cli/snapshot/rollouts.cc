#include "cli/snapshot/rollouts.h"

#include <algorithm>
#include <set>

#include "base/words.h"
#include "services/rollout/records.h"
#include "services/rollout_keys.h"

namespace hearsay::cli {
namespace {

namespace rollout = services::rollout;
using rollout::records_folder_of;

std::uint64_t written_ms_of(const StoredKey& key) {
  return base::to_number<std::uint64_t>(key.version.substr(0, key.version.find('.'))).value_or(0);
}

class SavedRolloutReader {
 public:
  SavedRolloutReader(const StoreCopy& store, const std::string& prefix)
      : store_(store), folder_(records_folder_of(prefix)), present_(keys_below(store, prefix)), out_{prefix} {}

  SavedRollout read() {
    const auto last = record<rollout::GoodVersion>("last");
    out_.good = last.version;
    out_.present = version_below(present_, out_.prefix);
    keep("last");
    keep(rollout::kRestoringRecord);
    keep("good/");
    keep(rollout::kSuspectGroupsFolder);
    keep(rollout::kTriedGroupsFolder);
    keep(rollout::kLateEndsFolder);
    read_good_keys();
    if (!last.run.empty()) keep_run(last.run, out_.present == out_.good);
    if (out_.present == out_.good) return std::move(out_);
    const std::string run = rollout::id_of({out_.present, last.run});
    out_.run = run;
    keep_run(run, true);
    if (out_.halt.empty() && record<rollout::Orders>("orders/" + run).attempt == 0) adopt_halt_of_other_run(run);
    return std::move(out_);
  }

 private:
  template <class Record>
  Record record(const std::string& name) const {
    const auto found = store_.find(folder_ + name);
    return found == store_.end() ? Record{} : rollout::decode<Record>(found->second.values.back().bytes);
  }

  void keep(const std::string& beginning) { out_.records.merge(keys_below(store_, folder_ + beginning)); }

  void read_good_keys() {
    for (const auto& [key, stored] : keys_below(store_, folder_ + "good/"))
      out_.good_keys[original_of_key(key)] = original_of_value(key, stored);
    if (out_.present == out_.good) out_.good_keys = present_;
    out_.has_good_keys = version_below(out_.good_keys, out_.prefix) == out_.good;
  }

  // Apart from an abort, only a failure of the latest attempt counts.
  std::optional<rollout::End> halt_of(const std::string& run) const {
    std::vector ends{record<rollout::End>("end/" + run)};
    for (const auto& [key, stored] : keys_below(store_, folder_ + "halt/" + run))
      ends.push_back(record<rollout::End>(key.substr(folder_.size())));
    const auto orders = record<rollout::Orders>("orders/" + run);
    for (const rollout::End& end : ends) {
      if (end.is_abort_in_force(orders)) return end;
    }
    const auto latest =
        std::ranges::max(ends, {}, [](const auto& end) { return std::pair(end.attempt, !end.failure.empty()); });
    if (latest.failure.empty() || latest.attempt < orders.attempt) return std::nullopt;
    return latest;
  }

  void keep_run(const std::string& run, bool is_present) {
    for (const char* kind : {"orders/", "halt/", "end/"}) keep(kind + run);
    if (!is_present) return;
    out_.halt = record<rollout::Orders>("orders/" + run).is_aborted ? "an operator has aborted it"
                                                                    : halt_of(run).value_or(rollout::End{}).failure;
  }

  // Such a halt counts if it was written after the values (Ledger::halt_of_other_run). A restore loses that order.
  void adopt_halt_of_other_run(const std::string& run) {
    std::uint64_t written_ms = 0;
    for (const auto& [key, stored] : present_) written_ms = std::max(written_ms, written_ms_of(stored));
    const std::string halts = folder_ + "halt/";
    for (const auto& [key, stored] : keys_below(store_, halts)) {
      auto halt = halt_of(key.substr(halts.size(), key.rfind('.') - halts.size()));
      if (!halt || halt->version != out_.present || written_ms_of(stored) < written_ms) continue;
      halt->attempt = 0;
      out_.halt = halt->failure;
      out_.records[halts + run + ".0"] = {{{rollout::encode(*halt)}}};
    }
  }

  const StoreCopy& store_;
  const std::string folder_;
  const StoreCopy present_;
  SavedRollout out_;
};

std::string partial_halt(const std::string& version) {
  return rollout::encode(
      rollout::End{.failure = "a snapshot is restored only in part; repeat `hearsay snapshot restore`",
                   .version = version,
                   .is_partial = true});
}

}  // namespace

std::string SavedRollout::key_of_last_good() const { return records_folder_of(prefix) + "last"; }

std::array<api::KvChange, 2> SavedRollout::halt_as_partial() const {
  const api::KvValue end{partial_halt(present)};
  const std::string folder = records_folder_of(prefix);
  return {api::KvChange{folder + "halt/" + run + ".0", end}, api::KvChange{folder + "end/" + run, end}};
}

api::KvChange restoring_mark(const std::string& prefix) {
  return {records_folder_of(prefix) + rollout::kRestoringRecord, {partial_halt("")}};
}

std::vector<SavedRollout> rollouts_in(const StoreCopy& store) {
  std::set<std::string> prefixes;
  for (auto key = store.lower_bound(std::string(kRolloutKeyPrefix));
       key != store.end() && is_rollout_key(key->first); ++key) {
    const std::string rest = key->first.substr(kRolloutKeyPrefix.size());
    if (const std::size_t end = rest.find("///"); end != std::string::npos)
      prefixes.insert(rest.substr(0, end + 1));
  }
  std::vector<SavedRollout> all;
  all.reserve(prefixes.size());
  for (const std::string& prefix : prefixes) all.push_back(SavedRolloutReader(store, prefix).read());
  return all;
}

StoreCopy keys_below(const StoreCopy& store, const std::string& prefix) {
  return {store.lower_bound(prefix), store.lower_bound(prefix + '\xff')};  // no key has this byte
}

std::string version_below(const StoreCopy& store, const std::string& prefix) {
  std::map<std::string, std::string> values;
  for (const auto& [key, stored] : keys_below(store, prefix)) {
    if (auto value = stored.plain()) values[key.substr(prefix.size())] = *std::move(value);
  }
  return rollout::version_of(values);
}

std::string original_of_key(const std::string& key) { return rollout::original_of_copy(key).value_or(key); }

StoredKey original_of_value(const std::string& key, StoredKey stored) {
  if (rollout::original_of_copy(key)) rollout::unescape_copy(stored.values.back().bytes);
  return stored;
}

}  // namespace hearsay::cli
