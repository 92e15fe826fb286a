// Checks of ports and programs. http_probe_test.cc and grpc_probe_test.cc have the others.
#include "agent/checks/probe.h"

#include <boost/asio/ip/tcp.hpp>

#include "agent/checks/probe_test.h"

namespace hearsay::agent {
namespace {

using testing::AllOf;
using testing::Field;
using testing::HasSubstr;
using testing::StartsWith;
using Kind = CheckDefinition::Kind;
using Acceptor = boost::asio::ip::tcp::acceptor;

auto found(Health health, const testing::Matcher<std::string>& output) {
  return AllOf(Field(&Probed::health, health), Field(&Probed::output, output));
}

CheckDefinition shell_check(const std::string& script) {
  CheckDefinition check = check_of(Kind::command, {});
  check.run = {"sh", "-c", script};
  return check;
}

class ProbeTest : public testing::Test {
 protected:
  boost::asio::io_context loop_;
  Acceptor server_{loop_, {boost::asio::ip::make_address("127.0.0.1"), 0}};
  std::string port_ = std::to_string(server_.local_endpoint().port());
};

TEST_F(ProbeTest, a_port_that_accepts_connections_passes) {
  const std::string at = "127.0.0.1:" + port_;
  EXPECT_THAT(probe_once(loop_, check_of(Kind::tcp, at)),
              found(Health::passing, "TCP connect " + at + ": success"));
  EXPECT_EQ(probe_once(loop_, check_of(Kind::tcp, "localhost:" + port_)).health, Health::passing);
  server_.close();
  EXPECT_THAT(probe_once(loop_, check_of(Kind::tcp, at)),
              found(Health::critical, "TCP connect " + at + ": Connection refused"));
}

TEST_F(ProbeTest, a_target_without_a_port_is_explained) {
  for (const char* target : {"", "10.0.0.1", ":80", "10.0.0.1:99999"})
    EXPECT_THAT(probe_once(loop_, check_of(Kind::tcp, target)), found(Health::critical, HasSubstr("such as")));
}

TEST_F(ProbeTest, a_stopped_probe_says_nothing) {
  const auto stop = probe(loop_, check_of(Kind::tcp, "127.0.0.1:" + port_), [](const Probed&) { FAIL(); });
  stop();
  stop();
  const auto stop_later = probe(loop_, check_of(Kind::tcp, "127.0.0.1:" + port_), [](const Probed&) { FAIL(); });
  loop_.run_one();
  loop_.run_one();
  stop_later();
  loop_.restart();
  loop_.run();
}

TEST_F(ProbeTest, a_loop_can_end_during_a_probe) {
  boost::asio::io_context loop;
  probe(loop, shell_check("sleep 60"), [](const Probed&) { FAIL(); });
  probe(loop, check_of(Kind::http, "http://127.0.0.1:" + port_), [](const Probed&) { FAIL(); });
  for (int i = 0; i < 4; ++i) loop.run_one();
}

TEST_F(ProbeTest, the_exit_status_of_a_program_decides) {
  EXPECT_THAT(probe_once(loop_, shell_check("echo fine; echo noise >&2")), found(Health::passing, "fine\n"));
  EXPECT_THAT(probe_once(loop_, shell_check("echo slow; exit 1")),
              found(Health::warning, "sh: exit status 1\nslow\n"));
  EXPECT_THAT(probe_once(loop_, shell_check("echo gone >&2; exit 2")),
              found(Health::critical, "sh: exit status 2\ngone"));
  EXPECT_THAT(probe_once(loop_, shell_check("kill -KILL $$")), found(Health::critical, HasSubstr("signal 9")));
}

TEST_F(ProbeTest, a_program_that_hangs_is_ended_even_if_it_resists) {
  CheckDefinition check = shell_check("trap '' TERM; echo begun; while :; do sleep 60; done");
  check.timeout = kProbeSoon;
  EXPECT_THAT(probe_once(loop_, check), found(Health::critical, StartsWith("did not end within 50ms: sh")));
}

TEST_F(ProbeTest, a_missing_program_is_critical) {
  CheckDefinition check = check_of(Kind::command, {});
  check.run = {"/nowhere/check"};
  EXPECT_THAT(probe_once(loop_, check), found(Health::critical, HasSubstr("No such file")));
  check.run = {"hearsay-has-no-such-program"};
  EXPECT_THAT(probe_once(loop_, check),
              found(Health::critical, StartsWith("hearsay-has-no-such-program: the program was not found")));
  EXPECT_THAT(probe_once(loop_, shell_check("exit 127")), found(Health::critical, "sh: exit status 127"));
}

TEST_F(ProbeTest, output_is_valid_text_of_at_most_4_kib) {
  const std::string output = probe_once(loop_, shell_check("yes '\303\244\377' | head -c 100000")).output;
  EXPECT_LE(output.size(), 4096u);
  EXPECT_GT(output.size(), 4000u);
  EXPECT_THAT(output, StartsWith("\u00e4\ufffd\n"));
}

}  // namespace
}  // namespace hearsay::agent
