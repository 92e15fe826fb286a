// Files for all members: put one on any member, and the others copy it from each other (docs/files.md).
//
//   auto files = hearsay::Files::start(*host, {.dir = "/var/lib/app/files"}).value();
//   files->put("web/app", "app-7.tar.zst");                      // on one member
//   files->wait("web/app", {}, std::chrono::minutes(5));         // until all have it
//   files->get("web/app", "/srv/app.tar.zst", std::chrono::minutes(5));  // on any other
//
// A file is announced as a key of the shared configuration (kv.h), so the later of two puts counts, and
// KvConfig::signers can demand signatures. Its pieces travel on a thread of their own, through the gossip port.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/holders.h"
#include "hearsay/member.h"
#include "hearsay/result.h"
#include "hearsay/service.h"
#include "hearsay/time.h"

namespace hearsay {

class Host;
namespace transfer {
class Engine;
}

// The key that announces a file is this, followed by the file's name.
inline constexpr std::string_view kFileKeyPrefix = "_files/";
inline constexpr std::uint64_t kFileSizeMax = std::uint64_t{64} << 30;
inline constexpr std::size_t kFileNameBytesMax = 500;
inline constexpr std::size_t kFileNamesMax = 256;
inline constexpr std::uint64_t kFileRateMin = 64'000;

// A file of the cluster, and how far this member is with it.
struct FileInfo {
  enum class State : std::uint8_t {
    held,      // whole, checked, and on the disk
    coming,    // it is being fetched, or waits for its turn
    stuck,     // this member cannot take it now; see `trouble`. It tries again
    unwanted,  // this member's tags do not match `where`
  };
  std::string name;
  std::uint64_t size = 0;
  std::uint32_t mode = 0;  // rights, at most 0777
  std::string sha256;      // as sha256sum prints it
  std::string id;          // names the contents: equal files have the same one
  std::string origin;      // the member on which it was put
  Tags where;              // only members with all these tags fetch it
  WallTime put_at{};
  State state = State::coming;
  std::uint64_t bytes_here = 0;
  std::uint64_t bytes_sent = 0;  // by this member, since its start
  std::string trouble;           // why it does not come, or comes slowly; may be empty
};
const char* name_of(FileInfo::State state);

// Who has a file, as the members have published it. Their reports are up to a few seconds old.
struct FileStatus {
  struct Lacking {
    std::string member;
    std::uint32_t percent = 0;
    std::string trouble;  // empty: none
  };
  // "187 of 200 have it; 11 are at 40..92 %; n7: disk full, lacks 400 MB; n9: nothing from anybody for 8s"
  std::string line() const;
  FileInfo file;
  std::uint32_t members = 0;     // that are up, and have the file or should have it
  std::uint32_t held = 0;        // of these
  std::vector<Lacking> lacking;  // the rest of them, by name
  std::uint32_t others = 0;      // up, but they hold no files: Serf, hearsay 0.2, or no directory for files
  std::uint32_t failed = 0;      // they fetch it when they are back
};

// The present version of a file, or an earlier one.
struct FileVersion {
  FileInfo file;           // an earlier version is `held` or `unwanted`
  std::uint32_t held = 0;  // members that are up and have its contents
};

// A file is whole on this member.
struct FileArrived {
  static constexpr std::string_view kKind = "file";
  void fields(Fields& to) const;
  std::string line() const;
  FileInfo file;
};

// Figures about files. Bytes and pieces are counted since the start.
struct FileFigures {
  static constexpr std::string_view kKind = "files";
  void fields(Fields& to) const;
  std::string line() const;
  std::uint32_t held = 0;
  std::uint32_t lacking = 0;  // coming or stuck
  std::uint32_t stuck = 0;
  std::uint32_t connections = 0;
  std::uint64_t bytes_held = 0;
  std::uint64_t bytes_sent = 0;
  std::uint64_t bytes_received = 0;
  std::uint64_t wrong_pieces = 0;         // received
  std::uint64_t connections_refused = 0;  // broken, foreign, or too many
  std::uint64_t bytes_reused = 0;         // taken from other versions on this disk
};

struct FileLimits {
  // Bytes per second, in each direction, for all files together. 0: no limit; otherwise at least kFileRateMin.
  std::uint64_t rate = 0;
  // Bytes of all files. 0: a tenth of the disk. A twentieth of the disk always stays free.
  std::uint64_t bytes_max = 0;
  bool operator==(const FileLimits&) const = default;
};

struct FilesOptions {
  // Where the files are kept: a directory for this alone. It is made if its parent exists. Required.
  std::string dir{};
  FileLimits limits{};
  // Called on the thread that moves the pieces, also for files that are there at the start. It must not block,
  // and must not call Files. An exception is logged.
  std::function<void(const FileArrived&)> arrived{};
};

struct PutFileOptions {
  std::optional<std::uint32_t> mode{};  // octal, as 0755; none: that of the file
  Tags where{};                         // see FileInfo
  std::string key_file{};               // a private key that signs the announcement (kv_signed.h); empty: none
};

// All functions may be called from any thread. put, get, wait, rollback and remove block, so callbacks on the
// host's own thread must not call them. The destructor ends those that are running with wrong_state, and waits for
// them.
class Files {
 public:
  // From now on this member fetches and serves files. It must be destroyed before the host, and a host has one at
  // most. Errors: invalid_config (the limits, no directory), io, refused (others may write there), wrong_state
  // (the directory is in use, or the host has Files).
  [[nodiscard]] static Result<std::unique_ptr<Files>> start(Host& host, FilesOptions options);
  ~Files();
  Files(const Files&) = delete;
  Files& operator=(const Files&) = delete;

  // Copies the file at `path`, and announces it. `name` is a relative path such as "web/app". Errors:
  // invalid_argument (the name; the file has changed while it was read), too_large (the file, the number of names,
  // the disk), io, and those of WriteKv.
  Result<FileInfo> put(const std::string& name, const std::string& path, const PutFileOptions& options = {});
  // Waits until this member has the file, and copies it to `path`, which is replaced in one step. Errors: not_found
  // or timed_out when the patience is over; not_found (it is for other tags); invalid_argument; io.
  Result<FileInfo> get(const std::string& name, const std::string& path, Duration patience);
  // Waits until enough members have the latest file of this name. Errors: not_found; timed_out, with the status.
  Result<FileStatus> wait(const std::string& name, Holders wanted, Duration patience);
  // Announces the newest earlier version again that differs from the present one, and that a member still has.
  // Under a rollout, only versions that have passed it count. Errors: not_found, and those of WriteKv.
  Result<FileInfo> rollback(const std::string& name, const std::string& key_file = {});
  // Deletes the file on all members. Errors: not_found, and those of WriteKv.
  Result<void> remove(const std::string& name, const std::string& key_file = {});

  // By name.
  std::vector<FileInfo> list(std::string_view prefix = {}) const;
  // Errors: not_found.
  Result<FileStatus> status(const std::string& name) const;
  // The versions that this member has seen since the name was last deleted, the present one first. Errors:
  // not_found.
  Result<std::vector<FileVersion>> history(const std::string& name) const;
  FileFigures figures() const;
  // Applies to running transfers, too. Errors: invalid_config.
  Result<void> set_limits(const FileLimits& limits);

 private:
  Files(Host& host, std::shared_ptr<transfer::Engine> engine) : host_(host), engine_(std::move(engine)) {}
  Host& host_;
  std::shared_ptr<transfer::Engine> engine_;
};

// What is wrong with this name or these limits; none: they are valid.
std::optional<Error> fault_of_file_name(std::string_view name);
std::optional<Error> fault_of(const FileLimits& limits);

}  // namespace hearsay
