// Writes and reads the file of a snapshot. docs/protocol/snapshot.md has its format.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "cli/kv/store_copy.h"
#include "runtime/net/socket.h"
#include "runtime/transfer/hashing.h"

namespace hearsay::cli {

struct Snapshot {
  std::string saved_at;
  StoreCopy store;
  std::map<std::string, std::uint64_t> content_bytes{};  // of the files that it holds, by their ids

  std::uint64_t all_content_bytes() const;
};

using TakeBytes = std::function<Result<void>(std::string_view)>;

// Errors: io.
class SnapshotWriter {
 public:
  // `path` names it in errors.
  SnapshotWriter(int fd, std::string path) : fd_(fd), path_(std::move(path)) {}
  Result<void> begin(const Snapshot& snapshot);
  // The contents of the files follow in the order of their ids.
  Result<void> add(std::string_view bytes);
  Result<void> finish();

 private:
  int fd_;
  std::string path_;
  transfer::Sha256 sha256_;
};

class SnapshotReader {
 public:
  // Verifies the whole file. `progress` gets the share that is done. Errors: io; invalid_argument.
  static Result<SnapshotReader> open(const std::string& path, const std::function<void(double)>& progress);

  const Snapshot& snapshot() const { return snapshot_; }
  // Passes them on in parts. Errors: io; those of `take`. REQUIRES: it holds this id.
  Result<void> read_contents(const std::string& id, const TakeBytes& take) const;

 private:
  SnapshotReader(std::string path, net::Fd fd) : path_(std::move(path)), fd_(std::move(fd)) {}
  Result<void> read_range(std::uint64_t begin, std::uint64_t end, const TakeBytes& take) const;
  Result<std::string> text_at(std::uint64_t begin, std::uint64_t end) const;
  Result<void> check_head(std::uint64_t size) const;
  Result<void> check_sum(std::uint64_t size, const std::function<void(double)>& progress) const;
  Result<void> read_lines(std::uint64_t end);

  std::string path_;
  net::Fd fd_;
  Snapshot snapshot_;
  std::map<std::string, std::uint64_t> content_offsets_;
};

// The same as SnapshotReader::open, with its progress on the terminal.
Result<SnapshotReader> open_snapshot(const std::string& path, Terminal& terminal);

}  // namespace hearsay::cli
