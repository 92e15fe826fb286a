// A node's copy of the shared configuration (hearsay/kv.h) on disk: a SQLite file (docs/decisions/0032). Other
// programs may read and copy it while the node runs. `sqlite3 kv.db .schema` shows its tables with comments.
//
// load() returns everything or nothing: if a writer's counter were known without its entries, these would count as
// deleted. SQLite finds damaged pages, but not damaged values. So each row has its own checksum,
// and the entries are counted.
//
// The file is made when there is something to save. On a full or read-only disk it can still be read.
//
// A bad version may fill the disk, and its rollout must then still be halted or aborted. So a store with rollouts
// has a reserve beside it, which only such a write may use.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "hearsay/kv.h"
#include "hearsay/result.h"
#include "runtime/disk/reserve.h"

namespace hearsay::disk {

// For one thread at a time.
class KvFile {
 public:
  // In pieces, so that the receiver can free them one by one.
  using Pieces = std::vector<std::shared_ptr<const KvToKeep>>;
  static constexpr std::size_t kPieceEntries = 4096;
  static constexpr std::size_t kPieceBytes = std::size_t{8} << 20;

  // Errors name `setting` as the way to choose another directory.
  KvFile(std::string path, std::string setting);
  ~KvFile();
  KvFile(const KvFile&) = delete;
  KvFile& operator=(const KvFile&) = delete;

  // Reads everything that was saved. Errors: invalid_argument (damaged; put the file aside), wrong_state (made by a
  // later version), timed_out (locked by another program), io. REQUIRES: called before write().
  Result<Pieces> load();
  // Returns after everything is on the disk. Errors: as above; then nothing of `what` is saved, and the old
  // contents stay.
  Result<void> write(const KvToKeep& what);
  // A warning for the log, to call after write(): what to do so that the file does not grow without end. Each
  // warning is given once; empty: nothing new.
  std::string take_warning() { return std::exchange(warning_, {}); }

 private:
  class Connection;
  class Reader;
  class Writer;
  Result<Pieces> read();
  Result<Pieces> read(const Connection& file);
  Result<void> open_to_write();
  Result<void> write_once(const KvToKeep& what);
  void look_at_log();
  Failure<Error> damaged(const std::string& how) const;
  Failure<Error> changed_by_others() const;
  Failure<Error> make_failure(std::string_view cannot, const Connection& file) const;

  const std::string path_;
  const std::string setting_;
  Reserve reserve_{path_ + "-reserve"};
  bool has_rollouts_ = false;
  bool is_new_ = true;
  std::int64_t entries_ = 0;        // how many load() has found
  std::unique_ptr<Writer> writer_;  // null: nothing was saved yet, or the file could not be written
  std::string warning_;
  bool has_warned_ = false;
};

}  // namespace hearsay::disk
