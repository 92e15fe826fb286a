// `hearsay services` and `hearsay service`, against an HTTP server that plays the agent.
#include <gmock/gmock.h>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <memory>
#include <thread>

#include "http/server.h"
#include "support/said.h"

namespace hearsay::cli {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

// What the command says if the agent answers with this body.
tests::Said said_of(std::vector<std::string> words, const std::string& body) {
  boost::asio::io_context loop;
  const auto work = boost::asio::make_work_guard(loop);
  http::Server server(loop, http::ServerOptions{}, [&](const http::Request&, const auto& exchange) {
    exchange->respond({200, "application/json", body, {}});
  });
  const Address address = server.listen(parse_address("127.0.0.1:0", 0).value()).value();
  std::thread thread([&] { loop.run(); });
  words.insert(words.end(), {"--http", to_string(address)});
  tests::Said said = tests::say(words);
  loop.stop();
  thread.join();
  return said;
}

TEST(ServicesCommand, says_where_the_output_of_a_failing_check_is) {
  const std::string web = R"({"member":"bob","id":"web","address":"10.0.0.1","port":80,"member_health":"passing",)";
  const auto failing = said_of({"services", "web"}, R"({"instances":[)" + web + R"("health":"critical","checks":[
      {"id":"_service_maintenance:web","kind":"maintenance","health":"critical"}]}]})");
  EXPECT_THAT(failing.out, AllOf(HasSubstr("  maintenance\n"), Not(HasSubstr("_service"))));
  EXPECT_EQ(failing.err, "`hearsay service list --member bob` tells why\n");
  const auto passing = said_of({"services", "web"}, R"({"instances":[)" + web + R"("health":"passing","checks":[
      {"id":"service:web","kind":"tcp","health":"passing"}]}]})");
  EXPECT_EQ(passing.err, "");
}

TEST(ServicesCommand, a_registration_that_is_not_saved_warns) {
  const auto said =
      said_of({"service", "register", "web"}, R"({"id":"web","health":"passing","checks":[],"warning":"full"})");
  EXPECT_EQ(said.out, "web is registered, now passing\n");
  EXPECT_EQ(said.err, "warning: full\n");
}

}  // namespace
}  // namespace hearsay::cli
