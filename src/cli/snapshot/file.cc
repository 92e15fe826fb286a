#include "cli/snapshot/file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "api/bytes.h"
#include "cli/snapshot/lines.h"
#include "console/progress.h"
#include "hearsay/kv.h"
#include "runtime/disk/file.h"

namespace hearsay::cli {
namespace {

constexpr std::string_view kSnapshotName = "hearsay-snapshot ";
constexpr std::string_view kSnapshotHead = "hearsay-snapshot 1\n";
constexpr std::string_view kSnapshotSumName = "\nsha256 ";
constexpr std::size_t kSnapshotSumBytes = kSnapshotSumName.size() + 2 * sizeof(wire::FileHash) + 1;
constexpr std::size_t kSnapshotPartBytes = api::kFilePartBytes;

std::string sum_line_of(transfer::Sha256& sha256) {
  return std::string(kSnapshotSumName) + services::files::to_hex(sha256.finish()) + "\n";
}

// False: it is no such line.
bool add_snapshot_line(std::string_view text, Snapshot& snapshot) {
  const auto line = api::parse<api::SnapshotLine>(text);
  if (!line.saved_at.empty()) return std::exchange(snapshot.saved_at, line.saved_at).empty();
  if (!line.contents.empty()) return snapshot.content_bytes.emplace(line.contents, line.bytes).second;
  auto bytes = api::bytes_of(line.content);
  if (!bytes || fault_of_kv_key(line.key)) return false;
  StoredKey& key = snapshot.store.try_emplace(snapshot.store.end(), line.key)->second;
  key.values.push_back({*std::move(bytes), line.ends_ms});
  key.flags = line.flags;
  key.version = line.version;
  return true;
}

}  // namespace

std::uint64_t Snapshot::all_content_bytes() const {
  std::uint64_t sum = 0;
  for (const auto& [id, bytes] : content_bytes) sum += bytes;
  return sum;
}

// ---- writing ----

Result<void> SnapshotWriter::begin(const Snapshot& snapshot) {
  std::string text(kSnapshotHead);
  const auto add_line = [&](const api::SnapshotLine& line) { text += api::serialize(line) + "\n"; };
  add_line({.saved_at = snapshot.saved_at});
  for (const auto& [key, stored] : snapshot.store) {
    for (const StoredValue& value : stored.values)
      add_line({key, api::kv_value_of(value.bytes), value.ends_ms, stored.flags, stored.version});
    if (text.size() < kSnapshotPartBytes) continue;
    if (auto added = add(std::exchange(text, {})); !added) return added;
  }
  for (const auto& [id, bytes] : snapshot.content_bytes) add_line({.contents = id, .bytes = bytes});
  return add(text + "\n");
}

Result<void> SnapshotWriter::add(std::string_view bytes) {
  sha256_.add(as_bytes(bytes));
  if (!disk::write_all(fd_, bytes)) return disk::io_error("cannot write " + path_, errno, "file");
  return {};
}

Result<void> SnapshotWriter::finish() { return add(sum_line_of(sha256_)); }

// ---- reading ----

Result<SnapshotReader> SnapshotReader::open(const std::string& path, const std::function<void(double)>& progress) {
  net::Fd fd(::open(path == "-" ? "/dev/stdin" : path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  struct stat status{};
  if (!fd.valid() || ::fstat(fd.get(), &status) != 0)
    return fail(Errc::io, "cannot read " + path + ": " + std::system_category().message(errno),
                "check the path, and who may read it");
  if (S_ISDIR(status.st_mode))
    return fail(Errc::invalid_argument, path + " is a directory", "name the file of a snapshot");
  if (!S_ISREG(status.st_mode)) {
    return fail(Errc::invalid_argument, path + " is not a regular file",
                "a snapshot is verified before it is used, so save it to a file first");
  }
  const auto size = static_cast<std::uint64_t>(status.st_size);
  SnapshotReader reader(path, std::move(fd));
  auto read = reader.check_head(size);
  if (read) read = reader.check_sum(size, progress);
  if (read) read = reader.read_lines(size - kSnapshotSumBytes);
  if (!read) return Failure(read.error());
  return reader;
}

Result<void> SnapshotReader::read_range(std::uint64_t begin, std::uint64_t end, const TakeBytes& take) const {
  std::string part;
  for (; begin < end; begin += part.size()) {
    part.resize(std::min<std::uint64_t>(end - begin, kSnapshotPartBytes));
    const ssize_t got = ::pread(fd_.get(), part.data(), part.size(), static_cast<off_t>(begin));
    if (got <= 0) return fail(Errc::io, "cannot read " + path_ + " to its end", "has it been changed meanwhile?");
    part.resize(static_cast<std::size_t>(got));
    if (auto taken = take(part); !taken) return taken;
  }
  return {};
}

Result<std::string> SnapshotReader::text_at(std::uint64_t begin, std::uint64_t end) const {
  std::string text;
  const auto read = read_range(begin, end, [&](std::string_view part) {
    text += part;
    return Result<void>();
  });
  if (!read) return Failure(read.error());
  return text;
}

Result<void> SnapshotReader::check_head(std::uint64_t size) const {
  const auto head = text_at(0, std::min<std::uint64_t>(size, kSnapshotHead.size()));
  if (!head) return Failure(head.error());
  const auto refuse = [this](const char* what, const char* cure) {
    return fail(Errc::invalid_argument, path_ + what, cure);
  };
  if (head->empty()) return refuse(" is empty", "has `hearsay snapshot save` failed?");
  if (kSnapshotHead.starts_with(*head)) return {};
  if (head->ends_with('\r') || head->starts_with("\xef\xbb\xbf") || head->starts_with("\xff\xfe"))
    return refuse(" was converted like a text, which damages a snapshot", "copy the original in binary mode");
  if (head->starts_with(kSnapshotName)) return refuse(" has the format of a later release", "upgrade hearsay");
  if (head->starts_with("\x1f\x8b"))
    return refuse(" is compressed",
                  "unpack it with gunzip; for Consul's keys, use `consul kv export` and `hearsay kv import`");
  return refuse(" is not a snapshot of hearsay",
                "`hearsay snapshot save` makes one, and `hearsay kv import` reads an export");
}

Result<void> SnapshotReader::check_sum(std::uint64_t size, const std::function<void(double)>& progress) const {
  const std::uint64_t end = size - std::min<std::uint64_t>(size, kSnapshotSumBytes);
  const auto sum = text_at(end, size);
  if (!sum) return Failure(sum.error());
  if (!sum->starts_with(kSnapshotSumName))
    return fail(Errc::invalid_argument, path_ + " does not end with its checksum, so it is probably truncated",
                "use another copy");
  transfer::Sha256 sha256;
  std::uint64_t done = 0;
  auto read = read_range(0, end, [&](std::string_view part) {
    sha256.add(as_bytes(part));
    done += part.size();
    progress(static_cast<double>(done) / static_cast<double>(end));
    return Result<void>();
  });
  if (!read || sum_line_of(sha256) == *sum) return read;
  return fail(Errc::invalid_argument, path_ + " is damaged: its checksum is wrong", "use another copy");
}

// The lines end with an empty one, and the contents fill the rest.
Result<void> SnapshotReader::read_lines(std::uint64_t end) {
  const auto malformed = [this] {
    return fail(Errc::invalid_argument, path_ + " was not written by `hearsay snapshot save`", "use another copy");
  };
  std::uint64_t offset = kSnapshotHead.size();
  for (bool has_more = true; has_more;) {
    const auto part = text_at(offset, std::min<std::uint64_t>(end, offset + kSnapshotPartBytes));
    if (!part) return Failure(part.error());
    std::string_view lines = std::string_view(*part).substr(0, part->rfind('\n') + 1);
    if (lines.empty()) return malformed();
    while (has_more && !lines.empty()) {
      const std::string_view line = lines.substr(0, lines.find('\n'));
      has_more = !line.empty();
      if (has_more && !add_snapshot_line(line, snapshot_)) return malformed();
      lines.remove_prefix(line.size() + 1);
      offset += line.size() + 1;
    }
  }
  for (const auto& [id, bytes] : snapshot_.content_bytes) {
    if (bytes > end - offset) return malformed();
    content_offsets_[id] = offset;
    offset += bytes;
  }
  if (offset != end) return malformed();
  return {};
}

Result<void> SnapshotReader::read_contents(const std::string& id, const TakeBytes& take) const {
  const std::uint64_t begin = content_offsets_.at(id);
  return read_range(begin, begin + snapshot_.content_bytes.at(id), take);
}

Result<SnapshotReader> open_snapshot(const std::string& path, Terminal& terminal) {
  console::Progress progress(terminal);
  return SnapshotReader::open(path, [&](double share) { progress.show("verifying", share); });
}

}  // namespace hearsay::cli
