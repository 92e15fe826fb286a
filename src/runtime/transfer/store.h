// The directory in which a member keeps its files, named by their contents:
//
//   ID          a whole file; it was synced before it got this name
//   ID.part     one that is being fetched, with room for all of it
//   ID.hashes   the hashes of its pieces
//   upload-N    one that is being put
//
// There is no list of finished pieces, because it could be newer than the data. After a restart, ID.part is hashed.
// All functions may be called from any thread, and wait for the disk.
#pragma once

#include <atomic>
#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "runtime/net/socket.h"
#include "runtime/transfer/hashing.h"
#include "services/files/basis.h"
#include "services/files/piece_set.h"

namespace hearsay::transfer {

// Return 0 or errno; EIO if the file is too short.
int read_at(int fd, std::uint64_t offset, std::span<std::uint8_t> bytes);
// Also starts to write them to the disk, so that the sync at the end is short.
int write_at(int fd, std::uint64_t offset, ByteView bytes);

struct OpenFile {
  net::Fd fd;
  std::optional<Bytes> hashes;  // none: they have not come yet
  files::PieceSet have;
  std::optional<files::Basis> basis{};  // only while it is fetched
};

class Store {
 public:
  // Errors: io; refused (others may write there); wrong_state (it is in use).
  static Result<std::shared_ptr<Store>> open(const std::string& dir);
  Store(std::string dir, net::Fd fd) : dir_(std::move(dir)), fd_(std::move(fd)) {}
  void set_bytes_max(std::uint64_t bytes) { bytes_max_ = bytes; }

  // Of whole files and of parts.
  std::set<wire::FileHash> ids() const;
  // None: there is no whole file with this id.
  std::optional<std::uint64_t> whole_size(const wire::FileHash& id) const;
  bool holds(const files::Contents& contents) const { return whole_size(contents.id) == contents.size; }
  // Errors: io; invalid_argument: its hashes are damaged.
  Result<OpenFile> open_whole(const files::Contents& contents) const;
  // Up to `count` pieces of a whole file, checked. Errors: io; not_found, also if it is damaged and has become a
  // part.
  Result<std::string> read(const files::Contents& contents, std::uint32_t first, std::uint32_t count);

  // Makes the part, or checks what it has. Errors: too_large (there is no room; the cause is short), io.
  Result<OpenFile> open_part(const files::Contents& contents, const std::atomic<bool>& cancelled);
  Result<void> keep_hashes(const files::Contents& contents, ByteView hashes) const;
  // The part becomes the whole file. Errors: io; then the part is gone, because the disk reports an error only
  // once.
  Result<void> finish(const files::Contents& contents, int fd);
  // The whole file becomes a part again.
  void demote(const files::Contents& contents);

  // ---- spare files: whole ones that stay only until their room is needed ----

  // The first one is removed first.
  void set_spares(std::vector<files::Contents> spares);
  // Those that are left.
  std::vector<files::Contents> spares() const;
  // Removes some if the limit was lowered, or other programs have filled the disk.
  void trim_spares();

  // ---- files that are put on this member ----

  struct Temporary {
    std::string name;
    net::Fd fd;
  };
  Result<Temporary> make_temporary();
  // Lets the file grow to this size. Errors: too_large, io.
  Result<void> reserve(int fd, std::uint64_t size);
  // Makes it the whole file, and pins that. Errors: io.
  Result<void> adopt(const Temporary& file, const files::Contents& contents, ByteView hashes);
  void drop(const Temporary& file) const;

  // A pinned file waits for its announcement, for two minutes at most.
  void unpin(const wire::FileHash& id);
  // Returns a descriptor of what was removed, because closing it frees the blocks, which may take long. None: it
  // is pinned.
  std::optional<net::Fd> remove(const wire::FileHash& id);

 private:
  struct Shortage {
    std::uint64_t bytes = 0;
    Error error;
  };
  // None: there is room for so many more bytes.
  std::optional<Shortage> shortage(std::uint64_t more) const;
  Error disk_full(std::uint64_t lacking) const;
  // False: there is none.
  bool remove_a_spare();
  // Makes the directory again if somebody has removed it.
  Result<void> restore_directory();
  net::Fd open_entry(const std::string& name, int flags) const;
  std::optional<Bytes> read_hashes(const files::Contents& contents) const;
  std::map<std::string, std::uint64_t> sizes() const;
  Failure<Error> make_failure(const std::string& what, int error) const;

  const std::string dir_;
  const net::Fd fd_;
  std::atomic<std::uint64_t> bytes_max_ = 0;
  std::atomic<std::uint64_t> temporaries_ = 0;
  std::mutex room_mutex_;  // so that two files do not count on the same free space
  mutable std::mutex spares_mutex_;
  std::vector<files::Contents> spares_;
  std::mutex pins_mutex_;
  std::map<wire::FileHash, std::chrono::steady_clock::time_point> pins_;
};

}  // namespace hearsay::transfer
