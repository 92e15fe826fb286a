#include "runtime/net/identity_crypto.h"

#include <gtest/gtest.h>

#include "base/base64.h"

namespace hearsay::net {

TEST(IdentityCrypto, a_signature_fits_only_its_key_and_text) {
  const IdentityCrypto& crypto = openssl_identity();
  const Signature signature = crypto.sign({1}, as_bytes("a"));
  EXPECT_TRUE(crypto.verify(crypto.signing_key({1}), as_bytes("a"), signature));
  EXPECT_FALSE(crypto.verify(crypto.signing_key({1}), as_bytes("b"), signature));
  EXPECT_FALSE(crypto.verify(crypto.signing_key({2}), as_bytes("a"), signature));
  EXPECT_FALSE(crypto.verify({1}, as_bytes("a"), Signature{1})) << "the neutral point";
}

// RFC 7748, section 6.1.
TEST(IdentityCrypto, its_exchange_keys_are_those_of_x25519) {
  IdentityKey secret{};
  std::ranges::copy(base::from_base64("dwdtCnMYpX08FsFyUbJmRd9ML4frwJkqsXf7pR25LCo=").value(), secret.begin());
  EXPECT_EQ(base::to_base64(openssl_identity().exchange_key(secret)),
            "hSDwCYkwp1R0i33ctD73Wg2/Og0mOBr066SpjqqbTmo=");
  EXPECT_FALSE(check_openssl_identity());
}

TEST(IdentityCrypto, only_the_two_ends_agree_on_keys) {
  const IdentityCrypto& crypto = openssl_identity();
  const auto keys = crypto.agree({8}, crypto.exchange_key({16}), as_bytes("a")).value();
  EXPECT_EQ(keys, crypto.agree({16}, crypto.exchange_key({8}), as_bytes("a")));
  EXPECT_NE(keys, crypto.agree({24}, crypto.exchange_key({8}), as_bytes("a")));
  EXPECT_NE(keys, crypto.agree({16}, crypto.exchange_key({8}), as_bytes("b")));
  EXPECT_NE(keys[0], keys[1]);
  EXPECT_FALSE(crypto.agree({8}, {}, as_bytes("a")));
}

}  // namespace hearsay::net
