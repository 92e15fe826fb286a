// The fixture of the server's tests.
#pragma once

#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <sys/socket.h>
#include <unistd.h>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <future>
#include <thread>

#include "http/client.h"
#include "http/server.h"

namespace hearsay::http {

// More than the system takes for a client that does not read.
inline constexpr std::size_t kLargeBytes = 16u << 20;

// A server on a thread of its own, and blocking clients.
class ServerTest : public testing::Test {
 protected:
  void start(ServerOptions options = {}) {
    server_ = std::make_unique<Server>(loop_, std::move(options), [this](const Request& request, auto exchange) {
      if (request.path == "/stream") {
        streams_.push_back(exchange->stream());
        opened_.set_value();
      } else if (request.path == "/long") {
        std::this_thread::sleep_for(std::chrono::milliseconds(5));
        order_ += 'r';
        exchange->respond({200, "text/plain", "", {}});
      } else if (request.path == "/forget") {
      } else if (request.path == "/hold" || request.path == "/late") {
        held_ = exchange;
        if (request.path == "/late") {
          exchange->on_late(std::chrono::hours(1),
                            [exchange] { exchange->respond({200, "text/plain", "nothing new", {}}); });
        }
        opened_.set_value();
      } else if (request.path == "/large") {
        exchange->respond({200, "text/plain", std::string(kLargeBytes, 'x'), {}});
      } else if (request.path == "/shared") {
        exchange->respond({200, "text/plain", "<", {}, parts_});
      } else if (request.path == "/slices") {
        exchange->respond_in_slices(std::string(request.parameter("key").value_or("")), [this] {
          ++builds_;
          return [left = kLargeBytes >> 10](std::string& body) mutable {
            body.append(1024, 'x');
            return --left > 0;
          };
        });
      } else {
        exchange->respond({200, "text/plain", request.method + " " + request.path + " " + request.body, {}});
      }
    });
    port_ = server_->listen(parse_address("127.0.0.1:0", 0).value()).value().port;
    thread_ = std::thread([this] { loop_.run(); });
  }

  void TearDown() override {
    loop_.stop();
    if (thread_.joinable()) thread_.join();
    streams_.clear();
    held_.reset();
    server_.reset();
  }

  template <class Work>
  auto on_loop(Work work) {
    std::promise<decltype(work())> result;
    boost::asio::post(loop_, [&] { result.set_value(work()); });
    return result.get_future().get();
  }

  int connect() { return connect(::socket(AF_INET, SOCK_STREAM, 0)); }

  int connect(int fd) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port_);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    EXPECT_EQ(::connect(fd, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
    return fd;
  }

  static void say(int fd, std::string_view bytes) {
    EXPECT_EQ(::send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL), static_cast<ssize_t>(bytes.size()));
  }

  // Everything until the server closes.
  static std::string rest(int fd) {
    std::string all;
    char chunk[4096];
    for (ssize_t got = ::recv(fd, chunk, sizeof chunk, 0); got > 0; got = ::recv(fd, chunk, sizeof chunk, 0)) {
      all.append(chunk, static_cast<std::size_t>(got));
    }
    ::close(fd);
    return all;
  }

  std::string exchange(std::string_view bytes) {
    const int fd = connect();
    say(fd, bytes);
    return rest(fd);
  }

  // Returns when the answer has begun, and has read none of it.
  int begin_reading(const std::string& target) {
    const int fd = connect();
    say(fd, "GET " + target + " HTTP/1.0\r\n\r\n");
    char first = 0;
    EXPECT_EQ(::recv(fd, &first, 1, MSG_PEEK), 1);
    return fd;
  }

  Client client() const { return Client({"127.0.0.1", port_, {}}); }

  boost::asio::io_context loop_;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_ =
      boost::asio::make_work_guard(loop_);
  std::unique_ptr<Server> server_;
  std::vector<std::shared_ptr<EventStream>> streams_;
  std::shared_ptr<Exchange> held_;
  std::promise<void> opened_;
  std::string order_;  // of long requests and other work
  std::vector<std::shared_ptr<const std::string>> parts_;
  int builds_ = 0;
  std::uint16_t port_ = 0;
  std::thread thread_;
};

}  // namespace hearsay::http
