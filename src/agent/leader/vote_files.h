// Reads and writes an agent's files of votes beside the loop, because a sync may take seconds or hang.
//
// It does one thing after the other, in the order of the calls. So a read sees all writes that were asked before.
#pragma once

#include <boost/asio/io_context.hpp>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <variant>

#include "hearsay/voting.h"
#include "runtime/disk/vote_file.h"
#include "runtime/net/background_task.h"

namespace hearsay::agent {

// Belongs to the loop's thread. Calls back on it, and never after it was destroyed.
class VoteFiles {
 public:
  using Found = Result<disk::VoteFile::ForJoin>;

  VoteFiles(boost::asio::io_context& loop, std::string data_dir, std::string member);
  void load(const std::string& election, std::function<void(const Found&)> done);
  void save(const KeepVote& request, std::function<void(const VoteKept&)> done);

 private:
  using Outcome = std::variant<Found, VoteKept>;
  struct Job {
    net::BackgroundTask<Outcome>::Work work;
    net::BackgroundTask<Outcome>::Done done;
  };
  void push(Job job);
  void run_first();

  std::string data_dir_;
  std::string member_;
  std::deque<Job> jobs_;  // the first one runs
  net::BackgroundTask<Outcome> task_;
};

}  // namespace hearsay::agent
