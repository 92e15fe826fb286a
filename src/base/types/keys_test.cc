#include "hearsay/keys.h"

#include <gtest/gtest.h>

#include "base/base64.h"

namespace hearsay {
namespace {

TEST(KeyFingerprint, it_is_the_begin_of_what_sha256sum_prints) {
  const auto key = base::from_base64("AAECAwQFBgcICQoLDA0ODw==").value();  // base64 -d | sha256sum
  EXPECT_EQ(key_fingerprint(key), "be45cb26");
  EXPECT_TRUE(is_key_fingerprint("be45cb26"));
  for (const char* none : {"", "be45cb2", "be45cb261", "BE45CB26", "be45cb2g", "AAECAwQFBgcICQoLDA0ODw=="})
    EXPECT_FALSE(is_key_fingerprint(none)) << none;
}

}  // namespace
}  // namespace hearsay
