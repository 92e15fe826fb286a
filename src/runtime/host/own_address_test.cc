#include "runtime/host/own_address.h"

#include <gtest/gtest.h>

namespace hearsay::host {
namespace {

Address at(const char* text) { return parse_address(text).value().machine(); }

const Address kAll = parse_address("[::]:7946").value();
const Address kAllV4 = parse_address("0.0.0.0:7946").value();
const Address kLan = at("10.12.0.3"), kVpn = at("10.8.0.3"), kPublic = at("198.51.100.3"), kSix = at("fd12::3");

std::string picked(const Address& bound, const LocalAddresses& local) { return to_string(pick_own(bound, local)); }

// After how many checks the address changes; 0: not within 1000.
unsigned looks_until_moved(BetterAddress& better, const Address& present, const LocalAddresses& local) {
  for (unsigned look = 1; look <= 1000; ++look) {
    if (better.look(kAll, present, local).valid()) return look;
  }
  return 0;
}

TEST(OwnAddress, the_address_that_reaches_the_peers_is_told) {
  EXPECT_EQ(picked(kAll, {{kVpn, kLan}, {kLan}}), "10.12.0.3:7946");
  EXPECT_EQ(picked(kAll, {{kLan, kPublic}, {kPublic}}), "198.51.100.3:7946");
  EXPECT_EQ(picked(kAll, {{kLan, kSix}, {kSix}}), "[fd12::3]:7946");
  EXPECT_EQ(picked(kAll, {{kVpn, kLan}, {kVpn, kLan, kLan}}), "10.12.0.3:7946");
}

TEST(OwnAddress, among_those_that_reach_peers_ipv4_goes_first) {
  EXPECT_EQ(picked(kAll, {{kLan, kSix}, {kSix, kSix, kLan}}), "10.12.0.3:7946");
}

TEST(OwnAddress, a_socket_for_ipv4_alone_is_not_told_at_an_ipv6_address) {
  EXPECT_EQ(picked(kAllV4, {{kLan, kSix}, {kSix}}), "10.12.0.3:7946");
}

TEST(OwnAddress, without_a_way_to_any_peer_a_private_ipv4_address_is_told) {
  EXPECT_EQ(picked(kAll, {{kSix, kPublic, kLan}, {}}), "10.12.0.3:7946");
  EXPECT_FALSE(pick_own(kAll, {}).valid());
}

TEST(OwnAddress, a_better_address_is_taken_once_it_has_been_there_for_a_while) {
  for (const Address& present : {kVpn, kSix}) {
    BetterAddress better;
    const LocalAddresses late{{kLan, present}, {kLan}};
    EXPECT_FALSE(better.look(kAll, present, late).valid());
    EXPECT_FALSE(better.look(kAll, present, {{present}, {}}).valid()) << "it went away again";
    EXPECT_FALSE(better.look(kAll, present, late).valid());
    EXPECT_FALSE(better.look(kAll, present, late).valid());
    EXPECT_EQ(to_string(better.look(kAll, present, late)), "10.12.0.3:7946");
  }
}

TEST(OwnAddress, an_address_that_reaches_a_peer_stays) {
  BetterAddress better;
  EXPECT_EQ(looks_until_moved(better, kVpn, {{kLan, kVpn}, {kLan, kLan, kVpn}}), 0u);
  EXPECT_EQ(looks_until_moved(better, kLan, {{kLan, kSix}, {kLan, kSix, kSix}}), 0u);
  EXPECT_EQ(looks_until_moved(better, kLan, {{kLan, kVpn, kSix}, {}}), 0u) << "no peer is reached from anywhere";
}

TEST(OwnAddress, each_move_makes_the_next_one_wait_for_longer_until_it_has_been_calm) {
  BetterAddress better;
  const LocalAddresses to_lan{{kLan, kVpn}, {kLan}}, to_vpn{{kLan, kVpn}, {kVpn}};
  EXPECT_EQ(looks_until_moved(better, kVpn, to_lan), 3u);
  EXPECT_EQ(looks_until_moved(better, kLan, to_vpn), 6u);
  EXPECT_EQ(looks_until_moved(better, kVpn, to_lan), 12u);
  for (unsigned look = 0; look < BetterAddress::kCalm; ++look) better.look(kAll, kLan, to_lan);
  EXPECT_EQ(looks_until_moved(better, kLan, to_vpn), 3u);
}

}  // namespace
}  // namespace hearsay::host
