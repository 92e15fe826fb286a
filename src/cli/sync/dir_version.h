// Writes one version of a LinkedDir: a new one, or a spare one in which only some paths are out of date.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "cli/sync/modes.h"
#include "cli/sync/wanted_files.h"
#include "hearsay/result.h"

namespace hearsay::cli {

// Makes files of values. By default a value is the contents itself.
class FileContents {
 public:
  virtual ~FileContents() = default;
  virtual bool is_in(const std::string& path, const std::string& value);
  // `what` names the file in errors.
  virtual Result<void> write(int fd, const std::string& value, const std::string& what);
  // None: that of the previous version, or what the umask allows.
  virtual std::optional<mode_t> mode_of(const std::string& /*value*/) { return std::nullopt; }
  // Whether two versions share a file that has not changed.
  virtual bool is_shared() const { return false; }
};

struct DirVersion {
  std::string path;
  // Where it may differ from the present version. Everywhere else both have the same file, by hard links.
  FilePaths stale{};
  // A directory in it that was modified after this time was modified by somebody else.
  std::chrono::nanoseconds sealed{};
};

// The time at which a file was last modified; none: there is no such file.
std::optional<std::chrono::nanoseconds> modified_at(const std::string& path);

// Files and directories get the mode that they have in `source`, and its group if this user may set it. A list of
// modes (modes.h) comes first.
class VersionWriter {
 public:
  // `shares`: files that are equal in `source` become hard links to it. `shown` names the directory in errors.
  VersionWriter(const DirVersion& source, DirVersion& target, const WantedFiles& wanted, FileContents& contents,
                bool shares, std::string shown);

  // Makes the target, which does not exist yet. Errors: io.
  Result<void> write_all() { return make(false); }
  // The same, if the source is known to have the wanted files.
  Result<void> link_all() { return make(true); }
  // Brings the target up to date, if the source has the wanted files except at `changed`. False: it failed, or
  // somebody else has added or removed files in one of the two.
  bool update(const FilePaths& changed);
  // Writes what update() has changed to the disk. False: syncing the whole file system is faster, or it failed.
  bool sync_update() const;
  // The files that should have become hard links, and are copies.
  FilePaths take_copies() { return std::move(copies_); }

 private:
  Result<void> make(bool is_equal);
  // These two return 0 or errno.
  int make_directory(const std::string& path);
  int make_parents(const std::string& path);
  bool check_directory(const std::string& path);
  bool remove(const std::string& path);
  Result<void> write(const std::string& path, const std::string& value, bool is_equal);

  const DirVersion& source_;
  DirVersion& target_;
  const WantedFiles& wanted_;
  FileContents& contents_;
  const bool shares_;
  const std::string shown_;
  ListedModes old_modes_;
  ListedModes new_modes_;
  FilePaths copies_;
  FilePaths unsynced_;
  FilePaths unwanted_;  // directories that are not empty yet
};

}  // namespace hearsay::cli
