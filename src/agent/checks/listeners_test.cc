#include "agent/checks/listeners.h"

#include <gmock/gmock.h>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/v6_only.hpp>
#include <sstream>

#include "agent/checks/listening.h"
#include "agent/checks/proc_sockets.h"
#include "runtime/net/loop_test.h"

namespace hearsay::agent {
namespace {

using boost::asio::ip::tcp;
using testing::Contains;
using testing::ElementsAre;
using testing::Not;

TEST(Listeners, all_listening_sockets_are_found) {
  boost::asio::io_context loop;
  tcp::acceptor server(loop, {boost::asio::ip::make_address("127.0.0.1"), 0});
  const Address at = parse_address("127.0.0.1", server.local_endpoint().port()).value();
  EXPECT_THAT(listening_sockets().value(), Contains(at));
  EXPECT_THAT(listening_sockets({at.port, at.port}).value(), Contains(at));
  EXPECT_THAT(listening_sockets({.last = static_cast<std::uint16_t>(at.port - 1)}).value(), Not(Contains(at)));
  EXPECT_THAT(listening_sockets({.first = static_cast<std::uint16_t>(at.port + 1)}).value(), Not(Contains(at)));
  tcp::socket client(loop);
  client.connect(server.local_endpoint());
  server.close();
  EXPECT_THAT(listening_sockets().value(), Not(Contains(at))) << "a connection is no listener";
}

TEST(Listeners, an_ipv6_socket_counts_for_ipv4_only_if_it_accepts_that) {
  boost::asio::io_context loop;
  for (const bool only : {false, true}) {
    tcp::acceptor server(loop, tcp::v6());
    server.set_option(boost::asio::ip::v6_only(only));
    server.bind({tcp::v6(), 0});
    server.listen();
    const auto sockets = listening_sockets().value();
    EXPECT_THAT(sockets, Contains(parse_address("::", server.local_endpoint().port()).value()));
    EXPECT_EQ(std::ranges::count(sockets, parse_address("0.0.0.0", server.local_endpoint().port()).value()), !only);
  }
}

Address address_of(const tcp::endpoint& at) { return parse_address(at.address().to_string(), at.port()).value(); }

TEST(Listeners, a_watched_service_tells_when_its_listener_goes_and_comes) {
  boost::asio::io_context loop;
  tcp::acceptor server(loop, {boost::asio::ip::make_address("127.0.0.1"), 0});
  const tcp::endpoint at = server.local_endpoint();
  // Another agent's service may have the same port.
  const tcp::acceptor other(loop, {boost::asio::ip::make_address("127.0.0.2"), at.port()});
  std::vector<std::pair<std::string, bool>> news;
  Listeners listeners(loop, [&](const std::string& name, bool listens) { news.emplace_back(name, listens); });
  EXPECT_EQ(listeners.listens("web"), std::nullopt);
  Listeners::Places places;
  places["web"] = {parse_address("127.0.0.9", at.port()).value(), address_of(at)};
  listeners.watch(places);
  ASSERT_TRUE(net::run_until(loop, [&] { return listeners.listens("web") == true; }));
  EXPECT_TRUE(news.empty()) << "the first look is no change";

  server.close();
  ASSERT_TRUE(net::run_until(loop, [&] { return !news.empty(); }));
  EXPECT_THAT(news, ElementsAre(std::pair(std::string("web"), false)));
  server = tcp::acceptor(loop, at);
  ASSERT_TRUE(net::run_until(loop, [&] { return news.size() == 2; }));
  EXPECT_THAT(news.back(), std::pair(std::string("web"), true));

  listeners.watch({});
  EXPECT_EQ(listeners.listens("web"), std::nullopt);
  loop.restart();
  loop.run();  // returns, because nothing is watched
}

TEST(Listeners, they_can_be_destroyed_by_their_own_call) {
  boost::asio::io_context loop;
  tcp::acceptor server(loop, {boost::asio::ip::make_address("127.0.0.1"), 0});
  std::unique_ptr<Listeners> listeners;
  listeners = std::make_unique<Listeners>(loop, [&](const std::string&, bool) { listeners.reset(); });
  Listeners::Places places;
  places["web"] = {address_of(server.local_endpoint())};
  listeners->watch(places);
  ASSERT_TRUE(net::run_until(loop, [&] { return listeners->listens("web").has_value(); }));
  server.close();
  EXPECT_TRUE(net::run_until(loop, [&] { return listeners == nullptr; }));
}

TEST(Listening, every_address_and_name_of_the_machine_is_local) {
  const auto ip = [](const char* text) { return parse_address(text, 80).value(); };
  const struct {
    const char *member, *instance, *socket, *expected;
  } cases[] = {
      {"10.0.0.1", "", "0.0.0.0", "at the member"},
      {"10.0.0.1", "10.0.0.1", "10.0.0.1", "at the member"},
      {"10.0.0.1", "", "127.0.0.1", "listens"},  // behind a proxy
      {"10.0.0.1", "", "10.0.1.1", "nobody"},
      {"10.0.0.1", "10.0.1.1", "0.0.0.0", "listens"},
      {"10.0.0.1", "10.0.1.1", "::", "nobody"},
      {"10.0.0.1", "fe80::1%eth0", "::", "listens"},
      {"10.0.0.1", "fe80::1%eth0", "0.0.0.0", "nobody"},
      {"10.0.0.1", "10.0.1.1", "10.0.0.1", "nobody"},
      {"10.0.0.1", "fe80::1%eth0", "fe80::1", "listens"},
      {"10.0.0.1", "10.0.0.2", "0.0.0.0", "elsewhere"},
      {"10.0.0.1", "N1", "10.0.1.1", "listens"},
      {"10.0.0.1", "n1.example", "10.0.0.1", "listens"},
      {"10.0.0.1", "n2.example", "0.0.0.0", "elsewhere"},
      {"10.0.0.1", "n3.example", "0.0.0.0", "unknown"},
      // Agents that share a machine do not share listeners.
      {"127.0.0.2", "", "127.0.0.1", "nobody"},
      {"127.0.0.2", "localhost", "::1", "listens"},
  };
  for (const auto& example : cases) {
    const MachineNetwork network{ip(example.member),
                                 "n1",
                                 {ip("10.0.0.1"), ip("10.0.1.1"), ip("fe80::1")},
                                 {ip(example.socket)},
                                 {{"N1", {}}, {"n1.example", {ip("127.0.1.1")}}, {"n2.example", {ip("10.0.0.2")}}}};
    const auto found = judge_listening(example.instance, 80, network);
    EXPECT_STREQ(!found             ? "unknown"
                 : found->at_member ? "at the member"
                 : found->listens   ? "listens"
                 : found->is_local  ? "nobody"
                                    : "elsewhere",
                 example.expected)
        << example.instance << " " << example.socket;
  }
}

TEST(ProcSockets, only_the_listeners_are_read) {
  std::istringstream v4(
      "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n"
      "   0: 0100007F:1F90 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 1 1 0 100\n"
      "   1: 00000000:0016 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 2 1 0 100\n"
      "   2: 0100007F:0050 0100007F:C000 01 00000000:00000000 00:00000000 00000000     0        0 3 1 0 100\n"
      "   3: 0100007F:0051 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 4 1 0 100\n");
  EXPECT_THAT(read_proc_listeners(v4),
              ElementsAre(parse_address("127.0.0.1:8080").value(), parse_address("0.0.0.0:22").value(),
                          parse_address("127.0.0.1:81").value()));
  std::istringstream v6(
      "  sl  local_address                         remote_address                        st tx_queue rx_queue\n"
      "   0: 00000000000000000000000001000000:0050 00000000000000000000000000000000:0000 0A 00000000:00000000\n");
  EXPECT_THAT(read_proc_listeners(v6), ElementsAre(parse_address("[::1]:80").value()));
  std::istringstream nonsense("x\n 0: 0100007F:zz y 0A\n 1: 12:0050 y 0A\n 2: y");
  EXPECT_TRUE(read_proc_listeners(nonsense).empty());
}

}  // namespace
}  // namespace hearsay::agent
