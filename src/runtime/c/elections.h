// Takes part in elections for a C program. Votes go to the same files as an agent's. A thread of its own reads and
// writes them in order, so that a slow disk does not hold up the gossip.
#pragma once

#include <boost/asio/io_context.hpp>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "hearsay/host.h"
#include "hearsay/voting.h"

namespace hearsay::c {

// Its functions throw NoValue. The host must outlive it.
class Elections {
 public:
  Elections(Host& host, const HostOptions& options);
  ~Elections();

  void join(JoinElection election);
  void leave(const std::string& name);

 private:
  void start_thread();
  void run();
  void save(const KeepVote& keep);
  std::optional<KeptVote> load(const std::string& name);

  Host& host_;
  const std::string data_dir_;
  const std::string member_;
  const LogSink log_;
  std::mutex mutex_;  // held from reading a vote until the node has it, so that it cannot become outdated
  std::shared_ptr<boost::asio::io_context> jobs_;  // shared with the listener, which the host drops later
  std::thread thread_;
};

}  // namespace hearsay::c
