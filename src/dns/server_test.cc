#include "dns/server.h"

#include <fcntl.h>
#include <gmock/gmock.h>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <future>
#include <thread>

#include "dns/client_test.h"

namespace hearsay::dns {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// A server on a thread of its own, which answers every name with 10.0.0.1, and "large." with as much as fits.
class DnsServerTest : public testing::Test {
 protected:
  void start(ServerOptions options = {}) {
    const auto handler = [this](const Question& question, Answer& answer) {
      if (question.may_wait && question.name == make_name("later"))
        return answer.postpone(
            [this](std::function<void()> resume) { boost::asio::post(loop_, std::move(resume)); });
      const bool large = question.name == make_name("large");
      while (answer.add(Section::answer, Answer::kQuestion, Type::a, 0, {{"\12\0\0\1", 4}}) && large) {
      }
    };
    server_ = std::move(Server::start(loop_, parse_address("127.0.0.1:0", 0).value(), handler, options).value());
    thread_ = std::thread([this] { loop_.run(); });
  }
  void TearDown() override {
    if (!thread_.joinable()) return;
    boost::asio::post(loop_, [this] {
      server_.reset();
      idle_.reset();
    });
    thread_.join();
  }
  TestClient client(Transport transport) const { return {transport, server_->bound()}; }
  ServerCounters counters() {
    std::promise<ServerCounters> counters;
    boost::asio::post(loop_, [&] { counters.set_value(server_->counters()); });
    return counters.get_future().get();
  }

  boost::asio::io_context loop_;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> idle_{loop_.get_executor()};
  std::unique_ptr<Server> server_;
  std::thread thread_;
};

TEST_F(DnsServerTest, a_postponed_question_is_answered_once) {
  start();
  for (const Transport transport : {Transport::datagram, Transport::stream}) {
    const TestClient asker = client(transport);
    for (const std::string name : {"later", "later", "now"})
      EXPECT_THAT(asker.ask(make_question(name, Type::a)).answers(), ElementsAre(name + ". 0 A 10.0.0.1"));
  }
  EXPECT_EQ(counters().datagrams, 3u);
  EXPECT_EQ(counters().streamed, 3u);
}

TEST_F(DnsServerTest, both_transports_are_answered) {
  start();
  for (const Transport transport : {Transport::datagram, Transport::stream}) {
    EXPECT_THAT(client(transport).ask(make_question("web.consul", Type::a)).answers(),
                ElementsAre("web.consul. 0 A 10.0.0.1"));
  }
  EXPECT_EQ(counters().datagrams, 1u);
  EXPECT_EQ(counters().streamed, 1u);
}

TEST_F(DnsServerTest, questions_sent_at_once_are_answered_in_order) {
  start();
  const auto stream = client(Transport::stream);
  Bytes all;
  constexpr int kQuestions = 500;
  for (int i = 0; i < kQuestions; ++i) {
    const Bytes question = TestClient::framed(make_question("n" + std::to_string(i) + ".consul", Type::a));
    all.insert(all.end(), question.begin(), question.end());
  }
  stream.send_raw(all);
  for (int i = 0; i < kQuestions; ++i) {
    ASSERT_EQ(read_answer(stream.receive()).question, "n" + std::to_string(i) + ".consul.");
  }
}

TEST_F(DnsServerTest, a_question_may_arrive_byte_by_byte_and_end_the_stream) {
  start();
  const auto stream = client(Transport::stream);
  for (const std::uint8_t byte : TestClient::framed(make_question("web.consul", Type::a)))
    stream.send_raw({&byte, 1});
  ::shutdown(stream.fd(), SHUT_WR);
  EXPECT_EQ(read_answer(stream.receive()).answers().size(), 1u);
  EXPECT_THAT(stream.receive(), IsEmpty());
}

TEST_F(DnsServerTest, a_message_that_is_no_question_ends_its_connection) {
  start();
  const auto stream = client(Transport::stream);
  stream.send(Bytes(5));
  EXPECT_THAT(stream.receive(), IsEmpty());
  const auto greedy = client(Transport::stream);
  greedy.send_raw(Bytes{0xff, 0xff});
  EXPECT_THAT(greedy.receive(), IsEmpty());
  const auto datagrams = client(Transport::datagram);
  datagrams.send(Bytes(5));
  datagrams.send(Bytes(5000));
  EXPECT_EQ(datagrams.ask(make_question("web.consul", Type::a)).answers().size(), 1u);
  EXPECT_EQ(counters().malformed, 3u);
}

TEST_F(DnsServerTest, a_silent_client_is_disconnected) {
  start({.idle_timeout = std::chrono::milliseconds(20)});
  const auto silent = client(Transport::stream);
  const auto slow = client(Transport::stream);
  slow.send_raw(Bytes{0, 50, 1});
  EXPECT_THAT(silent.receive(), IsEmpty());
  EXPECT_THAT(slow.receive(), IsEmpty());
  EXPECT_EQ(counters().timeouts, 2u);
  EXPECT_EQ(counters().connections_open, 0u);
}

TEST_F(DnsServerTest, a_new_client_replaces_the_one_inactive_for_longest) {
  start({.connections_max = 2});
  const Bytes question = make_question("web.consul", Type::a);
  const auto first = client(Transport::stream);
  first.ask(question);
  const auto second = client(Transport::stream);
  second.ask(question);
  first.ask(question);
  const auto third = client(Transport::stream);
  third.ask(question);
  EXPECT_THAT(second.receive(), IsEmpty());
  EXPECT_EQ(first.ask(question).answers().size(), 1u);
  EXPECT_EQ(counters().connections_replaced, 1u);
}

TEST_F(DnsServerTest, a_client_that_reads_nothing_holds_nobody_back) {
  start();
  const auto greedy = client(Transport::stream);
  ::fcntl(greedy.fd(), F_SETFL, O_NONBLOCK);
  const Bytes large = TestClient::framed(make_question("large", Type::a));
  const auto ask_more = [&] { return ::send(greedy.fd(), large.data(), large.size(), MSG_NOSIGNAL) > 0; };
  int asked = 0;
  while (asked < 100'000 && ask_more()) ++asked;
  const auto other = client(Transport::stream);
  EXPECT_EQ(other.ask(make_question("web.consul", Type::a)).answers().size(), 1u);
  // The rest waits in the sockets.
  EXPECT_LT(counters().streamed, static_cast<unsigned>(asked));
}

TEST_F(DnsServerTest, a_taken_port_is_an_error_with_a_cure) {
  start();
  const auto again = Server::start(loop_, server_->bound(), [](const Question&, Answer&) {});
  ASSERT_FALSE(again);
  EXPECT_THAT(again.error().cause, HasSubstr("already in use"));
  EXPECT_FALSE(again.error().cure.empty());
}

}  // namespace
}  // namespace hearsay::dns
