// Reads that wait for a change (Consul calls them blocking queries).
//
// Changes are collected for 50 ms, so that a storm costs each reader one answer. Then the waiting reads that they
// concern look again, a few at a time, so that a thousand of them do not hold up the loop.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

namespace hearsay::agent::consul {

// What a read can wait for, together with a name: of a service, a node, or a key.
enum class Topic : std::uint8_t { none, services, service, nodes, node, checks, kv, events };

class Waiting : public std::enable_shared_from_this<Waiting> {
 public:
  static constexpr std::chrono::milliseconds kCollected{50};
  static constexpr std::size_t kAtOnce = 32;

  // Looks whether there is something new, and then answers. `last`: answers in any case. Returns whether it did.
  using Look = std::function<bool(bool last)>;
  // Calls its argument, at once or later, when everything is there that a Look needs.
  using Prepare = std::function<void(std::function<void()>)>;
  Waiting(boost::asio::io_context& loop, Prepare prepare)
      : loop_(loop), timer_(loop), prepare_(std::move(prepare)) {}

  std::uint64_t add(Topic topic, std::string name, Look look);
  void remove(std::uint64_t read) { reads_.erase(read); }
  // Its time is up: it is answered as things are.
  void end(std::uint64_t read);
  void end_all();
  std::size_t size() const { return reads_.size(); }
  std::uint64_t woken() const { return woken_; }

  // Concerns all reads whose name is a beginning of this one; an empty name: all of the topic.
  void on_change(Topic topic, const std::string& name = {});

 private:
  struct Read {
    Topic topic = Topic::none;
    std::string name;
    Look look;
  };
  void wake();
  void look_again();
  bool concerns(const Read& read) const;

  boost::asio::io_context& loop_;
  boost::asio::steady_timer timer_;
  const Prepare prepare_;
  std::map<std::uint64_t, Read> reads_;
  std::uint64_t last_ = 0;
  std::set<std::pair<Topic, std::string>> changed_;
  std::deque<std::uint64_t> due_;
  bool looks_ = false;  // look_again() will run
  std::uint64_t woken_ = 0;
};

}  // namespace hearsay::agent::consul
