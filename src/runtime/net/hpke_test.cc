#include "runtime/net/hpke.h"

#include <gtest/gtest.h>

#include <boost/algorithm/hex.hpp>

namespace hearsay::hpke_test {

IdentityKey key(std::string_view hex) {
  IdentityKey bytes{};
  boost::algorithm::unhex(hex.begin(), hex.end(), bytes.begin());
  return bytes;
}

// The test vector of RFC 9180, appendix A.7.3.
struct Hpke : testing::Test {
  const ByteView info = as_bytes("Ode on a Grecian Urn");
  const IdentityCrypto::KeyPair sender{key("c85f136e06d72d28314f0e34b10aadc8d297e9d71d45a5662c2b7c3b9f9f9405"),
                                       key("89eb1feae431159a5250c5186f72a15962c8d0debd20a8389d8b6e4996e14306")};
  const IdentityCrypto::KeyPair receiver{key("ed88cda0e91ca5da64b6ad7fc34a10f096fa92f0b9ceff9d2c55124304ed8b4a"),
                                         key("ffd7ac24694cb17939d95feb7c4c6539bb31621deb9b96d715a64abdd9d14b10")};
  const IdentityKey new_secret = key("83d3f217071bbf600ba6f081f6e4005d27b97c8001f55cb5ff6ea3bbea1d9295");
  const IdentityKey encapsulated = key("5ac1671a55c5c3875a8afe74664aa8bc68830be9ded0c5f633cd96400e8b5c05");
  const IdentityCrypto::Agreed exported{key("83c1bac00a45ed4cb6bd8a6007d2ce4ec501f55e485c5642bd01bf6b6d7d6f0a"),
                                        key("08a1d1ad2af3ef5bc40232a64f920650eb9b1034fac3892f729f7949621bf06e")};
};

TEST_F(Hpke, both_sides_find_the_keys_of_the_rfc) {
  const auto start = net::hpke_start(sender, new_secret, receiver.key, info).value();
  EXPECT_EQ(start.encapsulated, encapsulated);
  EXPECT_EQ(start.keys, exported);
  EXPECT_EQ(net::hpke_accept(receiver, encapsulated, sender.key, info), exported);
}

TEST_F(Hpke, keys_of_small_order_are_refused) {
  EXPECT_FALSE(net::hpke_start(sender, new_secret, {}, info));
  EXPECT_FALSE(net::hpke_accept(receiver, {1}, sender.key, info));
  EXPECT_FALSE(net::hpke_accept(receiver, encapsulated, {}, info));
}

}  // namespace hearsay::hpke_test
