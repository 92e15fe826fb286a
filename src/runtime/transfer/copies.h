// All copies of a member: which are made, which are fetched now, and which are removed.
//
// Three files are fetched at a time, the newest first. One that is stalled does not count. A file is removed when
// neither an announcement nor a rollout names it, but the version before the present one stays as a spare until
// its room is needed. Files that are found at the start without an announcement stay for a while, because the
// configuration may still be coming.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "runtime/transfer/copy.h"

namespace hearsay::transfer {

class Copies {
 public:
  explicit Copies(Context& context) : context_(context) {}

  // After Context::view has changed.
  void on_view();
  // Returns when it wants to be called again; none: nothing waits.
  std::optional<Duration> on_time();
  // Takes a connection that was made to the gossip port.
  void accept(net::Fd fd, ByteView first);
  void close_connections();
  // Finds files that have appeared or vanished. on_time does that every few seconds.
  void look_at_disk();

  files::OwnProgress progress() const;
  std::size_t connections() const;

 private:
  struct Greeting {
    std::shared_ptr<Connection> connection;
    Time since{};
  };
  void on_hello(std::uint64_t number, const wire::FileMessage& message);
  void refuse(std::uint64_t number, bool broken);
  using Wanted = std::map<files::Contents, const files::Announced*>;
  void add_kept(Wanted& wanted) const;
  void choose_spares();
  void take_turns();
  void remove_unused();

  Context& context_;
  std::map<files::Contents, std::unique_ptr<Copy>> copies_;
  std::map<wire::FileHash, Time> unused_;  // on the disk, and when they are removed
  std::map<std::uint64_t, Greeting> greetings_;
  std::uint64_t greeted_ = 0;
  Time next_look_{};
};

}  // namespace hearsay::transfer
