// A host on a given Boost.Asio loop. For the agent, whose HTTP server runs there too. Embedders use
// HostOptions::deliver instead, because their version of Boost may differ.
#pragma once

#include <boost/asio/io_context.hpp>
#include <memory>

#include "hearsay/host.h"

namespace hearsay::host {

class Persistence;

// Works beside a host, with a thread of its own. Called on the host's thread, wherever callbacks run; must not
// block.
class Companion {
 public:
  virtual ~Companion() = default;
  virtual void on_notice(const Notice& notice) = 0;
  // See net::Divert.
  virtual bool on_connection(int fd, ByteView first) = 0;
  // What would be lost if the node ended now.
  struct OnlyHere {
    std::optional<Error> loss;
    bool is_wanted_now = false;  // a member that is up will fetch some of it
  };
  virtual OnlyHere find_only_here(const Node& node, Now now) const = 0;
};

struct OnLoop {
  // One thread at a time runs the loop, which outlives the host. Callbacks run on it, and calls that wait need it
  // to be running. After the host's end, callbacks may still run, unless the host ended on the loop's thread.
  // `persistence`: already opened with these options, by a caller that saves tags there.
  static Result<std::unique_ptr<Host>> start(boost::asio::io_context& loop, HostOptions options,
                                             std::shared_ptr<Persistence> persistence = nullptr);
  // Takes effect soon, and does not wait. False: the host has one that was not detached.
  static bool attach(Host& host, std::weak_ptr<Companion> companion);
  static void detach(Host& host);
  // See Core::hand_over. `done` is called on the loop.
  static void hand_over(Host& host, Host::Done done);
  // The same for files alone; waits for the end. Does nothing unless the host runs on a thread of its own.
  static void hand_over_files(Host& host);
  // Saves for the last time, and unlocks the data directory at once, whereas the host's destructor leaves that to
  // the loop. REQUIRES: the host is destroyed next, on the loop's thread.
  static void finish_saving(Host& host);
  // Writes to the host's log, from any thread.
  static void log(Host& host, LogLevel level, std::string line);
};

}  // namespace hearsay::host
