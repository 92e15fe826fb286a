// The files of one member, beside its host: the thread that moves pieces, and the ways to and from the node.
//
//   the node's notices --> a new view is read on the host's thread --> Copies, on this thread
//   Copies --> what this member has and lacks is published as its state
//
// Neither thread ever waits for the other. Further threads hash and sync whole files, and end when they are done.
#pragma once

#include <atomic>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <set>
#include <thread>

#include "hearsay/files.h"
#include "runtime/host/on_loop.h"
#include "runtime/transfer/copies.h"
#include "runtime/transfer/workers.h"

namespace hearsay::transfer {

class Engine final : public host::Companion, public std::enable_shared_from_this<Engine> {
 public:
  // Errors: as Files::start.
  static Result<std::shared_ptr<Engine>> start(Host& host, FilesOptions options);
  Engine(Host& host, FilesOptions options, std::shared_ptr<Store> store);
  // Must be called once, before the host ends. Waits for the threads, and for calls.
  void stop();

  // Lives during a call of the application that may take long. That must end when stopping() becomes readable.
  class Call {
   public:
    explicit Call(Engine& engine);
    ~Call();
    Call(const Call&) = delete;
    Call& operator=(const Call&) = delete;

   private:
    Engine& engine_;
  };
  int stopping() const { return stopping_.get(); }

  // ---- on any thread ----

  const std::shared_ptr<Store>& store() const { return store_; }
  Workers& workers() { return workers_; }
  // REQUIRES: fault_of finds nothing.
  void set_limits(const FileLimits& limits);
  // These contents were put into the store. Readers see that at once.
  void on_put(const files::Contents& contents);
  // A reader has found a file damaged or gone.
  void look_at_store();
  files::OwnProgress progress() const;
  FileFigures figures() const;

 private:
  void on_notice(const Notice& notice) override;
  bool on_connection(int fd, ByteView first) override;
  OnlyHere find_only_here(const Node& node, Now now) const override;

  // ---- on the thread of the loop ----

  void reconcile_soon();
  void reconcile();
  void on_view(files::View view, engine::Secrets secrets);
  void tick_soon();
  void tick();
  void tell_arrivals(const files::OwnProgress& own);
  void publish(const files::OwnProgress& own);
  void keep_for_readers(files::OwnProgress own);

  Host& host_;
  const std::function<void(const FileArrived&)> arrived_;
  const std::shared_ptr<Store> store_;
  asio::io_context loop_{1};
  Context context_{loop_};
  std::optional<Copies> copies_;
  asio::steady_timer reconcile_timer_{loop_};
  asio::steady_timer tick_timer_{loop_};
  Workers workers_;
  std::thread thread_;
  net::Fd stopping_;
  std::atomic<bool> has_files_ = false;
  bool is_reconciling_ = false;
  bool is_stale_ = false;
  bool ticks_soon_ = false;
  Time next_view_{};
  std::set<std::pair<std::string, files::Contents>> told_;
  std::string held_;    // as published
  std::string coming_;  // likewise, without seconds
  Time published_at_{};
  Time next_coming_ = kNever;

  mutable std::mutex mutex_;  // guards the members below
  unsigned calls_ = 0;
  std::condition_variable call_ended_;
  files::OwnProgress progress_;
  std::map<files::Contents, std::chrono::steady_clock::time_point> just_put_;  // not yet in progress_
  FileFigures figures_;
};

}  // namespace hearsay::transfer
