#include "cli/sync/supervisor.h"

#include <sys/un.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/local/datagram_protocol.hpp>
#include <boost/asio/thread_pool.hpp>

#include "agent/handlers/program.h"

namespace hearsay::cli {

bool SyncSupervisor::tell_ready() {
  if (socket_.empty() || std::exchange(has_told_ready_, true)) return true;
  std::string path = socket_;
  if (path.front() == '@') path.front() = '\0';
  if (path.size() >= sizeof(sockaddr_un::sun_path)) return false;
  boost::asio::io_context loop;
  boost::asio::local::datagram_protocol::socket socket(loop);
  boost::system::error_code error;
  socket.open({}, error);
  if (!error) socket.send_to(boost::asio::buffer(std::string_view("READY=1")), path, 0, error);
  return !error;
}

bool SyncSupervisor::is_shutdown_to_blame(const std::string& unhealthy) {
  const bool is_news = std::exchange(unhealthy_, unhealthy) != unhealthy && !unhealthy.empty();
  if (socket_.empty() || !is_news) return is_shutting_down_ && !unhealthy.empty();
  boost::asio::io_context loop;
  boost::asio::thread_pool starter(1);
  agent::Job job{{"/bin/sh", "-c", "systemctl is-system-running"}, {}, "", std::chrono::seconds(2)};
  const auto program = agent::Program::start(loop, starter, std::move(job), [&](const agent::Ended& ended) {
    is_shutting_down_ = ended.output.starts_with("stopping");
    loop.stop();
  });
  const auto work = boost::asio::make_work_guard(loop);
  loop.run();
  starter.join();
  return is_shutting_down_;
}

}  // namespace hearsay::cli
