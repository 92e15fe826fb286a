#include "services/files/kept.h"

#include <algorithm>

#include "hearsay/kv_signed.h"
#include "hearsay/rollouts.h"
#include "services/rollout_keys.h"

namespace hearsay::services::files {
namespace {

std::optional<Record> record_in_copy(std::string value) {
  rollout::unescape_copy(value);
  const auto parts = read_signed(value);
  return decode_record(parts ? parts->value : value);
}

// The value of the first line of a record.
std::string first_field(const std::string& text) {
  const std::string line = text.substr(0, text.find('\n'));
  return line.substr(line.find(' ') + 1);
}

// What the copy of the last good version of this prefix has had for one file, the latest first.
std::vector<Record> read_copies(const Reader& read, const std::string& prefix, const std::string& rest) {
  const std::string key = rollout::records_folder_of(prefix) + "good/" + rest;
  std::vector<Record> records;
  for (const KvUpdate& past : answer_in<ReadKvHistory>(read(ReadKvHistory{key}))) {
    if (auto record = record_in_copy(past.value.value_or(""))) records.push_back(*std::move(record));
  }
  return records;
}

// The last good version has it, but no member with its tags has passed with it.
bool is_untried(const Reader& read, const std::string& prefix, const std::string& rest, const Record& record) {
  if (record.where.empty()) return false;
  const std::string beginning = std::string(kGroupThatGets) + " " + id_of_change(rest, record);
  return std::ranges::any_of(answer_in<ReadUntriedGroups>(read(ReadUntriedGroups{prefix})).groups,
                             [&](const std::string& group) { return group.starts_with(beginning); });
}

}  // namespace

bool GoodVersions::contains(const Announced& version) const {
  return version.record == last || version.version < first_rollout ||
         std::ranges::count(earlier, version.record) > 0;
}

std::optional<GoodVersions> read_good_versions(const Reader& read, const std::string& name) {
  const std::string key = std::string(kFileKeyPrefix) + name;
  // The longest prefix comes first.
  for (std::size_t slash = key.rfind('/'); slash != std::string::npos; slash = key.rfind('/', slash - 1)) {
    const std::string prefix = key.substr(0, slash + 1);
    const std::string rest = key.substr(slash + 1);
    const std::string records = rollout::records_folder_of(prefix);
    const auto last = answer_in<ReadKv>(read(ReadKv{records + "last"}));
    if (!last) continue;
    const auto values = answer_in<ReadRolloutVersion>(read(ReadRolloutVersion{prefix, first_field(last->value)}));
    if (!values) continue;
    GoodVersions good{.first_rollout = last->version};
    if (values->contains(rest)) good.last = decode_record(values->at(rest));
    good.earlier = read_copies(read, prefix, rest);
    for (const KvEntry& plan : answer_in<ListKv>(read(ListKv{.prefix = records + "plan/", .values = false})))
      good.first_rollout = std::min(good.first_rollout, plan.version);
    for (const KvUpdate& past : answer_in<ReadKvHistory>(read(ReadKvHistory{last->key})))
      good.first_rollout = std::min(good.first_rollout, past.version);
    return good;
  }
  return std::nullopt;
}

std::vector<Contents> read_passed_contents(const Reader& read, const std::string& name) {
  const std::string key = std::string(kFileKeyPrefix) + name;
  std::vector<Contents> passed;
  for (std::size_t slash = key.find('/'); slash != std::string::npos; slash = key.find('/', slash + 1)) {
    const std::string prefix = key.substr(0, slash + 1);
    const std::string rest = key.substr(slash + 1);
    for (const Record& record : read_copies(read, prefix, rest)) {
      if (!is_untried(read, prefix, rest, record)) passed.push_back(record.contents);
    }
  }
  return passed;
}

std::vector<Announced> read_kept(const Reader& read) {
  std::vector<Announced> all;
  for (ListKv list{.prefix = std::string(kKeepKeyPrefix), .values = false};;) {
    const auto page = answer_in<ListKv>(read(list));
    if (page.empty()) return all;
    for (const KvEntry& entry : page) {
      const auto original = rollout::original_of_copy(entry.key);
      if (!original) continue;
      const std::string name = original->substr(kFileKeyPrefix.size());
      auto record = record_in_copy(answer_in<ReadKv>(read(ReadKv{entry.key})).value_or(KvEntry{}).value);
      if (record && !fault_of_file_name(name)) all.push_back({name, *std::move(record), {}});
      if (all.size() == kKeptMax) return all;
    }
    list.after = page.back().key;
  }
}

}  // namespace hearsay::services::files
