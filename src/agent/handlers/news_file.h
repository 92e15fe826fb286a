// Lets news that waits for the programs of [[on]] outlive a restart.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <functional>
#include <string>

#include "agent/handlers/handlers.h"
#include "agent/log/log.h"
#include "runtime/net/background_task.h"

namespace hearsay::agent {

class NewsFile {
 public:
  // Without a data directory it does nothing.
  NewsFile(boost::asio::io_context& loop, std::string data_dir, Log& log)
      : data_dir_(std::move(data_dir)), log_(log), writer_(loop) {}
  // Gives the handlers what the last run has saved. Removes the file first, so that nothing runs twice.
  void restore(Handlers& handlers);
  // Takes what waits from the handlers. Calls `done` after `patience` at the latest.
  void save(Handlers& handlers, std::chrono::milliseconds patience, std::function<void()> done);

 private:
  std::string path() const { return data_dir_ + "/news.json"; }
  const std::string data_dir_;
  Log& log_;
  net::BackgroundTask<Result<void>> writer_;
};

}  // namespace hearsay::agent
