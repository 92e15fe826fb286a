// The files of this agent: starts their engine, and runs work on them that waits for the disk.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/config/config.h"
#include "agent/log/log.h"
#include "runtime/transfer/engine.h"

namespace hearsay::agent {

// Belongs to the loop's thread. Must end before the host.
class LocalFiles {
 public:
  // If the directory cannot be used, that is logged, and the agent runs without files. `tell` gets notices.
  LocalFiles(boost::asio::io_context& loop, Host& host, const AgentConfig& config, Log& log,
             std::function<void(ServiceReport)> tell);
  ~LocalFiles();
  LocalFiles(const LocalFiles&) = delete;
  LocalFiles& operator=(const LocalFiles&) = delete;

  void configure(const AgentConfig& config);
  // Null: this agent holds no files, and why_not() says why.
  transfer::Engine* engine() const { return engine_.get(); }
  const Error& why_not() const { return why_not_; }
  bool needs_signature(const std::string& key) const;
  boost::asio::io_context& loop() const { return loop_; }

  // Runs `work` on another thread, then `then` with its result on the loop. `then` never leaves the loop's thread.
  // REQUIRES: engine()
  template <class Work, class Then>
  void in_background(Work work, Then then) {
    const auto result = std::make_shared<std::optional<decltype(work())>>();
    const std::uint64_t number = ++numbers_;
    waiting_->emplace(number, [result, then = std::move(then)] { then(**result); });
    engine_->workers().run([&loop = loop_, weak = std::weak_ptr(waiting_), number, result, work = std::move(work)] {
      result->emplace(work());
      boost::asio::post(loop, [weak, number] {
        if (const auto waiting = weak.lock()) waiting->extract(number).mapped()();
      });
    });
  }

 private:
  using Waiting = std::map<std::uint64_t, std::function<void()>>;
  boost::asio::io_context& loop_;
  std::shared_ptr<transfer::Engine> engine_;
  Error why_not_;
  std::vector<KvSigners> signers_;
  const std::shared_ptr<Waiting> waiting_ = std::make_shared<Waiting>();
  std::uint64_t numbers_ = 0;
};

}  // namespace hearsay::agent
