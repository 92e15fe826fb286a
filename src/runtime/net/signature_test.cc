#include "runtime/net/signature.h"

#include <gtest/gtest.h>

#include <cstdio>
#include <fstream>

#include "base/base64.h"
#include "hearsay/kv_signed.h"

namespace hearsay::net {
namespace {

// RFC 8032, section 7.1, test 2, as PKCS #8.
constexpr const char* kPem =
    "-----BEGIN PRIVATE KEY-----\n"
    "MC4CAQAwBQYDK2VwBCIEIEzNCJso/5banbbDRuwRTg9bijGfNaumJNqM9u1PuKb7\n"
    "-----END PRIVATE KEY-----\n";

TEST(Signature, only_the_signer_can_have_signed_it) {
  const std::string path = testing::TempDir() + "signer.pem";
  std::ofstream(path) << kPem;
  const auto signer = Signer::load(path);
  ASSERT_TRUE(signer) << signer.error().cause;
  EXPECT_EQ(base::to_base64(signer->public_key()), "PUAXw+hDiVqStwqnTRt+vJyYLM8uxJaMwM1V8Sr0Zgw=");
  const Bytes signature = signer->sign(as_bytes("r"));
  EXPECT_EQ(base::to_base64(signature).substr(0, 12), "kqAJqfDUyrhy");
  EXPECT_TRUE(verify_ed25519(signer->public_key(), as_bytes("r"), signature));
  EXPECT_FALSE(verify_ed25519(signer->public_key(), as_bytes("s"), signature));
  EXPECT_FALSE(verify_ed25519(signer->public_key(), as_bytes("r"), ByteView(signature).first(63)));
  std::ofstream(path) << "no key";
  EXPECT_FALSE(Signer::load(path));
  std::remove(path.c_str());
  EXPECT_FALSE(Signer::load(path));
}

TEST(Signature, a_key_with_a_passphrase_opens_only_with_it) {
  const std::string path = testing::TempDir() + "encrypted.pem";
  std::ofstream(path) << make_signing_key("open sesame").value();
  const auto load = [&](const std::string& passphrase) {
    return Signer::load(path, [&] { return Result<std::string>(passphrase); });
  };
  EXPECT_TRUE(load("open sesame"));
  EXPECT_EQ(load("open barley").error().cause, "the passphrase does not open " + path);
  EXPECT_EQ(Signer::load(path).error().cause, path + ": the key has a password");
  std::ofstream(path) << make_signing_key("").value();
  EXPECT_TRUE(Signer::load(path));
  std::remove(path.c_str());
}

TEST(Signature, a_signed_value_is_read_as_it_was_written) {
  for (const bool deleted : {false, true}) {
    const std::string signer = base::to_base64(Bytes(32, 1));
    const std::string signature = base::to_base64(Bytes(64, 2));
    const SignedValue value{7, signer, signature, deleted, deleted ? "" : "line\nline"};
    const std::string text = write_signed(value);
    const auto read = read_signed(text);
    ASSERT_TRUE(read);
    EXPECT_EQ(write_signed(*read), text);
    EXPECT_NE(text_to_sign("a", *read), text_to_sign("b", *read));
  }
  const std::string words = base::to_base64(Bytes(32, 1)) + " " + base::to_base64(Bytes(64, 2));
  EXPECT_TRUE(read_signed("hearsay-signed 1 7 put " + words + "\n"));
  for (const std::string& text :
       {std::string(), std::string("250"), "hearsay-signed 1 x put " + words + "\n",
        "hearsay-signed 1 7 move " + words + "\n", "hearsay-signed 1 7 put " + words.substr(0, 44) + "\n",
        "hearsay-signed 1 7 put " + words + " c\n", "hearsay-signed 1 7 put " + words,
        "hearsay-signed 1 7 put a" + words + "\n"})
    EXPECT_FALSE(read_signed(text)) << text;
}

}  // namespace
}  // namespace hearsay::net
