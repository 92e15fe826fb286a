// The [[leader]] tables that have `voters`. The node holds these elections (hearsay/voting.h). This gives it the
// configuration, keeps its votes, tells it whether the local service listens, and logs its warnings.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/checks/listeners.h"
#include "agent/leader/election.h"
#include "agent/leader/vote_files.h"
#include "agent/log/log.h"
#include "agent/member/cluster.h"

namespace hearsay::agent {

// Belongs to the loop's thread.
class VotedElections : public std::enable_shared_from_this<VotedElections> {
 public:
  // `here` returns this node's address. Without a data directory it does not vote. All arguments passed by
  // reference must outlive this object. REQUIRES: a shared pointer owns it.
  VotedElections(boost::asio::io_context& loop, Cluster& cluster, Log& log, std::function<Address()> here,
                 const std::string& data_dir, const std::string& member);

  // Ignores elections in etcd. A leader goes on leading through a change.
  void configure(const std::vector<Election>& elections);
  void save_vote(const KeepVote& keep);
  // Resigns, so that the next leader need not wait until the lease ends. The agent goes on voting, because that
  // leader may need its vote. Then calls `done` on the loop.
  void stop(std::function<void()> done);

 private:
  struct Entry {
    Election election;
    enum class File : std::uint8_t { unread, reading, read } file = File::unread;
    std::uint64_t load = 0;  // the number of its read
    std::string address{};   // that the node was given
    unsigned looks = 0;
    std::vector<std::string> logged{};  // warnings
  };

  void load(Entry& entry);
  void on_loaded(const std::string& name, std::uint64_t number, const VoteFiles::Found& found);
  void join(Entry& entry, std::optional<KeptVote> kept = {});
  // Empty: it does not stand now.
  std::string address_now(const Election& election) const;
  void watch_listeners();
  void look_later();
  void check_elections();
  void log_warnings(Entry& entry, const std::vector<std::string>& warnings);

  Cluster& cluster_;
  Log& log_;
  std::function<Address()> here_;
  std::optional<VoteFiles> files_;
  Listeners listeners_;
  boost::asio::steady_timer look_timer_;
  boost::asio::steady_timer stop_timer_;
  std::map<std::string, Entry> entries_;
  std::uint64_t loads_ = 0;
  bool stopping_ = false;
};

}  // namespace hearsay::agent
