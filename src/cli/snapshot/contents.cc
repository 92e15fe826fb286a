#include "cli/snapshot/contents.h"

#include "cli/file/client.h"
#include "cli/snapshot/rollouts.h"
#include "hearsay/files.h"

namespace hearsay::cli {

std::map<std::string, api::FileInfo> files_announced_in(const StoreCopy& store) {
  std::map<std::string, api::FileInfo> files;
  for (const auto& [key, stored] : store) {
    const std::string original = original_of_key(key);
    if (!original.starts_with(kFileKeyPrefix)) continue;
    const std::string name = original.substr(kFileKeyPrefix.size());
    const auto record = services::files::decode_record(original_of_value(key, stored).plain().value_or(""));
    if (!record || fault_of_file_name(name)) continue;
    const api::FileInfo file = announced_file(name, *record);
    files.emplace(file.id, file);
  }
  return files;
}

std::vector<std::string> files_missing_in(const Snapshot& snapshot) {
  std::vector<std::string> names;
  for (const auto& [id, file] : files_announced_in(snapshot.store)) {
    if (!snapshot.content_bytes.contains(id)) names.push_back(file.name);
  }
  return names;
}

Result<bool> agent_holds(const ApiClient& client, const api::FileInfo& file) {
  const auto last_byte =
      client.fetch(api::call_of(api::kGetFileContents, {file.id, std::max<api::Count>(file.size, 1) - 1}));
  if (last_byte) return true;
  const Errc code = last_byte.error().code;
  if (code == Errc::unreachable || code == Errc::timed_out || code == Errc::refused)
    return Failure(last_byte.error());
  return false;  // also if it holds no files at all
}

Result<void> upload_contents(const ApiClient& client, const SnapshotReader& reader, const api::FileInfo& file,
                             const std::function<void(std::size_t)>& progress) {
  // With `signed_`, the caller writes the announcement.
  const auto begun = client.call(api::kBeginUpload, {.name = file.name, .size = file.size, .signed_ = true}, kLong);
  if (!begun) return Failure(begun.error());
  const console::Interrupts interrupts;
  std::uint64_t offset = 0;
  auto sent = reader.read_contents(file.id, [&](std::string_view part) -> Result<void> {
    if (interrupts.wait(0)) return Failure(interrupted(""));
    progress(part.size());
    const std::uint64_t begin = std::exchange(offset, offset + part.size());
    return client.call(api::kAppendUpload, {begun->upload, begin, std::string(part)}, kLong).without_answer();
  });
  if (sent) return client.call(api::kFinishUpload, {begun->upload}, std::chrono::hours(1)).without_answer();
  static_cast<void>(
      client.call(api::kCancelUpload, {begun->upload}));  // otherwise the agent drops it after a while
  return sent;
}

}  // namespace hearsay::cli
