#include "runtime/net/socket.h"

#include <gmock/gmock.h>
#include <net/if.h>

#include "runtime/net/interfaces.h"
#include "support/addresses.h"

namespace hearsay::net {
namespace {

using ::testing::HasSubstr;

using tests::address;

TEST(socket, addresses_survive_the_way_through_the_system) {
  for (const auto* text : {"10.1.2.3:7946", "[2001:db8::1]:1", "[fe80::1%3]:65535", "0.0.0.0:9"}) {
    const Address there = address(text);
    EXPECT_EQ(from_system(to_system(there, Family::of(there)).storage), there) << text;
  }
}

TEST(socket, ipv4_goes_through_an_ipv6_socket_as_mapped_and_comes_back_as_ipv4) {
  const Address v4 = address("10.1.2.3:7946");
  const SystemAddress mapped = to_system(v4, {.v6 = true});
  EXPECT_EQ(mapped.storage.ss_family, AF_INET6);
  EXPECT_EQ(from_system(mapped.storage), v4);
}

TEST(socket, an_ipv4_socket_reaches_no_ipv6_address) {
  EXPECT_EQ(to_system(address("[2001:db8::1]:1"), {.v6 = false}).bytes, 0u);
  EXPECT_EQ(to_system(Address{}, {.v6 = true}).bytes, 0u);
}

TEST(socket, an_error_says_which_side_caused_it) {
  struct Case {
    int error;
    NetFault at_once, later;
  };
  using enum NetFault;
  for (const Case& c : {Case{ECONNREFUSED, refused, refused}, Case{ECONNRESET, refused, refused},
                        Case{EHOSTUNREACH, unreachable, unreachable}, Case{ETIMEDOUT, unreachable, unreachable},
                        Case{ENETUNREACH, own, unreachable}, Case{EACCES, own, unreachable},
                        Case{EMSGSIZE, own, own}, Case{EPERM, own, unreachable}, Case{EAGAIN, own, unreachable}}) {
    EXPECT_EQ(classify_errno(c.error, Said::at_once), c.at_once) << system_message(c.error);
    EXPECT_EQ(classify_errno(c.error, Said::later), c.later) << system_message(c.error);
  }
}

TEST(socket, a_link_local_address_without_interface_gets_that_of_the_socket) {
  const Address peer = address("[fe80::9]:7946");
  EXPECT_EQ(from_system(to_system(peer, {.v6 = true, .link_scope = 4}).storage).scope, 4u);
  const Address other = address("[fe80::9%2]:7946");
  EXPECT_EQ(from_system(to_system(other, {.v6 = true, .link_scope = 4}).storage).scope, 2u);
  const Address global = address("[2001:db8::9]:7946");
  EXPECT_EQ(from_system(to_system(global, {.v6 = true, .link_scope = 4}).storage).scope, 0u);
}

TEST(socket, port_zero_gives_one_port_for_both) {
  for (const auto* text : {"127.0.0.1:0", "[::1]:0", "[::]:0"}) {
    auto both = bind_both(address(text));
    ASSERT_TRUE(both) << both.error().cause;
    EXPECT_NE(both->address.port, 0);
    EXPECT_EQ(local_address(both->udp.get()), both->address);
    EXPECT_EQ(local_address(both->listener.get()), both->address);
  }
}

TEST(socket, a_taken_port_is_named_with_a_cure) {
  auto first = bind_both(address("127.0.0.1:0"));
  ASSERT_TRUE(first);
  const std::string port = std::to_string(first->address.port);
  auto second = bind_both(first->address);
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code, Errc::io);
  EXPECT_THAT(second.error().cause, HasSubstr("TCP port " + port + " on 127.0.0.1 is already in use"));
  EXPECT_THAT(second.error().cure, HasSubstr(port));

  first->listener = Fd();
  auto third = bind_both(first->address);
  ASSERT_FALSE(third);
  EXPECT_THAT(third.error().cause, HasSubstr("UDP port " + port));
}

TEST(socket, an_address_of_another_machine_is_named_with_those_of_this_one) {
  auto bound = bind_both(address("203.0.113.77:7946"));
  ASSERT_FALSE(bound);
  EXPECT_EQ(bound.error().code, Errc::io);
  EXPECT_THAT(bound.error().cause, HasSubstr("203.0.113.77 is not an address of this machine"));
  EXPECT_THAT(bound.error().cure, HasSubstr("127.0.0.1"));
}

TEST(socket, a_link_local_address_must_name_its_interface) {
  auto bound = bind_both(address("[fe80::1]:7946"));
  ASSERT_FALSE(bound);
  EXPECT_THAT(bound.error().cause, HasSubstr("interface"));
  EXPECT_THAT(bound.error().cure, HasSubstr("%"));
}

TEST(socket, no_address_cannot_be_bound) {
  auto bound = bind_both(Address{});
  ASSERT_FALSE(bound);
  EXPECT_EQ(bound.error().code, Errc::invalid_argument);
}

TEST(interfaces, loopback_is_among_the_addresses_of_a_machine) {
  EXPECT_THAT(machine_addresses(Bridges::without), ::testing::Contains(address("127.0.0.1")));
}

TEST(interfaces, private_means_reachable_only_from_near) {
  for (const auto* text : {"10.0.0.1", "172.16.0.1", "172.31.255.1", "192.168.1.1", "100.64.0.1", "fd00::1"}) {
    EXPECT_TRUE(is_private(address(text))) << text;
  }
  for (const auto* text :
       {"11.0.0.1", "172.32.0.1", "192.0.2.1", "127.0.0.1", "169.254.1.1", "fe80::1", "2001::1"}) {
    EXPECT_FALSE(is_private(address(text))) << text;
  }
}

TEST(interfaces, a_specific_bound_address_is_advertised) {
  EXPECT_EQ(pick_advertise({}, address("192.0.2.1:7946"), {}).value(), address("192.0.2.1:7946"));
}

TEST(interfaces, bound_to_all_the_first_private_address_is_advertised_in_its_four_byte_form) {
  const std::vector<Address> machine = {address("127.0.0.1"), address("192.0.2.2"), address("10.0.0.5"),
                                        address("192.168.0.5"), address("fd00::5")};
  EXPECT_EQ(pick_advertise({}, address("0.0.0.0:7946"), machine).value(), address("10.0.0.5:7946"));
  EXPECT_EQ(pick_advertise({}, address("[::]:7946"), machine).value(), address("10.0.0.5:7946"));
  EXPECT_EQ(pick_advertise({}, address("[::]:7946"), {address("::1"), address("fd00::5")}).value(),
            address("[fd00::5]:7946"));
}

TEST(interfaces, what_is_wanted_is_advertised_with_the_bound_port_if_it_has_none) {
  const Address bound = address("0.0.0.0:7946"), both = address("[::]:7946");
  EXPECT_EQ(pick_advertise(address("203.0.113.7:99"), bound, {}).value(), address("203.0.113.7:99"));
  EXPECT_EQ(pick_advertise(address("203.0.113.7"), bound, {}).value(), address("203.0.113.7:7946"));
  EXPECT_EQ(pick_advertise(address("203.0.113.7"), both, {}).value(), address("203.0.113.7:7946"));
  EXPECT_EQ(pick_advertise(address("2001:db8::7"), both, {}).value(), address("[2001:db8::7]:7946"));
}

TEST(interfaces, an_address_of_a_family_that_is_not_served_is_not_advertised) {
  for (const auto& [wanted, bound] :
       {std::pair{"2001:db8::7", "0.0.0.0:7946"}, {"2001:db8::7", "127.0.0.1:7946"}, {"127.0.0.1", "[::1]:7946"}}) {
    const auto refused = pick_advertise(address(wanted), address(bound), {});
    ASSERT_FALSE(refused) << wanted;
    EXPECT_EQ(refused.error().code, Errc::invalid_config);
  }
}

TEST(interfaces, without_a_private_address_a_public_one_is_found_and_loopback_only_for_want_of_another) {
  const std::vector<Address> machine = {address("127.0.0.1"), address("169.254.0.9"), address("192.0.2.2"),
                                        address("fe80::5"), address("2001:db8::5")};
  EXPECT_EQ(pick_found(address("0.0.0.0:7946"), machine), address("192.0.2.2:7946"));
  EXPECT_EQ(pick_found(address("[::]:7946"), {machine[0], machine[3], machine[4]}), address("[2001:db8::5]:7946"));
  EXPECT_EQ(pick_found(address("0.0.0.0:7946"), {machine[0], machine[4]}), address("127.0.0.1:7946"));
  EXPECT_FALSE(pick_found(address("0.0.0.0:7946"), {machine[4]}).valid());
  EXPECT_FALSE(pick_advertise({}, address("0.0.0.0:7946"), {machine[4]}));
}

TEST(interfaces, a_node_that_is_reached_over_ipv6_only_listens_there) {
  const Address v4 = address("0.0.0.0:7946"), all = address("[::]:7946");
  EXPECT_EQ(pick_bind({address("127.0.0.1"), address("192.0.2.2"), address("::1"), address("2001:db8::5")}), v4);
  EXPECT_EQ(pick_bind({address("127.0.0.1"), address("169.254.0.9"), address("2001:db8::5")}), all);
  EXPECT_EQ(pick_bind({address("127.0.0.1"), address("::1")}), all) << "whatever comes later";
  EXPECT_EQ(pick_bind({address("127.0.0.1")}), v4);
}

TEST(interfaces, a_place_is_an_address_an_interface_or_a_host_name) {
  EXPECT_EQ(find_place("192.0.2.1", 7).value().address, address("192.0.2.1:7"));
  const Place lo = find_place("lo:9", 7).value();
  EXPECT_EQ(lo.address, address("127.0.0.1:9"));
  EXPECT_EQ(lo.interface, "lo");
  const Place host = find_place("localhost", 7).value();
  EXPECT_TRUE(host.address.is_loopback());
  EXPECT_EQ(host.address.port, 7);
  EXPECT_EQ(host.interface, "");
  EXPECT_EQ(host.host, "localhost");
  EXPECT_FALSE(find_place("1.2.3", 7)) << "a number is missing";
  const auto none = find_place("not..a..name", 7);
  ASSERT_FALSE(none);
  EXPECT_THAT(none.error().cause, HasSubstr("an interface"));
  EXPECT_THAT(none.error().cure, HasSubstr("lo"));
}

TEST(MeantBy, a_machines_own_name_means_the_address_that_others_reach) {
  const Address loopback = *parse_address("127.0.1.1:8000");
  const std::vector<Address> machine{*parse_address("127.0.0.1", 0), *parse_address("10.0.0.5", 0)};
  EXPECT_EQ(to_string(meant_by("web1", loopback, "web1", machine)), "10.0.0.5:8000");
  EXPECT_EQ(to_string(meant_by("web1.example", loopback, "web1", machine)), "10.0.0.5:8000");
  EXPECT_EQ(meant_by("localhost", loopback, "web1", machine), loopback);
  EXPECT_EQ(meant_by("web1", loopback, "web1", {machine[0]}), loopback) << "there is no network";
  const Address other = *parse_address("10.0.0.7:8000");
  EXPECT_EQ(meant_by("web1", other, "web1", machine), other);
}

TEST(interfaces, a_host_names_address_stays_while_the_name_has_it) {
  const std::vector<Address> found{address("192.0.2.1:7"), address("192.0.2.2:7")};
  EXPECT_EQ(pick_of_host("home.example", found, {}), found[0]);
  EXPECT_EQ(pick_of_host("home.example", found, found[1]), found[1]);
  EXPECT_EQ(pick_of_host("home.example", found, address("192.0.2.3:7")), found[0]) << "it has moved";
}

TEST(Interfaces, the_way_to_a_peer_tells_where_it_begins) {
  EXPECT_FALSE(source_towards(address("127.0.0.1:7")).valid()) << "this machine itself";
  EXPECT_FALSE(source_towards(address("0.0.0.0:7")).valid());
  for (const Address& own : machine_addresses(Bridges::with)) {
    Address there = own;
    there.port = 7;
    EXPECT_FALSE(source_towards(there).valid()) << to_string(own);
    EXPECT_TRUE(is_link_local(own) || can_bind(own)) << to_string(own);
  }
  EXPECT_FALSE(can_bind(address("203.0.113.77:7")));
}

TEST(Interfaces, an_interface_that_is_not_there_may_come) {
  EXPECT_TRUE(find_place("wg77", 7).error().may_come);
  EXPECT_TRUE(find_place("wg77.100:8", 7).error().may_come) << "a VLAN";
  EXPECT_FALSE(find_place("1.2.3", 7).error().may_come);
}

}  // namespace
}  // namespace hearsay::net
