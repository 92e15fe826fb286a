// The files with what a node keeps across restarts (saving/saved.h). The shared configuration is in a file of its
// own (disk/kv_file).
//
// A file is replaced, never changed: a new one is written beside it, synced, and renamed over it, and the directory
// is synced. So a crash leaves either the old or the new state. If a disk damages the file nevertheless, it is
// renamed, and the node continues without it. The saved incarnation is the highest that may be in use. So after any
// crash, the node restarts above what peers have seen.
#pragma once

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "hearsay/result.h"
#include "runtime/disk/kv_file.h"
#include "runtime/net/socket.h"
#include "saving/saved.h"

namespace hearsay::disk {

using saving::kSavedFarPeersMax;
using saving::kSavedPeersMax;
using saving::SavedKeys;
using saving::SavedPeer;
using saving::SavedState;
using saving::SavedTags;

std::string encode_state(const SavedState& state);
// Errors: invalid_argument, saying what is wrong with the text.
Result<SavedState> decode_state(std::string_view text);

// A directory that one node uses at a time.
class DataDir {
 public:
  static constexpr const char* kStateFile = "state.json";
  static constexpr const char* kKvFile = "kv.db";

  // Locks the directory. Creates it if it is missing; its parent must exist. Errors name `setting` as the way to
  // choose another directory. Errors: io, wrong_state (in use), refused (strangers may write there:
  // disk/writers.h).
  static Result<std::unique_ptr<DataDir>> open(std::string path, std::string setting = "--data-dir");

  // None: there is no state yet. Errors: io, invalid_argument (damaged; the file is left as it is).
  Result<std::optional<SavedState>> load() const;
  // Renames a damaged file to state.damaged-DATE, and returns its new path. Keeps the last three. Errors: io.
  Result<std::string> put_aside(const std::string& file = kStateFile) const;
  // Returns after the state is on the disk. Errors: io; the old state is kept.
  Result<void> save(const SavedState& state) const;
  // The same for keys, which have their own file.
  Result<std::optional<SavedKeys>> load_keys() const;
  Result<void> save_keys(const SavedKeys& keys) const;
  // The same for the identity, which the node decodes.
  Result<std::optional<Bytes>> load_identity() const;
  Result<void> save_identity(ByteView file) const;
  const std::string& path() const { return path_; }
  // A warning for the log if others may write there, too; empty: nobody may.
  const std::string& warning() const { return warning_; }
  // The file of the shared configuration.
  KvFile kv_file() const { return KvFile(path_ + "/" + kKvFile, setting_); }

 private:
  DataDir(std::string path, std::string setting, net::Fd directory, net::Fd lock)
      : path_(std::move(path)),
        setting_(std::move(setting)),
        directory_(std::move(directory)),
        lock_(std::move(lock)) {}
  // Reads a file and decodes it; none: there is no such file.
  template <class Value>
  Result<std::optional<Value>> load(const char* name, Result<Value> (*decode)(std::string_view), const char* cure,
                                    std::int64_t bytes_max) const;
  std::string path_;
  std::string setting_;
  std::string warning_;
  net::Fd directory_;
  net::Fd lock_;
};

// Saves in its own thread, because a sync may take seconds. Only the latest state is saved. If that fails, it is
// tried again every 10 s, and at the end.
class StateWriter {
 public:
  // `on_result` is called in the writer's thread after each attempt.
  StateWriter(const DataDir& dir, std::function<void(const Result<void>&)> on_result);
  // Saves a waiting state.
  ~StateWriter();
  StateWriter(const StateWriter&) = delete;
  StateWriter& operator=(const StateWriter&) = delete;

  void save(SavedState state);
  // Calls `done` in the writer's thread after everything that was passed before is on the disk, or after one failed
  // attempt.
  void when_saved(std::function<void(const Result<void>&)> done);

 private:
  void run();

  const DataDir& dir_;
  std::function<void(const Result<void>&)> on_result_;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::optional<SavedState> waiting_;
  std::vector<std::function<void(const Result<void>&)>> asked_;
  bool ending_ = false;
  std::thread thread_;
};

}  // namespace hearsay::disk
