// This member's copy of one file, from its announcement to its removal:
//
//   waiting -> opening -> fetching -> syncing -> whole
//
// It waits for its turn, or for room on the disk. Opening reserves the room, and checks what an earlier run has
// fetched. It also indexes another version of the file, if there is one. A copy that turns out to be damaged waits
// again, and only its bad pieces are fetched. A whole copy is opened only while peers fetch from it.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include "runtime/transfer/exchange.h"

namespace hearsay::transfer {

class Copy {
 public:
  Copy(Context& context, files::Announced file);
  ~Copy() { *cancelled_ = true; }
  Copy(const Copy&) = delete;
  Copy& operator=(const Copy&) = delete;

  // `file`: the latest announcement of these contents.
  void on_view(const files::Announced& file);
  // Finds out whether the whole file has appeared or vanished.
  void look_at_disk();
  void on_time();
  // Begins to fetch, unless it has failed a moment ago.
  void fetch();
  void pause();
  // False: there is nothing to give.
  bool accept(const std::shared_ptr<Connection>& connection, const std::string& peer);
  void close_connections();

  const files::Announced& file() const { return file_; }
  bool is_whole() const { return phase_ == Phase::whole; }
  bool is_active() const { return phase_ != Phase::waiting && (phase_ != Phase::whole || exchange_ != nullptr); }
  // It has got nothing for so long that others should not wait for it.
  bool is_stalled() const;
  bool lacks_room() const { return error_ && error_->code == Errc::too_large; }
  std::size_t connections() const { return exchange_ ? exchange_->connections() : 0; }
  files::Progress progress() const;

 private:
  enum class Phase : std::uint8_t { waiting, opening, fetching, syncing, whole };
  // Runs `work` aside, and passes its result to `then` unless the copy has been reset or destroyed meanwhile.
  template <class Work, class Then>
  void in_background(Work work, Then then);
  void reset(Phase phase);
  void exchange(std::shared_ptr<OpenFile> open);
  void serve();
  void sync(std::shared_ptr<OpenFile> open);
  void fail_for_now(const Error& error);
  void on_damaged();

  Context& context_;
  files::Announced file_;
  const files::Contents contents_;
  Phase phase_ = Phase::waiting;
  std::shared_ptr<std::atomic<bool>> cancelled_ = std::make_shared<std::atomic<bool>>(false);
  std::uint64_t bytes_sent_ = 0;
  std::uint32_t pieces_here_ = 0;  // while there is no exchange
  std::shared_ptr<Exchange> exchange_;
  std::optional<Error> error_;
  Time retry_at_{};
};

}  // namespace hearsay::transfer
