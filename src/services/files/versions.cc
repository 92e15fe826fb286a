#include "services/files/versions.h"

#include <algorithm>

#include "base/ascii.h"
#include "base/hex.h"
#include "base/utf8.h"
#include "services/files/kept.h"

namespace hearsay::services::files {
namespace {

bool is_same_version(const Record& left, const Record& right) {
  return left.contents == right.contents && left.mode == right.mode && left.where == right.where;
}

// Leaves those whose SHA-256 begins with these digits.
std::optional<Error> select_by_hash(std::vector<Announced>& versions, const std::string& name,
                                    const std::string& given) {
  const std::string digits = base::lower_case(given);
  const std::string cure = "`hearsay file history " + name + "` lists the versions with their SHA-256";
  if (digits.size() < 4 || !base::is_hex(digits))
    return Error{Errc::invalid_argument,
                 base::in_quotes(given) + " is not the first four or more digits of a SHA-256", cure};
  std::erase_if(versions,
                [&](const Announced& version) { return !to_hex(version.record.sha256).starts_with(digits); });
  if (versions.empty())
    return Error{Errc::not_found, "this member knows no version " + digits + " of " + name, cure};
  const auto is_another = [&](const Announced& version) {
    return version.record.sha256 != versions[0].record.sha256;
  };
  if (std::ranges::any_of(versions, is_another))
    return Error{Errc::invalid_argument, "several versions of " + name + " begin with " + digits, cure};
  return std::nullopt;
}

}  // namespace

std::vector<Announced> read_versions(const Reader& read, const std::string& name) {
  std::vector<Announced> versions;
  for (const KvUpdate& past : answer_in<ReadKvHistory>(read(ReadKvHistory{std::string(kFileKeyPrefix) + name}))) {
    auto record = decode_record(past.value.value_or(""));
    if (!record) break;
    versions.push_back({name, *std::move(record), past.version});
  }
  return versions;
}

void add_earlier(const Reader& read, std::vector<Announced>& files, const std::vector<Announced>& known) {
  for (Announced& file : files) {
    const auto same = std::ranges::lower_bound(known, file.name, {}, &Announced::name);
    if (same != known.end() && same->name == file.name && same->version == file.version) {
      file.earlier = same->earlier;
      continue;
    }
    for (const Announced& past : read_versions(read, file.name)) {
      if (past.record.contents != file.record.contents) file.earlier.push_back(past.record.contents);
    }
    if (file.earlier.size() < 2) continue;
    // Members keep only one of them, and a rollback never returns to a version that was halted.
    const std::vector<Contents> passed = read_passed_contents(read, file.name);
    std::stable_partition(file.earlier.begin(), file.earlier.end(),
                          [&](const Contents& contents) { return std::ranges::count(passed, contents) > 0; });
  }
}

Result<std::vector<FileVersion>> history_of(const Reader& read, const View& view, const std::string& name,
                                            const OwnProgress& own) {
  std::vector<FileVersion> history;
  for (const Announced& version : read_versions(read, name)) {
    FileInfo file = info_of(version, own, view.self().member.tags);
    if (!history.empty() && file.state != FileInfo::State::held) file.state = FileInfo::State::unwanted;
    history.push_back({std::move(file), count_holders(view, version.record.contents, own)});
  }
  if (history.empty()) return Failure(no_such_file(name));
  return history;
}

Result<Record> rollback_target(const Reader& read, const View& view, const std::string& name,
                               const OwnProgress& own, const std::optional<std::string>& to) {
  auto versions = read_versions(read, name);
  const auto present = versions.empty() ? std::nullopt : std::optional(versions.front().record);
  const auto good = read_good_versions(read, name);
  // Every member knows that one, also one that has joined since, or after the name was deleted.
  if (good && good->last) versions.insert(versions.begin(), {name, *good->last, {}});
  if (versions.empty()) return Failure(no_such_file(name));
  if (to) {
    if (auto error = select_by_hash(versions, name, *to)) return Failure(*std::move(error));
  } else {
    std::erase_if(versions, [&](const Announced& version) {
      return (present && is_same_version(version.record, *present)) || (good && !good->contains(version));
    });
  }
  if (versions.empty() && good && !good->last)
    return fail(Errc::not_found, "the last good version of its rollout has no " + name,
                "to return to that version: hearsay file delete " + name);
  const std::string in_place =
      !to && good && present == good->last ? "the last good version is in place, and " : "";
  if (versions.empty()) {
    return fail(
        Errc::not_found,
        in_place + "this member knows no earlier version of " + name + (good ? " that has passed its rollout" : ""),
        "ask a member that has been in the cluster for longer, put the old file again, or delete a new one");
  }
  for (Announced& version : versions) {
    if (count_holders(view, version.record.contents, own) == 0) continue;
    // With another origin, the last good version would be a new one, and go through all stages.
    if (!good || version.record != good->last) set_origin(version.record, view);
    return version.record;
  }
  return fail(
      Errc::not_found,
      in_place + "no member that is up still has " + (to ? "that" : "an earlier") + " version of " + name +
          (good && !to ? " that has passed its rollout" : ""),
      "put the old file again; members keep only the last one before, while they have room (files.bytes_max)");
}

}  // namespace hearsay::services::files
