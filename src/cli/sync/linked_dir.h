// A directory of files that is updated atomically: readers see either the old or the new version. For `hearsay kv
// sync` and `hearsay file sync`.
//
//   DIR/nginx.conf -> ..data/nginx.conf       what readers open
//   DIR/..data -> ..hearsay-1766208941123     one link, which is replaced: this is the switch
//   DIR/..hearsay-1766208941123/nginx.conf    a version; the previous one stays for programs that still read it
//   DIR/..fallback -> ..hearsay-1766200000000 with --stages: the version to go back to, which stays, too
//
// Kubernetes uses the same layout for ConfigMap volumes. Other files in the directory are left alone.
//
// A small directory is compared and written as a whole for each change. For a large one that takes too long, so its
// versions share their files by hard links, and three of them take turns: the present one, the previous one, and a
// spare one, which only needs the changes since it was the present one. What is known about them is only in memory,
// so after a crash nothing but "..data" counts (docs/decisions/0063).
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <future>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/sync/dir_version.h"
#include "cli/sync/wanted_files.h"
#include "hearsay/result.h"
#include "runtime/net/socket.h"

namespace hearsay::cli {

// All calls get the same `wanted`, whose changed() this class maintains.
class LinkedDir {
 public:
  static constexpr std::size_t kSmallFilesMax = 1000;

  // Creates the directory if it is missing. Errors: io; refused (strangers may write there: disk/writers.h);
  // wrong_state, if another process or another tool manages it.
  // With more than `spares_above` files it keeps spare versions. `check_may_write`: somebody may write into a new
  // version before the switch, so a large directory is treated like a small one.
  static Result<LinkedDir> open(const std::string& path, std::size_t spares_above = SIZE_MAX,
                                bool check_may_write = false);

  // Why this name in the directory cannot be ours; empty: it can.
  std::string conflict_at(const std::string& name) const;
  // Compares the next kSmallFilesMax files of a large directory, in a cycle, for what somebody else has changed.
  // True: one differs.
  bool compare_some(WantedFiles& wanted, FileContents& contents);
  // Whether readers already see exactly these files.
  bool holds(WantedFiles& wanted, FileContents& contents);
  // Writes a new version beside the present one, and returns its path. Existing files keep their mode, and their
  // group if this user may set it. Errors: io; nothing is left behind. REQUIRES: refuse() or switch_to() follows.
  Result<std::string> write(WantedFiles& wanted, FileContents& contents);
  void refuse();
  // Makes readers see the new version. Errors: io.
  Result<void> switch_to(WantedFiles& wanted, FileContents& contents);
  // From now on everything is compared and written, until there are new spare versions.
  void forget(WantedFiles& wanted);

  // Names the present version; empty: there is none.
  std::string present() const;
  // The paths of its files, below the directory.
  FilePaths present_files() const;
  bool has_fallback() const;
  bool is_at_fallback() const;
  void keep_as_fallback() const;
  // For a directory that has no version yet. Errors: io.
  Result<void> make_empty_fallback();
  void drop_fallback() const;
  // Makes readers see the fallback. It needs no room on the disk. Errors: io. REQUIRES: there are no spare
  // versions.
  Result<void> switch_to_fallback();

  // Whether set_told() was called for the present version: the command after an update has run.
  bool is_told() const;
  void set_told() const;
  const std::string& path() const { return path_; }
  // Whether everybody who shares the directory's mount may write to it.
  bool is_open_to_all() const { return is_open_to_all_; }
  // True if somebody has removed or replaced the directory, so that writes would be lost.
  bool is_lost() const;

 private:
  LinkedDir(std::string path, net::Fd lock, bool is_open_to_all, std::size_t spares_above)
      : path_(std::move(path)),
        lock_(std::move(lock)),
        is_open_to_all_(is_open_to_all),
        spares_above_(spares_above) {}
  bool holds_all(const WantedFiles& wanted, FileContents& contents) const;
  bool update_spare(WantedFiles& wanted, FileContents& contents);
  // Makes the spare versions of a large directory from one that has the wanted files. False: there are none.
  bool make_spares(const DirVersion& source, const WantedFiles& wanted, FileContents& contents);
  // The time for DirVersion::sealed.
  std::chrono::nanoseconds seal() const;
  std::string new_path(std::string_view prefix);
  // Removes the versions whose names begin with `prefix`, except for `kept` and the spare ones.
  void sweep(std::string_view prefix, FilePaths kept, bool in_background);
  void remove_later(std::vector<std::string> versions);

  bool has_link(const std::string& name) const;
  Result<void> put_link(const std::string& target, std::string_view name) const;
  // Makes a link for each name of the present version, and removes all others of ours.
  Result<void> link_names() const;
  // The same for the names of wanted.changed().
  Result<void> link_changed_names(WantedFiles& wanted) const;

  std::string path_;  // absolute
  net::Fd lock_;
  bool is_open_to_all_ = false;
  std::size_t spares_above_;
  bool check_may_write_ = false;
  DirVersion present_;  // by the path of "..data"
  DirVersion next_;     // written, but not yet switched to
  bool next_is_spare_ = false;
  std::optional<DirVersion> previous_;  // none: its files are not known
  std::deque<DirVersion> spares_;       // not empty while there is wanted.changed()
  std::string compared_;                // the last path of compare_some()
  std::int64_t number_ = 0;             // in the latest name of a version
  std::future<void> removing_;
};

}  // namespace hearsay::cli
