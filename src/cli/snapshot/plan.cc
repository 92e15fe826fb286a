#include "cli/snapshot/plan.h"

#include <algorithm>
#include <cstdlib>
#include <set>

#include "agent/consul/kv_entries.h"
#include "api/bytes.h"
#include "cli/kv/copy.h"
#include "cli/snapshot/rollouts.h"
#include "hearsay/kv.h"
#include "hearsay/kv_signed.h"
#include "hearsay/rollouts.h"

namespace hearsay::cli {
namespace {

constexpr std::int64_t kShortestTtlMs = 1000;
// A restored value expires later than the saved one, by the time that its write has taken.
constexpr std::int64_t kExpiryDelayMsMax = 10'000;

bool is_restored(const StoredKey& saved, const StoredKey& present) {
  const auto is_same = [](const StoredValue& first, const StoredValue& second) {
    return first.bytes == second.bytes &&
           std::abs(first.ends_ms.value_or(0) - second.ends_ms.value_or(0)) <= kExpiryDelayMsMax;
  };
  return saved.flags == present.flags && std::ranges::equal(saved.values, present.values, is_same);
}

// As after a restore that was interrupted between two siblings.
bool is_part_of(const StoredKey& present, const StoredKey& saved) {
  return present.values.size() < saved.values.size() &&
         std::ranges::all_of(
             present.values,
             [&](const StoredValue& value) {
               return std::ranges::count(saved.values, value.bytes, &StoredValue::bytes) > 0;
             });
}

std::uint64_t signed_at(const StoredKey& key) {
  return read_signed(key.values.back().bytes).value_or(SignedValue{}).time;
}

std::string how_to_follow(const std::string& prefix) {
  return "`hearsay rollout status " + prefix + " --wait` follows its rollout";
}

class RestorePlanner {
 public:
  RestorePlanner(const StoreCopy& saved, const StoreCopy& present, std::int64_t now_ms)
      : saved_(saved), present_(present), now_ms_(now_ms), wanted_(saved) {}

  RestorePlan plan(OtherKeys others) {
    const std::vector<SavedRollout> rollouts = rollouts_in(saved_);
    for (const SavedRollout& rollout : rollouts) saved_prefixes_.insert(rollout.prefix);
    prefixes_ = saved_prefixes_;
    const std::vector<SavedRollout> running = rollouts_in(present_);
    for (const SavedRollout& rollout : running) prefixes_.insert(rollout.prefix);
    drop_expired();
    for (const SavedRollout& rollout : rollouts) plan_rollout(rollout);
    for (const auto& [key, stored] : wanted_) {
      if (!is_rollout_key(key)) plan_key(key, stored);
    }
    for (const auto& [key, stored] : present_) {
      if (!is_rollout_key(key) && !wanted_.contains(key) && stored.plain()) plan_other_key(key, stored, others);
    }
    for (const std::string& prefix : saved_prefixes_) {
      const std::string mark = restoring_mark(prefix).key;
      if (present_.contains(mark) && !saved_.contains(mark))
        changes_near(prefix).push_back({.key = mark, .delete_ = true});
    }
    for (const auto& [prefix, changes] : changes_) plan_writes(prefix, changes);
    for (const SavedRollout& rollout : running) note_new_version(rollout.prefix);
    return std::move(plan_);
  }

 private:
  // The shortest, because prefixes may lie within each other. Empty: none.
  static std::string prefix_among(const std::set<std::string>& prefixes, const std::string& key) {
    for (std::size_t slash = key.find('/'); slash != std::string::npos; slash = key.find('/', slash + 1)) {
      if (prefixes.contains(key.substr(0, slash + 1))) return key.substr(0, slash + 1);
    }
    return "";
  }
  std::vector<api::KvChange>& changes_near(const std::string& key) {
    return changes_[prefix_among(prefixes_, key)];
  }

  void drop_expired() {
    const auto has_expired = [this](const StoredValue& value) {
      return value.ends_ms && *value.ends_ms < now_ms_ + kShortestTtlMs;
    };
    for (auto& [key, stored] : wanted_) {
      if (std::erase_if(stored.values, has_expired) > 0) plan_.expired.push_back(key);
    }
    std::erase_if(wanted_, [](const auto& key) { return key.second.values.empty(); });
  }

  void plan_rollout(const SavedRollout& rollout) {
    const std::string last = rollout.key_of_last_good();
    const bool has_own_past =
        present_.contains(last) && !(saved_.contains(last) && is_restored(saved_.at(last), present_.at(last)));
    if (!has_own_past) return plan_records(rollout);
    if (rollout.present == rollout.good) return;
    const bool has_good = !rollout.good.empty() && rollout.has_good_keys;
    for (const auto& [key, stored] : keys_below(saved_, rollout.prefix)) wanted_.erase(key);
    wanted_.merge(has_good ? StoreCopy(rollout.good_keys) : keys_below(present_, rollout.prefix));
    plan_.notes.push_back(rollout.prefix +
                          (has_good
                               ? " gets the snapshot's last good version, and not the later one that had not passed"
                               : " stays as it is, because the snapshot has no good version of it"));
  }

  // Records that the cluster has are at least as new.
  void plan_records(const SavedRollout& rollout) {
    for (const auto& [key, stored] : rollout.records) {
      if (!present_.contains(key))
        changes_near(rollout.prefix).push_back({key, api::kv_value_of(stored.values.back().bytes)});
    }
    if (!rollout.halt.empty()) plan_.notes.push_back(rollout.prefix + " was halted, and stays so: " + rollout.halt);
    if (rollout.halt.empty() && !rollout.run.empty() && !rollout.present.empty())
      plan_.notes.push_back(rollout.prefix + " had not passed its stages yet; " + how_to_follow(rollout.prefix));
  }

  void note_new_version(const std::string& prefix) {
    const auto is_below = [&](const std::string& key) { return key.starts_with(prefix); };
    const bool changes = std::ranges::any_of(plan_.added, is_below) ||
                         std::ranges::any_of(plan_.replaced, is_below) ||
                         std::ranges::any_of(plan_.deleted, is_below);
    if (changes && !version_below(wanted_, prefix).empty())
      plan_.notes.push_back(prefix + " changes; " + how_to_follow(prefix));
  }

  void plan_key(const std::string& key, const StoredKey& stored) {
    const auto before = present_.find(key);
    const bool is_new = before == present_.end() || is_part_of(before->second, stored);
    if (!is_new && is_restored(stored, before->second)) return;
    if (!is_new && signed_at(before->second) > signed_at(stored)) {
      if (before->second.plain() != stored.plain()) plan_.signed_later.push_back(key);
      return;
    }
    (is_new ? plan_.added : plan_.replaced).push_back(key);
    std::vector<api::KvChange>& changes = changes_near(key);
    for (const StoredValue& value : stored.values) {
      api::KvChange& change = changes.emplace_back(api::KvChange{key, api::kv_value_of(value.bytes)});
      if (&value != &stored.values.front()) change.replaces.emplace();
      if (value.ends_ms)
        change.ttl_ms = std::min<std::int64_t>(*value.ends_ms - now_ms_, kKvTtlMax / std::chrono::milliseconds(1));
    }
    if (!stored.flags.empty()) changes.push_back({agent::consul::flags_key(key), {stored.flags}});
  }

  void plan_other_key(const std::string& key, const StoredKey& stored, OtherKeys others) {
    if (others == OtherKeys::keep && prefix_among(saved_prefixes_, key).empty()) return plan_.kept.push_back(key);
    if (signed_at(stored) != 0) return plan_.signed_later.push_back(key);
    plan_.deleted.push_back(key);
    changes_near(key).push_back({.key = key, .delete_ = true});
    if (!stored.flags.empty()) changes_near(key).push_back({.key = agent::consul::flags_key(key), .delete_ = true});
  }

  void plan_writes(const std::string& prefix, std::span<const api::KvChange> changes) {
    // Each rollout within the prefix may need the two records of a halt, and its mark.
    const auto reserved =
        3 * static_cast<std::size_t>(std::ranges::count_if(
                prefixes_, [&](const std::string& other) { return !prefix.empty() && other.starts_with(prefix); }));
    const std::size_t first = plan_.writes.size();
    while (!changes.empty()) {
      const auto part = changes.first(
          count_for_one_write(changes, kKvChangesMax - reserved, kKvWriteBytesMax - reserved * kKvKeyBytesMax));
      plan_.writes.push_back({{part.begin(), part.end()}});
      changes = changes.subspan(part.size());
    }
    const auto writes = std::span(plan_.writes).subspan(first);
    if (prefix.empty() || writes.size() < 2) return;
    plan_.split_prefixes.push_back(prefix);
    halt_partial_versions(prefix, writes.first(writes.size() - 1));
    mark_as_restoring(prefix, writes);
  }

  // A halt is for one version, and any write makes another. Release 0.4 knows only the halts.
  void mark_as_restoring(const std::string& prefix, std::span<api::KvWrite> writes) const {
    for (const std::string& inner : saved_prefixes_) {
      const api::KvChange mark = restoring_mark(inner);
      if (!inner.starts_with(prefix) || present_.contains(mark.key) || saved_.contains(mark.key)) continue;
      writes.front().changes.push_back(mark);
      writes.back().changes.push_back({.key = mark.key, .delete_ = true});
    }
  }

  void halt_partial_versions(const std::string& prefix, std::span<api::KvWrite> writes) const {
    StoreCopy store = keys_below(present_, prefix);
    store.merge(keys_below(present_, std::string(kRolloutKeyPrefix) + prefix));
    for (api::KvWrite& write : writes) {
      for (const api::KvChange& change : write.changes) {
        store.erase(change.key);
        if (!change.delete_) store[change.key].values = {{value_of(change.content)}};
      }
      for (const SavedRollout& rollout : rollouts_in(store)) {
        const bool is_whole = rollout.present == version_below(wanted_, rollout.prefix) ||
                              rollout.present == version_below(present_, rollout.prefix);
        if (is_whole || rollout.run.empty() || rollout.present.empty()) continue;
        for (const api::KvChange& halt : rollout.halt_as_partial()) write.changes.push_back(halt);
      }
    }
  }

  const StoreCopy& saved_;
  const StoreCopy& present_;
  const std::int64_t now_ms_;
  StoreCopy wanted_;
  std::set<std::string> saved_prefixes_;
  std::set<std::string> prefixes_;  // those, and the cluster's
  // By the prefix of a rollout. All other keys are under "", and so come first: templates may need them.
  std::map<std::string, std::vector<api::KvChange>> changes_;
  RestorePlan plan_;
};

}  // namespace

RestorePlan plan_restore(const StoreCopy& saved, const StoreCopy& present, OtherKeys others, std::int64_t now_ms) {
  return RestorePlanner(saved, present, now_ms).plan(others);
}

}  // namespace hearsay::cli
