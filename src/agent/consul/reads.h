// Runs all reads, and holds those that wait for a change (Consul calls them blocking queries).
//
// Equal requests share one answer. Answers are written and sent in slices of a few milliseconds, in turns, so that
// no reader can hold up the loop or other readers. A change wakes its readers at once. Further changes of the
// catalogue are collected for 50 ms, so that a storm costs each reader few answers.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "agent/consul/indexes.h"
#include "agent/consul/objects.h"
#include "agent/consul/request.h"
#include "http/server.h"

namespace hearsay::agent::consul {

using Reply = std::shared_ptr<http::Exchange>;

// What a read can wait for, together with a name: of a service, a node, or a key.
enum class Topic : std::uint8_t { none, service, catalogue, kv, events };

// Keeps the answer to one request up to date.
class Reading {
 public:
  struct Answer {
    http::Response response;
    std::optional<std::uint64_t> index{};  // none: nobody can wait for it
    bool is_of_catalogue = false;          // its index can be compared with others (Indexes::covers)
  };
  virtual ~Reading() = default;
  // Does a little work. Null: there is more to do. The answer is no older than the first call since the last one.
  virtual std::shared_ptr<const Answer> advance(const std::shared_ptr<const Nodes>& nodes) = 0;
  // Something with this name has changed, in its topic.
  virtual void on_change(std::string_view /*name*/) {}
  virtual std::size_t bytes() const = 0;
};

class Reads : public std::enable_shared_from_this<Reads> {
 public:
  static constexpr std::chrono::milliseconds kCollected{50};

  struct Limits {
    std::size_t waiting_max = 0;
    std::size_t bytes_max = 0;  // of all answers together
  };
  // Calls its argument later, with all members as they are then.
  using Prepare = std::function<void(std::function<void(const std::shared_ptr<const Nodes>&)>)>;
  Reads(boost::asio::io_context& loop, Indexes& indexes, Limits limits, Prepare prepare)
      : indexes_(indexes), limits_(limits), prepare_(std::move(prepare)), collecting_(loop), sweeping_(loop) {}

  struct Subject {
    Topic topic = Topic::none;
    std::string name;
    std::function<std::unique_ptr<Reading>()> open;
  };
  // `request` is equal for requests that get the same answer. `subject` is called for the first of them.
  void add(const std::string& request, const std::function<Subject()>& subject, const Patience& patience,
           const Reply& reply);
  // Concerns the reads whose name is a beginning of this one.
  void on_change(Topic topic, std::string_view name);
  void on_change(Topic topic);
  // Answers all with what there is.
  void end_all();

  std::size_t waiting() const { return waiting_; }
  std::uint64_t woken() const { return woken_; }

 private:
  using Clock = std::chrono::steady_clock;
  // All requests that are equal.
  struct Group {
    std::string request;
    Subject subject;
    std::unique_ptr<Reading> reading{};  // null: not opened yet, or given up for lack of memory
    std::size_t bytes = 0;
    std::set<std::uint64_t> waiting{};     // readers that have the present answer
    std::vector<std::uint64_t> arrived{};  // readers that need one that is begun after now
    std::vector<std::uint64_t> served{};   // readers that get the one that is being written
    std::optional<std::uint64_t> index{};  // of the present answer
    bool is_queued = false;
    bool is_writing = false;
    bool has_changed = false;  // since its last answer was begun
    Clock::time_point woken{};
    Clock::time_point used{};
  };
  using GroupPointer = std::shared_ptr<Group>;
  struct Reader {
    GroupPointer group;
    Reply reply;
    Patience patience;
  };
  using AnswerPointer = std::shared_ptr<const Reading::Answer>;

  void note_change(const GroupPointer& group, std::string_view name);
  void wake(const GroupPointer& group);
  void queue(const GroupPointer& group);
  void run_soon();
  void run(const std::shared_ptr<const Nodes>& nodes);
  void work_on(const GroupPointer& group, const std::shared_ptr<const Nodes>& nodes);
  // Null: there is room for the answer that this group is writing.
  AnswerPointer refuse_for_memory(Group& group);
  void release(Group& group);
  void distribute(const GroupPointer& group, const AnswerPointer& answer);
  bool has_seen(const Reader& reader, const Reading::Answer& answer) const;
  void begin_to_wait(std::uint64_t number, Reader& reader);
  void end_wait(std::uint64_t number);
  void remove(std::uint64_t number);
  void forget(const GroupPointer& group);
  void sweep_later();

  Indexes& indexes_;
  const Limits limits_;
  const Prepare prepare_;
  std::map<std::string, GroupPointer> groups_;  // by request
  std::map<Topic, std::map<std::string, std::set<GroupPointer>, std::less<>>> by_topic_;
  std::map<std::uint64_t, Reader> readers_;
  std::deque<GroupPointer> queue_;
  std::deque<std::pair<Reply, AnswerPointer>> to_send_;
  std::set<GroupPointer> collected_;
  boost::asio::steady_timer collecting_;
  boost::asio::steady_timer sweeping_;
  std::minstd_rand random_{std::random_device{}()};
  std::uint64_t last_ = 0;
  std::size_t bytes_ = 0;
  std::size_t waiting_ = 0;
  std::uint64_t woken_ = 0;
  bool runs_ = false;  // run() will be called
  bool sweeps_ = false;
  bool ends_ = false;
};

}  // namespace hearsay::agent::consul
