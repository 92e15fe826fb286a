// Which user is at the other end of a connection.
#include "http/caller.h"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include "runtime/net/socket.h"

namespace hearsay::http {
namespace {

class CallerTest : public testing::TestWithParam<const char*> {
 protected:
  void SetUp() override {
    const Address any = parse_address(GetParam()).value();
    const auto family = net::Family::of(any);
    listener_ = net::Fd(::socket(family.v6 ? AF_INET6 : AF_INET, SOCK_STREAM, 0));
    const auto place = net::to_system(any, family);
    ASSERT_EQ(::bind(listener_.get(), place.get(), place.bytes), 0);
    ASSERT_EQ(::listen(listener_.get(), 1), 0);
    client_ = net::Fd(::socket(family.v6 ? AF_INET6 : AF_INET, SOCK_STREAM, 0));
    const auto bound = net::to_system(net::local_address(listener_.get()), family);
    ASSERT_EQ(::connect(client_.get(), bound.get(), bound.bytes), 0);
    server_ = net::Fd(::accept(listener_.get(), nullptr, nullptr));
  }
  net::Fd listener_;
  net::Fd client_;
  net::Fd server_;
};

TEST_P(CallerTest, it_is_the_owner_of_the_socket) { EXPECT_EQ(user_behind(server_.get()), ::geteuid()); }

TEST_P(CallerTest, a_client_that_has_closed_its_socket_does_not_pass_for_root) {
  client_ = net::Fd();
  EXPECT_EQ(user_behind(server_.get()), std::nullopt);
}

INSTANTIATE_TEST_SUITE_P(both_families, CallerTest, testing::Values("127.0.0.1:0", "[::1]:0"),
                         [](const auto& each) { return std::string(each.index == 0 ? "v4" : "v6"); });

}  // namespace
}  // namespace hearsay::http
