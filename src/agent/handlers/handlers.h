// Runs the programs of `[[on]]` when this agent gets news that they are for.
//
// Each handler has its own lane, so that a program that hangs delays only its own news. News of events and members
// is handled in order, one program at a time. Changes of members are collected during a run, and only the last
// change of each member counts, so none is ever lost. Queries are answered in parallel. At most limits.handlers_max
// programs run at a time, and each handler has at most a quarter of them.
//
// Lanes wait for each other if their handlers have the same `queue`, or have none and name the same event. Then
// earlier news goes first, and for the same news the earlier handler.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/thread_pool.hpp>
#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "agent/config/config.h"
#include "agent/handlers/notices.h"
#include "agent/handlers/orphans.h"
#include "agent/handlers/program.h"
#include "agent/handlers/saved_news.h"
#include "agent/member/cluster.h"
#include "agent/member/query_desk.h"
#include "hearsay/kv.h"

namespace hearsay::agent {

// Belongs to the loop's thread.
class Handlers : public std::enable_shared_from_this<Handlers> {
 public:
  using Tell = std::function<void(ServiceReport)>;
  // All programs also get this environment. The cluster must outlive this object.
  Handlers(boost::asio::io_context& loop, Cluster& cluster, Environment environment, Tell tell)
      : loop_(loop), cluster_(cluster), environment_(std::move(environment)), tell_(std::move(tell)) {}

  // Applies new handlers, limits and own tags. Unchanged handlers keep their news, and running programs continue.
  // New handlers are told the present leaders.
  void configure(const AgentConfig& config, const std::vector<Leader>& leaders = {});
  void on_notice(const Notice& notice);
  // Starts no more programs. Running ones get SIGTERM after `patience`, and SIGKILL a second later. `done` is
  // called after the last has ended.
  void stop(Duration patience, std::function<void()> done);

  // Takes out the events and the changes of members and keys that wait for their programs, for another run of this
  // agent. Nobody waits any more for an answer to a query, and leaders are told anew.
  std::vector<SavedNews> take_waiting();
  // Hands them to the handlers that are the same now. Drops those for others.
  void restore(std::vector<SavedNews> saved);

  HandlerFigures figures() const;
  QueryDesk& desk() { return desk_; }

 private:
  // The news for one run of a program.
  struct News {
    std::string about;  // "event deploy", "member failed"
    Environment environment;
    std::string input;
    std::map<std::string, std::string> members;  // a line for each member, by name; or keys
    bool coalesce = false;
    std::shared_ptr<QueryTicket> ticket;
    std::chrono::steady_clock::time_point until = std::chrono::steady_clock::time_point::max();
    std::string queue{};       // of all news with the same one, only one runs; empty: none
    std::uint64_t number = 0;  // of the notice; grows along a lane
  };
  struct Lane {
    Handler handler;
    std::deque<News> waiting;
    std::size_t running = 0;
    std::uint64_t dropped = 0;
    std::chrono::steady_clock::time_point warned{};
  };

  void take_queries();
  void push(Lane& lane, News news) const;
  void push(Lane& lane, const Leader& leader) const;
  void push(Lane& lane, const KvChanged& changed) const;
  void push(Lane& lane, std::string_view word, const Member& member) const;
  // Where a change of a member can be added without overtaking other news of the queue; null: nowhere.
  News* news_to_join(Lane& lane, const std::string& about) const;
  void run_what_can();
  bool is_first_in_queue(const Lane& lane) const;
  bool can_run(const Lane& lane) const;
  void run_next(const std::shared_ptr<Lane>& lane);
  void on_end(const Handler& handler, const News& news, Ended ended);
  void answer(const std::string& program, const std::shared_ptr<QueryTicket>& ticket, std::string output,
              bool has_more);
  void drop_over_bound(Lane& lane);
  void count_dropped(Lane& lane, std::size_t count);

  boost::asio::io_context& loop_;
  Cluster& cluster_;
  Environment environment_;
  Tell tell_;
  Environment self_;
  std::size_t running_max_ = 0;
  std::size_t waiting_max_ = 0;
  QueryDesk desk_{cluster_};
  std::vector<std::shared_ptr<Lane>> lanes_;
  std::size_t turn_ = 0;  // the lane that is next
  std::map<std::uint64_t, std::shared_ptr<Program>> running_;
  std::uint64_t started_ = 0;
  std::uint64_t heard_ = 0;            // the number of the latest notice
  std::set<std::string> busy_queues_;  // also of programs whose handlers were removed
  HandlerFigures figures_;             // only the counters
  std::function<void()> stopped_;
  bool stopping_ = false;
  OrphanReaper reaper_{loop_};  // for orphans of the programs
  boost::asio::thread_pool starter_{1};
};

}  // namespace hearsay::agent
