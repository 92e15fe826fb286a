#include "hearsay/address.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>

namespace hearsay {
namespace {

TEST(Address, what_is_printed_can_be_read_again) {
  for (const char* text : {"10.0.0.1:7946", "[2001:db8::1]:80", "[fe80::1%3]:7946", "[::1]:1", "0.0.0.0:65535"}) {
    const auto address = parse_address(text, 1);
    ASSERT_TRUE(address) << text;
    EXPECT_EQ(to_string(*address), text);
  }
}

TEST(Address, a_missing_port_is_the_default) {
  EXPECT_EQ(to_string(*parse_address("10.0.0.1", 7946)), "10.0.0.1:7946");
  EXPECT_EQ(to_string(*parse_address("::1", 7946)), "[::1]:7946");
  EXPECT_EQ(to_string(*parse_address("[::1]", 7946)), "[::1]:7946");
}

TEST(Address, what_is_no_address_is_refused_by_name) {
  for (const char* text : {"", "host", "10.0.0.1:", "10.0.0.1:x", "10.0.0.1:70000", "[::1", "[::1]7", "1.2.3.4%2:1",
                           "10.0.0.256", ":7946", "[]:1"}) {
    const auto address = parse_address(text, 1);
    ASSERT_FALSE(address) << text;
    EXPECT_NE(address.error().cause.find(text), std::string::npos);
    EXPECT_FALSE(address.error().cure.empty());
  }
}

TEST(Address, a_mapped_v4_address_is_held_as_v4) {
  const auto mapped = parse_address("[::ffff:10.0.0.1]:5", 1);
  ASSERT_TRUE(mapped);
  EXPECT_EQ(*mapped, *parse_address("10.0.0.1:5", 1));
}

TEST(Address, bytes_of_another_length_are_no_address) {
  const std::array<std::uint8_t, 5> bytes{1, 2, 3, 4, 5};
  EXPECT_FALSE(Address::from_ip(bytes, 1).valid());
  EXPECT_EQ(to_string(Address{}), "-");
}

TEST(Address, a_machine_has_a_unicast_address) {
  for (const char* text : {"10.0.0.1", "127.0.0.1", "223.255.255.255", "2001:db8::1", "fe80::1"})
    EXPECT_TRUE(parse_address(text)->is_unicast()) << text;
  for (const char* none : {"0.0.0.0", "0.1.2.3", "224.0.0.1", "255.255.255.255", "::", "ff02::1"})
    EXPECT_FALSE(parse_address(none)->is_unicast()) << none;
  EXPECT_FALSE(Address{}.is_unicast());
}

TEST(Address, the_same_machine_whatever_the_port) {
  EXPECT_TRUE(same_ip(*parse_address("10.0.0.1:1", 0), *parse_address("10.0.0.1:2", 0)));
  EXPECT_TRUE(same_ip(*parse_address("[::ffff:10.0.0.1]:1", 0), *parse_address("10.0.0.1:2", 0)));
  EXPECT_FALSE(same_ip(*parse_address("10.0.0.1:1", 0), *parse_address("10.0.0.2:1", 0)));
  EXPECT_FALSE(same_place(*parse_address("10.0.0.1:1", 0), *parse_address("10.0.0.1:2", 0)));
  EXPECT_TRUE(same_place(*parse_address("10.0.0.1:1", 0), *parse_address("10.0.0.1:1", 0)));
  EXPECT_FALSE(same_ip(Address{}, Address{})) << "no address is nobody's";
  EXPECT_FALSE(same_ip(*parse_address("0.0.0.0:1", 0), *parse_address("[::]:1", 0)));
}

TEST(Address, a_scope_counts_only_where_both_have_one) {
  const Address heard = *parse_address("[fe80::1%3]:7946", 0);
  const Address known = *parse_address("[fe80::1]:7946", 0);
  EXPECT_NE(heard, known);
  EXPECT_TRUE(same_place(heard, known)) << "members' addresses travel without a scope";
  EXPECT_FALSE(same_ip(heard, *parse_address("[fe80::1%4]:7946", 0))) << "two networks, two machines";
}

TEST(Address, it_goes_to_the_sockets_of_the_system_and_back) {
  for (const char* text : {"10.0.0.1:7946", "[2001:db8::1]:80", "[fe80::1%3]:7946", "0.0.0.0:1"}) {
    const Address address = *parse_address(text);
    sockaddr_storage out;
    const std::uint32_t bytes = address.to_system(out);
    EXPECT_EQ(out.ss_family, address.is_v4() ? AF_INET : AF_INET6);
    EXPECT_EQ(bytes, address.is_v4() ? sizeof(sockaddr_in) : sizeof(sockaddr_in6));
    EXPECT_EQ(Address::from_system(reinterpret_cast<const sockaddr*>(&out), bytes), address) << text;
    EXPECT_EQ(Address::from_system(reinterpret_cast<const sockaddr*>(&out), sizeof out), address) << text;
    EXPECT_FALSE(Address::from_system(reinterpret_cast<const sockaddr*>(&out), bytes - 1).valid());
  }
}

TEST(Address, other_socket_addresses_are_none) {
  sockaddr_storage out;
  EXPECT_EQ(Address{}.to_system(out), 0u);
  EXPECT_FALSE(Address::from_system(reinterpret_cast<const sockaddr*>(&out), sizeof out).valid());
  out.ss_family = AF_UNIX;
  EXPECT_FALSE(Address::from_system(reinterpret_cast<const sockaddr*>(&out), sizeof out).valid());
  EXPECT_FALSE(Address::from_system(nullptr, 0).valid());
}

TEST(Address, a_v4_address_that_a_v6_socket_tells_is_v4) {
  sockaddr_in6 mapped{};
  mapped.sin6_family = AF_INET6;
  mapped.sin6_port = htons(5);
  ASSERT_EQ(inet_pton(AF_INET6, "::ffff:10.0.0.1", &mapped.sin6_addr), 1);
  mapped.sin6_scope_id = 2;  // a global address has none
  EXPECT_EQ(Address::from_system(reinterpret_cast<const sockaddr*>(&mapped), sizeof mapped),
            *parse_address("10.0.0.1:5"));
}

TEST(Address, host_names_are_split_from_their_ports) {
  EXPECT_EQ(split_host_port("db.example:80", 1)->host, "db.example");
  EXPECT_EQ(split_host_port("db.example:80", 1)->port, 80);
  EXPECT_EQ(split_host_port("db.example", 7946)->port, 7946);
}

}  // namespace
}  // namespace hearsay
