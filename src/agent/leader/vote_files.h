// Reads and writes an agent's files of votes beside the loop, because a sync may take seconds or hang.
//
// It does one thing after the other, in the order of the calls. So a read sees all writes that were asked before.
#pragma once

#include <boost/asio/io_context.hpp>
#include <deque>
#include <functional>
#include <optional>
#include <string>

#include "hearsay/voting.h"
#include "runtime/net/background_task.h"

namespace hearsay::agent {

// Belongs to the loop's thread. Calls back on it, and never after it was destroyed.
class VoteFiles {
 public:
  // As disk::VoteFile::load. After a write it has no vote, only the error.
  using Found = Result<std::optional<KeptVote>>;
  using Done = std::function<void(const Found&)>;

  VoteFiles(boost::asio::io_context& loop, std::string data_dir, std::string member);
  void load(const std::string& election, Done done);
  void save(const std::string& election, const KeptVote& vote, Done done);

 private:
  struct Job {
    std::function<Found()> work;
    Done done;
  };
  void push(Job job);
  void run_first();

  std::string data_dir_;
  std::string member_;
  std::deque<Job> jobs_;  // the first one runs
  net::BackgroundTask<Found> task_;
};

}  // namespace hearsay::agent
