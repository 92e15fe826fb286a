// Reads and writes a host's data directory (HostOptions::data_dir). saving/keeper decides what is saved, and when.
//
// A full or read-only disk does not stop the node. It logs the failure, and the next run may start as if the disk
// had been lost.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "hearsay/host.h"
#include "runtime/disk/data_dir.h"
#include "runtime/net/clock.h"
#include "saving/keeper.h"

namespace hearsay::host {

namespace asio = boost::asio;

class Persistence : public std::enable_shared_from_this<Persistence> {
 public:
  // Opens options.data_dir, and makes options.config continue where the last run ended: incarnation, generation,
  // clocks, and changed keys. Errors name `setting` as that option. Errors: those of DataDir::open and
  // KvFile::load; invalid_argument (damaged keys, or too few incarnations are left).
  static Result<std::shared_ptr<Persistence>> open(HostOptions& options, std::string setting);
  // Saves a waiting state.
  ~Persistence() = default;

  const std::vector<std::string>& peers() const { return keeper_->contacts(); }
  const std::vector<FormerMember>& former() const { return keeper_->former(); }
  // True if it left a cluster with other members on purpose, and has not been in one since.
  bool has_left() const { return keeper_->has_left() && !keeper_->state().peers.empty(); }
  bool was_complete() const { return keeper_->was_complete(); }
  // Saved only for callers of keep_tags: other programs set their tags anew at each start.
  const std::optional<disk::SavedTags>& tags() const { return keeper_->state().tags; }
  // The file of the shared configuration; null: it is not saved. For one thread at a time.
  const std::shared_ptr<disk::KvFile>& kv_file() const { return kv_file_; }
  // Its contents at the start.
  disk::KvFile::Pieces take_kv() { return std::exchange(kv_, {}); }

  std::optional<Bytes> take_identity() { return std::exchange(identity_, {}); }
  const std::shared_ptr<const disk::DataDir>& dir() const { return dir_; }

  // ---- on the loop's thread ----

  // Starts saving the state of `node`, until end(). Returns the commands to give it before it joins. `on_release`
  // is called whenever release() may have something.
  std::vector<Command> begin(asio::io_context& loop, const Node& node, LogSink log,
                             std::function<void()> on_release);
  // False: the application must not get this notice now (saving::Keeper::on_notice).
  bool on_notice(const Notice& notice);
  saving::Released release();
  void keep_tags(std::optional<disk::SavedTags> tags);
  // Passes the current state to the writer.
  void save();
  // The same. Nobody handles further events, so the next run is to catch up on them. REQUIRES: none is fired any
  // more.
  void leave_events_to_next_run();
  // `done` is called on the loop after the state is on the disk, or could not be written.
  void when_saved(std::function<void(const Result<void>&)> done);
  // Saves for the last time, waits for that, and unlocks the directory.
  void end();

  // Returns a function that saves keys, on any thread, and returns after they are on the disk. Errors: io; the old
  // keys are kept.
  std::function<Result<void>(const std::vector<Bytes>&)> keeper_of_keys() const {
    return [dir = dir_, configured = configured_keys_](const auto& keys) {
      const auto saved = dir->load_keys();
      return dir->save_keys(saving::with_keys(saved ? *saved : std::nullopt, configured, keys));
    };
  }

 private:
  explicit Persistence(std::unique_ptr<disk::DataDir> dir) : dir_(std::move(dir)) {}
  std::optional<Error> read(HostOptions& options);
  std::optional<Error> read_keys(HostOptions& options);
  std::optional<Error> read_kv();
  void set_timer();
  void await_write();
  void log_save(const Result<void>& result);

  std::shared_ptr<const disk::DataDir> dir_;
  std::unique_ptr<saving::Keeper> keeper_;
  std::vector<Bytes> configured_keys_;
  std::shared_ptr<disk::KvFile> kv_file_;
  disk::KvFile::Pieces kv_;
  std::optional<Bytes> identity_;
  std::string last_error_;
  LogSink log_;
  std::function<void()> on_release_;
  const Node* node_ = nullptr;  // null: before begin() and after end()
  std::optional<asio::steady_timer> timer_;
  Time timer_due_ = kNever;
  bool awaits_write_ = false;
  net::SystemClock clock_;
  std::unique_ptr<disk::StateWriter> writer_;
};

}  // namespace hearsay::host
