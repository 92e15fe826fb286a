#include "runtime/transfer/framing.h"

#include <gtest/gtest.h>

#include "runtime/net/identity_crypto.h"
#include "runtime/net/seal.h"

namespace hearsay::transfer {
namespace {

const Bytes kOldKey(32, 1), kNewKey(16, 2);

// All that a sender writes for one message, to a receiver with this salt.
Bytes recording(const engine::Secrets& secrets, std::uint8_t receiver_salt, Aead& aead) {
  Framing sender(secrets, {1}, aead);
  Bytes preamble, out;
  Framing(secrets, {receiver_salt}, aead).write_preamble(preamble);
  EXPECT_TRUE(sender.read(preamble));
  sender.write_preamble(out);
  sender.write(wire::FileData{1, 2, as_bytes("secret")}, out);
  return out;
}

// What a receiver with the salt 2 makes of it.
std::string received(const engine::Secrets& secrets, ByteView bytes, Aead& aead) {
  Framing receiver(secrets, {2}, aead);
  for (;;) {
    const auto taken = receiver.read(bytes);
    if (!taken) return wire::name_of(taken.error());
    if (taken->bytes == 0) return "more";
    if (taken->message) return std::string(as_text(std::get<wire::FileData>(*taken->message).bytes));
    bytes = bytes.subspan(taken->bytes);
  }
}

TEST(FileFraming, with_keys_only_those_who_have_one_can_read_or_write) {
  net::OpenSslAead aead;
  const Bytes sealed = recording({{kNewKey}, ""}, 2, aead);
  EXPECT_EQ(as_text(sealed).find("secret"), std::string::npos);
  EXPECT_EQ(received({{kOldKey, kNewKey}, ""}, sealed, aead), "secret");
  EXPECT_EQ(received({{kOldKey}, ""}, sealed, aead), "not_opened");
  EXPECT_EQ(received({}, sealed, aead), "not_opened");
  const Bytes plain = recording({}, 2, aead);
  EXPECT_EQ(received({}, plain, aead), "secret");
  EXPECT_EQ(received({{kOldKey}, ""}, plain, aead), "plaintext");
  EXPECT_EQ(received({{kOldKey}, "", false}, plain, aead), "secret");
}

TEST(FileFraming, a_recording_of_another_connection_is_worthless) {
  net::OpenSslAead aead;
  EXPECT_EQ(received({{kOldKey}, ""}, recording({{kOldKey}, ""}, 3, aead), aead), "not_opened");
}

// The secrets of the member 1 or 2.
engine::Secrets of_member(std::uint8_t own, bool requires_forward_secrecy = false) {
  const IdentityCrypto& crypto = net::openssl_identity();
  engine::PairSecrets pairs{&crypto, {}, own, {0, own}, requires_forward_secrecy};
  pairs.peers = {{1, crypto.exchange_key({0, 1})}, {2, crypto.exchange_key({0, 2})}};
  return {{}, "", true, true, std::make_shared<const engine::PairSecrets>(pairs)};
}

TEST(FileFraming, with_identities_the_receivers_key_does_not_open_a_recording) {
  net::OpenSslAead aead;
  Framing sender(of_member(1), {0, 0, 0, 0, 1}, aead);
  Framing receiver(of_member(2), {2}, aead);
  Bytes there, back;
  sender.write_preamble(there);
  receiver.write_preamble(back);
  const std::size_t preamble = there.size();
  ASSERT_TRUE(sender.read(back) && receiver.read(there));
  ASSERT_TRUE(sender.write_new_key(there) && receiver.write_new_key(back));
  ASSERT_TRUE(sender.read(ByteView(back).subspan(preamble)) && receiver.read(ByteView(there).subspan(preamble)));
  const std::size_t head = there.size();
  ASSERT_TRUE(sender.write(wire::FileData{1, 2, as_bytes("secret")}, there));
  EXPECT_TRUE(receiver.read(ByteView(there).subspan(head)).value().message);
  EXPECT_EQ(received(of_member(2), there, aead), "not_opened");

  Bytes of_old_release = to_bytes(ByteView(there).first(preamble));
  of_old_release[3] = 0;
  EXPECT_EQ(received(of_member(2), of_old_release, aead), "more");
  EXPECT_EQ(received(of_member(2, true), of_old_release, aead), "not_opened");
}

TEST(FileFraming, a_part_waits_for_the_rest_but_not_for_a_huge_length) {
  net::OpenSslAead aead;
  Bytes bytes = recording({}, 2, aead);
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_EQ(received({}, ByteView(bytes).first(size), aead), "more");
  bytes[19] = 1;
  EXPECT_EQ(received({}, bytes, aead), "too_large");
}

}  // namespace
}  // namespace hearsay::transfer
