#include "http/server.h"

#include <gmock/gmock.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <filesystem>
#include <fstream>
#include <future>
#include <thread>

#include "http/client.h"
#include "http/server_test.h"
#include "runtime/net/socket.h"

namespace hearsay::http {
namespace {

namespace asio = boost::asio;
using testing::HasSubstr;
using testing::StartsWith;

TEST_F(ServerTest, a_request_is_answered) {
  start();
  const auto answer = client().call({"POST", "/x?y=1", "body", std::chrono::seconds(10)});
  ASSERT_TRUE(answer) << answer.error().cause;
  EXPECT_EQ(answer->status, 200u);
  EXPECT_EQ(answer->body, "POST /x body");
}

TEST_F(ServerTest, pipelined_requests_are_answered_in_order_on_one_connection) {
  start();
  const std::string all = exchange(
      "GET /a HTTP/1.1\r\nHost: localhost\r\n\r\nGET /b HTTP/1.1\r\nHost: localhost\r\n\r\n"
      "GET /c HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
  EXPECT_LT(all.find("GET /a"), all.find("GET /b"));
  EXPECT_LT(all.find("GET /b"), all.find("GET /c"));
  EXPECT_NE(all.find("GET /c"), std::string::npos);
  EXPECT_EQ(on_loop([&] { return server_->counters().connections; }), 1u);
}

TEST_F(ServerTest, head_gives_the_head_of_get) {
  start();
  const std::string all = exchange("HEAD /a HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
  EXPECT_THAT(all, StartsWith("HTTP/1.1 200 OK"));
  EXPECT_THAT(all, testing::EndsWith("\r\n\r\n"));
}

TEST_F(ServerTest, head_of_a_stream_gives_its_head_and_ends) {
  start();
  const std::string all = exchange("HEAD /stream HTTP/1.1\r\nHost: localhost\r\n\r\n");
  EXPECT_THAT(all, HasSubstr("text/event-stream"));
  EXPECT_THAT(all, testing::EndsWith("\r\n\r\n"));
  EXPECT_EQ(all.find("\r\n\r\n"), all.size() - 4);
  EXPECT_EQ(on_loop([&] { return server_->counters().streams_open; }), 0u);
}

TEST_F(ServerTest, http_1_0_closes_after_the_answer) {
  start();
  EXPECT_THAT(exchange("GET /a HTTP/1.0\r\n\r\n"), HasSubstr("Connection: close"));
}

TEST_F(ServerTest, a_malformed_request_gets_a_json_error_and_the_connection_ends) {
  start();
  const std::string all = exchange("nonsense\r\n\r\nGET /a HTTP/1.1\r\nHost: localhost\r\n\r\n");
  EXPECT_THAT(all, StartsWith("HTTP/1.1 400"));
  EXPECT_THAT(all, HasSubstr("\"error\""));
  EXPECT_THAT(all, testing::Not(HasSubstr("GET /a")));
}

TEST_F(ServerTest, a_request_that_is_too_large_gets_its_status) {
  start();
  EXPECT_THAT(exchange("POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100000\r\n\r\n"),
              StartsWith("HTTP/1.1 413"));
  EXPECT_THAT(exchange("GET / HTTP/1.1\r\nA: " + std::string(30'000, 'x')), StartsWith("HTTP/1.1 431"));
}

TEST_F(ServerTest, a_client_that_asks_first_is_told_to_go_on_unless_it_is_too_much) {
  start();
  const auto asked = [&](const char* fields) {
    const int fd = connect();
    say(fd, std::string("POST /a HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n") + fields + "\r\n");
    std::string told(std::string_view("HTTP/1.1 100 Continue\r\n\r\n").size(), ' ');
    EXPECT_EQ(::recv(fd, told.data(), told.size(), MSG_WAITALL), static_cast<ssize_t>(told.size()));
    if (told == "HTTP/1.1 100 Continue\r\n\r\n") say(fd, "body");
    return told.substr(9, 3) + " " + rest(fd);
  };
  EXPECT_THAT(asked("Expect: 100-continue\r\nContent-Length: 4\r\n"),
              testing::AllOf(StartsWith("100 HTTP/1.1 200"), testing::EndsWith("POST /a body")));
  EXPECT_THAT(asked("Expect: 100-continue\r\nContent-Length: 100000\r\n"), StartsWith("413"));
  EXPECT_THAT(asked("Expect: miracles\r\nContent-Length: 4\r\n"), StartsWith("417"));
}

TEST_F(ServerTest, long_requests_leave_the_loop_to_others_in_between) {
  start();
  asio::steady_timer other(loop_);
  std::function<void()> work = [&] {
    if (order_.empty() || order_.back() == 'r') order_ += '.';
    other.expires_after(std::chrono::milliseconds(1));
    other.async_wait([&](const boost::system::error_code& cancelled) {
      if (!cancelled) work();
    });
  };
  std::vector<int> clients;
  on_loop([&] {  // all of them wait when it goes on
    for (int i = 0; i < 8; ++i) say(clients.emplace_back(connect()), "GET /long HTTP/1.0\r\n\r\n");
    work();
    return true;
  });
  for (const int client : clients) EXPECT_THAT(rest(client), StartsWith("HTTP/1.1 200"));
  loop_.stop();  // its thread has the timer
  thread_.join();
  EXPECT_EQ(order_.substr(0, 16), ".r.r.r.r.r.r.r.r");
}

TEST_F(ServerTest, foreign_pages_are_refused_before_the_handler) {
  start();
  EXPECT_THAT(exchange("GET /a HTTP/1.1\r\nHost: evil.example\r\n\r\n"), StartsWith("HTTP/1.1 403"));
  EXPECT_THAT(exchange("GET /a HTTP/1.1\r\nHost: localhost\r\nOrigin: http://evil.example\r\n\r\n"),
              StartsWith("HTTP/1.1 403"));
}

TEST_F(ServerTest, a_host_in_the_target_counts_in_place_of_the_field) {
  start();
  const auto ask = [&](const std::string& target, const std::string& fields) {
    return exchange("GET " + target + " HTTP/1.1\r\n" + fields + "Connection: close\r\n\r\n");
  };
  const std::string own = "Host: localhost\r\n";
  EXPECT_THAT(ask("http://localhost/a?x=1", own), testing::AllOf(StartsWith("HTTP/1.1 200"), HasSubstr("GET /a")));
  EXPECT_THAT(ask("http://localhost/a", "Host: evil.example\r\n"), StartsWith("HTTP/1.1 200"));
  EXPECT_THAT(ask("http://evil.example/a", own), StartsWith("HTTP/1.1 403"));
  EXPECT_THAT(ask("http://localhost@evil.example/a", own), StartsWith("HTTP/1.1 403"));
  EXPECT_THAT(ask("http:///a", own), StartsWith("HTTP/1.1 403"));
  EXPECT_THAT(ask("http://localhost/a", own + "Origin: http://evil.example\r\n"), StartsWith("HTTP/1.1 403"));
  EXPECT_THAT(ask("http://localhost/a", ""), StartsWith("HTTP/1.1 400"));
  EXPECT_THAT(ask("http://localhost/a", own + own), StartsWith("HTTP/1.1 400"));
  EXPECT_THAT(exchange("GET http://evil.example/a HTTP/1.0\r\n\r\n"), StartsWith("HTTP/1.1 403"));
}

TEST_F(ServerTest, a_slow_request_is_told_and_cut_off) {
  ServerOptions options;
  options.request_timeout = std::chrono::milliseconds(20);
  start(options);
  EXPECT_THAT(exchange("GET /a HTTP/1.1\r\nHos"), StartsWith("HTTP/1.1 408"));
  EXPECT_EQ(on_loop([&] { return server_->counters().timeouts; }), 1u);
}

TEST_F(ServerTest, a_silent_connection_is_closed_without_a_word) {
  ServerOptions options;
  options.idle_timeout = std::chrono::milliseconds(20);
  start(options);
  EXPECT_EQ(exchange(""), "");
}

TEST_F(ServerTest, a_connection_over_the_cap_is_told_so) {
  ServerOptions options;
  options.connections_max = 1;
  start(options);
  const int first = connect();
  say(first, "GET /hold HTTP/1.1\r\nHost: localhost\r\n\r\n");
  opened_.get_future().get();
  EXPECT_THAT(rest(connect()), StartsWith("HTTP/1.1 503"));
  EXPECT_EQ(on_loop([&] { return server_->counters().connections_refused; }), 1u);
  ::close(first);
}

TEST_F(ServerTest, waiting_reads_are_limited_by_name_and_leave_room_for_other_requests) {
  ServerOptions options;
  options.connections_max = 4;
  start(options);
  const auto wait = [&] {
    const int fd = connect();
    say(fd, "GET /late HTTP/1.1\r\nHost: localhost\r\n\r\n");
    opened_.get_future().get();
    on_loop([&] { return opened_ = {}, true; });
    return fd;
  };
  const int watchers[] = {wait(), wait(), wait()};
  const auto third = on_loop([&] { return held_; });
  EXPECT_THAT(rest(wait()), testing::AllOf(StartsWith("HTTP/1.1 503"), HasSubstr("Retry-After: 1"),
                                           HasSubstr("3 reads already")));

  on_loop([&] { return third->respond({200, "text/plain", "changed", {}}), true; });
  char chunk[4096];
  EXPECT_GT(::recv(watchers[2], chunk, sizeof chunk, 0), 0);
  const int silent = connect();
  EXPECT_THAT(exchange("GET /b HTTP/1.0\r\n\r\n"), HasSubstr("GET /b"));
  EXPECT_THAT(rest(silent), HasSubstr("4 connections are open"));
  say(watchers[2], "GET /c HTTP/1.0\r\n\r\n");
  EXPECT_THAT(rest(watchers[2]), HasSubstr("GET /c")) << "a watcher between two reads keeps its connection";
  ::close(watchers[0]);
  ::close(watchers[1]);
}

TEST_F(ServerTest, a_client_that_asks_nothing_for_longest_gives_way) {
  ServerOptions options;
  options.connections_max = 2;
  start(options);
  const int first = connect();
  const int second = connect();
  while (on_loop([&] { return server_->counters().connections; }) < 2) std::this_thread::yield();
  say(first, "GET /a HTTP/1.1\r\nHost: localhost\r\n\r\n");
  char chunk[4096];
  EXPECT_GT(::recv(first, chunk, sizeof chunk, 0), 0);
  EXPECT_THAT(exchange("GET /b HTTP/1.0\r\n\r\n"), HasSubstr("GET /b"));
  EXPECT_THAT(rest(second), StartsWith("HTTP/1.1 503"));
  say(first, "GET /c HTTP/1.0\r\n\r\n");
  EXPECT_THAT(rest(first), HasSubstr("GET /c"));
  EXPECT_EQ(on_loop([&] { return server_->counters().connections_refused; }), 0u);
}

TEST_F(ServerTest, a_full_tcp_port_leaves_the_unix_socket_alone) {
  ServerOptions options;
  options.connections_max = 1;
  options.streams_max = 1;
  start(options);
  const std::string path = testing::TempDir() + "hearsay-own-door-" + std::to_string(::getpid());
  on_loop([&] { return server_->listen_unix(path).has_value(); });
  const int first = connect();
  say(first, "GET /stream HTTP/1.1\r\nHost: localhost\r\n\r\n");
  opened_.get_future().get();
  EXPECT_THAT(rest(connect()), StartsWith("HTTP/1.1 503"));
  const auto answer = Client({{}, 0, path}).call({"GET", "/a", {}, std::chrono::seconds(10)});
  ASSERT_TRUE(answer) << answer.error().cause;
  EXPECT_EQ(answer->status, 200u);
  opened_ = {};
  const auto say_something = [&] {
    on_loop([&] {
      streams_.back()->send("n", "1");
      return true;
    });
  };
  EXPECT_TRUE(Client({{}, 0, path})
                  .events({"GET", "/stream", {}, std::chrono::seconds(10)}, std::chrono::seconds(10), -1,
                          say_something, [](const auto&) { return false; }));
  ::close(first);
}

TEST_F(ServerTest, without_room_a_large_read_is_refused_and_no_answer_is_cut) {
  ServerOptions options;
  options.unread_bytes_max = 20u << 20;
  start(options);
  const int readers[] = {begin_reading("/large"), begin_reading("/large")};
  EXPECT_THAT(exchange("GET /large HTTP/1.0\r\n\r\n"),
              testing::AllOf(StartsWith("HTTP/1.1 503"), HasSubstr("Retry-After: 1"), HasSubstr("20 MiB")));
  EXPECT_THAT(exchange("GET /a HTTP/1.0\r\n\r\n"), StartsWith("HTTP/1.1 200"));
  EXPECT_GT(exchange("POST /large HTTP/1.0\r\n\r\n").size(), kLargeBytes) << "a change was made";
  for (const int reader : readers) EXPECT_GT(rest(reader).size(), kLargeBytes);
}

TEST_F(ServerTest, shared_parts_count_once_and_are_released) {
  std::string body = "<";
  for (std::size_t i = 0; i < 400; ++i) {
    parts_.push_back(std::make_shared<const std::string>(i * 200, static_cast<char>('a' + i % 26)));
    body += *parts_.back();
  }
  ServerOptions options;
  options.unread_bytes_max = 20u << 20;
  start(options);
  const int readers[] = {begin_reading("/shared"), begin_reading("/shared"), begin_reading("/shared")};
  for (const int reader : readers) EXPECT_TRUE(rest(reader).ends_with("\r\n\r\n" + body));
  EXPECT_EQ(on_loop([&] { return parts_.back().use_count(); }), 1);
}

TEST_F(ServerTest, only_a_reader_that_reads_nothing_is_disconnected) {
  ServerOptions options;
  options.write_timeout = std::chrono::seconds(1);
  start(options);
  const int steady = begin_reading("/large");
  const int stalled = begin_reading("/large");
  std::vector<char> chunk(32u << 10);
  std::size_t bytes = 0;
  while (on_loop([&] { return server_->counters().timeouts; }) == 0 && bytes < kLargeBytes / 2) {
    bytes += static_cast<std::size_t>(::recv(steady, chunk.data(), chunk.size(), MSG_WAITALL));
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  EXPECT_GT(bytes + rest(steady).size(), kLargeBytes);
  EXPECT_LT(rest(stalled).size(), kLargeBytes);
}

TEST_F(ServerTest, equal_answers_are_built_once_and_others_wait_for_room) {
  ServerOptions options;
  options.unread_bytes_max = 1u << 20;
  start(options);
  std::vector<int> readers;
  on_loop([&] {
    for (int i = 0; i < 3; ++i) say(readers.emplace_back(connect()), "GET /slices?key=a HTTP/1.0\r\n\r\n");
    return true;
  });
  char first = 0;
  for (const int reader : readers) EXPECT_EQ(::recv(reader, &first, 1, MSG_PEEK), 1);
  EXPECT_EQ(on_loop([&] { return builds_; }), 1);
  const int other = connect();
  say(other, "GET /slices HTTP/1.0\r\n\r\n");
  while (on_loop([&] { return builds_; }) < 2) std::this_thread::yield();
  EXPECT_GT(rest(readers[0]).size(), kLargeBytes);
  ::close(readers[1]);
  ::close(readers[2]);
  EXPECT_GT(rest(other).size(), kLargeBytes);
}

TEST_F(ServerTest, answers_have_a_date) {
  start();
  EXPECT_THAT(exchange("GET /a HTTP/1.0\r\n\r\n"),
              testing::ContainsRegex("\nDate: [A-Z][a-z]{2}, [0-9]{2} [A-Z][a-z]{2} [0-9]{4} [0-9:]{8} GMT\r"));
}

TEST_F(ServerTest, without_descriptors_a_connection_waits_until_there_are_some_again) {
  start();
  const int fd = ::socket(AF_INET, SOCK_STREAM, 0);
  // The sanitizer needs a descriptor when it first checks the type of the error's category.
  ASSERT_FALSE(net::system_message(EMFILE).empty());
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  rlimit none = before;
  none.rlim_cur = 3;
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &none), 0);
  connect(fd);
  while (on_loop([&] { return server_->counters().accept_errors; }) == 0) std::this_thread::yield();
  ::setrlimit(RLIMIT_NOFILE, &before);
  say(fd, "GET /a HTTP/1.0\r\n\r\n");
  EXPECT_THAT(rest(fd), HasSubstr("GET /a"));
}

TEST_F(ServerTest, a_handler_that_forgets_to_answer_is_covered) {
  start();
  EXPECT_EQ(client().call({"GET", "/forget", {}, std::chrono::seconds(10)})->status, 500u);
}

TEST_F(ServerTest, events_arrive_in_order) {
  start();
  std::vector<std::string> seen;
  std::thread sender([this] {
    opened_.get_future().get();
    on_loop([&] {
      for (int i = 0; i < 3; ++i) streams_[0]->send("n", std::to_string(i));
      return true;
    });
  });
  const auto ended = client().events(
      {"GET", "/stream", {}, std::chrono::seconds(10)}, std::chrono::seconds(10), -1, [] {},
      [&](const Client::Event& event) {
        seen.push_back(event.name + event.data);
        return seen.size() < 3;
      });
  sender.join();
  EXPECT_TRUE(ended);
  EXPECT_THAT(seen, testing::ElementsAre("n0", "n1", "n2"));
}

TEST_F(ServerTest, a_stream_that_ends_ends_orderly) {
  start();
  std::thread sender([this] {
    opened_.get_future().get();
    on_loop([&] {
      streams_[0]->send("n", "last");
      streams_.clear();
      return true;
    });
  });
  const std::string all = exchange("GET /stream HTTP/1.1\r\nHost: localhost\r\n\r\n");
  sender.join();
  EXPECT_THAT(all, HasSubstr("data: last"));
  EXPECT_THAT(all, testing::EndsWith("\r\n0\r\n\r\n"));
}

TEST_F(ServerTest, events_for_a_slow_reader_are_dropped_counted_and_reported) {
  ServerOptions options;
  options.stream_queue_bytes = 64u << 10;
  start(options);
  const int fd = connect();
  say(fd, "GET /stream HTTP/1.1\r\nHost: localhost\r\n\r\n");
  opened_.get_future().get();
  const std::string line(8000, 'x');
  std::uint64_t dropped = 0;
  for (int i = 0; i < 10'000 && dropped < 10; ++i) {
    dropped = on_loop([&] {
      streams_[0]->send("n", line);
      return server_->counters().events_dropped;
    });
  }
  EXPECT_GE(dropped, 10u);
  std::thread closer([this] {
    on_loop([&] {
      streams_.clear();
      return true;
    });
  });
  closer.join();
  EXPECT_THAT(rest(fd), HasSubstr("event: dropped\ndata: {\"dropped\":"));
}

TEST_F(ServerTest, streams_over_the_cap_are_refused) {
  ServerOptions options;
  options.streams_max = 0;
  start(options);
  EXPECT_THAT(exchange("GET /stream HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"),
              StartsWith("HTTP/1.1 503"));
}

TEST_F(ServerTest, stopping_lets_a_request_in_progress_finish) {
  start();
  const int fd = connect();
  say(fd, "GET /hold HTTP/1.1\r\nHost: localhost\r\n\r\n");
  opened_.get_future().get();
  std::promise<void> stopped;
  on_loop([&] {
    server_->stop(std::chrono::seconds(60), [&] { stopped.set_value(); });
    held_->respond({200, "text/plain", "finished", {}});
    return true;
  });
  EXPECT_THAT(rest(fd), HasSubstr("finished"));
  stopped.get_future().get();
}

TEST_F(ServerTest, stopping_answers_requests_that_wait_for_a_change) {
  start();
  const int fd = connect();
  say(fd, "GET /late HTTP/1.1\r\nHost: localhost\r\n\r\n");
  opened_.get_future().get();
  std::promise<void> stopped;
  on_loop([&] {
    server_->stop(std::chrono::seconds(60), [&] { stopped.set_value(); });
    return true;
  });
  EXPECT_THAT(rest(fd), HasSubstr("nothing new"));
  stopped.get_future().get();
}

TEST_F(ServerTest, stopping_says_goodbye_to_streams) {
  start();
  const int fd = connect();
  say(fd, "GET /stream HTTP/1.1\r\nHost: localhost\r\n\r\n");
  opened_.get_future().get();
  std::promise<void> stopped;
  on_loop([&] {
    server_->stop(std::chrono::seconds(60), [&] { stopped.set_value(); });
    return true;
  });
  const std::string all = rest(fd);
  EXPECT_THAT(all, HasSubstr("event: bye\n"));
  EXPECT_THAT(all, testing::EndsWith("\r\n0\r\n\r\n"));
  stopped.get_future().get();
}

TEST_F(ServerTest, stopping_cuts_off_what_does_not_finish) {
  start();
  const int fd = connect();
  say(fd, "GET /hold HTTP/1.1\r\nHost: localhost\r\n\r\n");
  opened_.get_future().get();
  std::promise<void> stopped;
  on_loop([&] {
    server_->stop(std::chrono::milliseconds(10), [&] { stopped.set_value(); });
    return true;
  });
  stopped.get_future().get();
  EXPECT_EQ(rest(fd), "");
}

TEST_F(ServerTest, a_taken_port_is_named_with_a_cure) {
  start();
  Server other(loop_, {}, {});
  const auto bound = other.listen(Address::from_ip(std::array<std::uint8_t, 4>{127, 0, 0, 1}, port_));
  ASSERT_FALSE(bound);
  EXPECT_THAT(bound.error().cause, HasSubstr("127.0.0.1:" + std::to_string(port_)));
  EXPECT_THAT(bound.error().cure, HasSubstr("--http"));
}

TEST_F(ServerTest, a_unix_socket_serves_its_owner_and_replaces_only_stale_sockets) {
  start();
  const std::string path = testing::TempDir() + "hearsay_server_test_" + std::to_string(::getpid()) + ".sock";
  ASSERT_TRUE(on_loop([&] { return server_->listen_unix(path).has_value(); }));
  EXPECT_EQ(std::filesystem::status(path).permissions(),
            std::filesystem::perms::owner_read | std::filesystem::perms::owner_write);
  const auto answer =
      Client(parse_endpoint("unix:" + path, 0).value()).call({"GET", "/u", {}, std::chrono::seconds(10)});
  ASSERT_TRUE(answer) << answer.error().cause;
  EXPECT_EQ(answer->body, "GET /u ");
  Server other(loop_, {}, {});
  EXPECT_THAT(on_loop([&] { return other.listen_unix(path); }).error().cause,
              HasSubstr("another program listens there"));
  std::filesystem::remove(path);
  std::ofstream(path) << "precious";
  EXPECT_FALSE(on_loop([&] { return other.listen_unix(path).has_value(); }));
  EXPECT_EQ(std::filesystem::file_size(path), 8u);
  on_loop([&] { return server_.reset(), true; });
  EXPECT_EQ(std::filesystem::file_size(path), 8u) << "it is not the server's";
  std::filesystem::remove(path);
}

TEST(HttpClient, a_closed_port_is_unreachable) {
  const auto answer = Client({"127.0.0.1", 1, {}}).call({"GET", "/", {}, std::chrono::seconds(5)});
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error().code, Errc::unreachable);
  EXPECT_THAT(answer.error().cause, HasSubstr("127.0.0.1:1"));
}

TEST_F(ServerTest, a_client_keeps_the_zone_of_an_address_to_itself) {
  start();
  const auto bound = on_loop([&] { return server_->listen(parse_address("[::1]:0", 0).value()); });
  ASSERT_TRUE(bound) << bound.error().cause;
  const auto answer = Client({"::1%1", bound->port, {}}).call({"GET", "/a", {}, std::chrono::seconds(10)});
  ASSERT_TRUE(answer) << answer.error().cause;
  EXPECT_EQ(answer->status, 200u) << answer->body;
}

TEST(HttpClient, endpoints_are_read_in_all_spellings) {
  EXPECT_EQ(to_string(parse_endpoint("10.0.0.1:80", 7980).value()), "10.0.0.1:80");
  EXPECT_EQ(to_string(parse_endpoint("http://10.0.0.1:80/", 7980).value()), "10.0.0.1:80");
  EXPECT_EQ(to_string(parse_endpoint("node1", 7980).value()), "node1:7980");
  EXPECT_EQ(to_string(parse_endpoint("[::1]:80", 7980).value()), "[::1]:80");
  EXPECT_EQ(to_string(parse_endpoint("unix:/run/h.sock", 7980).value()), "unix:/run/h.sock");
  EXPECT_FALSE(parse_endpoint("unix:", 7980));
}

TEST(EventReader, comments_and_unknown_fields_are_left_out_at_any_split) {
  const std::string bytes = ": hello\n\nevent: a\nid: 7\ndata: 1\ndata: 2\n\n: x\n\ndata:3\r\n\r\n";
  for (std::size_t cut = 0; cut <= bytes.size(); ++cut) {
    EventReader reader;
    std::vector<std::string> seen;
    const auto note = [&](const Client::Event& event) {
      seen.push_back(event.name + "=" + event.data);
      return true;
    };
    reader.put(bytes.substr(0, cut), note);
    reader.put(bytes.substr(cut), note);
    EXPECT_THAT(seen, testing::ElementsAre("a=1\n2", "=3"));
  }
}

}  // namespace
}  // namespace hearsay::http
