#include "services/files/versions.h"

#include <algorithm>

namespace hearsay::services::files {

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
                               const OwnProgress& own) {
  auto versions = read_versions(read, name);
  if (versions.empty()) return Failure(no_such_file(name));
  std::erase_if(versions, [present = versions.front().record](const Announced& version) {
    const Record& past = version.record;
    return past.contents == present.contents && past.mode == present.mode && past.where == present.where;
  });
  if (versions.empty()) {
    return fail(Errc::not_found, "this member knows no earlier version of " + name,
                "ask a member that has been in the cluster for longer, or put the old file again");
  }
  for (const Announced& version : versions) {
    if (count_holders(view, version.record.contents, own) > 0) return version.record;
  }
  return fail(Errc::not_found, "no member that is up still has an earlier version of " + name,
              "put the old file again; members keep it only while they have room (files.bytes_max)");
}

}  // namespace hearsay::services::files
