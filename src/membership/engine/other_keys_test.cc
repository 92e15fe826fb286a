// A member that has other keys than the rest: what both sides tell people, and how it comes back.
#include <gmock/gmock.h>

#include "hearsay/keys.h"
#include "hearsay/node.h"
#include "support/link.h"
#include "support/openssl_aead.h"

namespace hearsay {
namespace {

using std::chrono::seconds;
using testing::HasSubstr;
using testing::IsEmpty;

const Bytes kOld = tests::counting_key(32, 1);
const Bytes kNew = tests::counting_key(32, 2);

class OtherKeysTest : public testing::TestWithParam<Family> {
 protected:
  // n1 and n2 have these keys, n3 only the old one. It wants to join.
  void start(const std::vector<Bytes>& keys) {
    Config config;
    config.family = GetParam();
    for (std::uint8_t last = 1; last <= 3; ++last) {
      config.crypto.keys = last == 3 ? std::vector<Bytes>{kOld} : keys;
      if (last > 1) config.contact.seeds = {"10.0.0.1"};
      link.add(config, last, {.aead = &aead, .nonces = &nonces});
    }
    link.pass(seconds(60));
  }
  KeyFigures keys(std::size_t number) { return link.node(number).info().of<KeyFigures>(); }
  TakeKeys::Answer take(std::size_t number, std::vector<Bytes> keys) {
    link.command(number, Ask(CommandId{9}, TakeKeys{std::move(keys)}));
    const auto& done = std::get<CommandDone>(link.notices(number).back().body);
    error = done.error;
    return error ? TakeKeys::Answer() : std::any_cast<TakeKeys::Answer>(done.answer);
  }

  tests::OpensslAead aead;
  tests::CountingNonces nonces;
  tests::Link link;
  std::optional<Error> error;
};
INSTANTIATE_TEST_SUITE_P(Families, OtherKeysTest, testing::Values(Family::swim, Family::heartbeat),
                         [](const auto& family) { return std::string(name_of(family.param)); });

TEST_P(OtherKeysTest, both_sides_say_who_lacks_which_key_until_it_has_them) {
  start({kNew});
  EXPECT_EQ(link.status(0, "n2"), "alive");
  EXPECT_THAT(keys(0).trouble,
              HasSubstr("10.0.0.3 uses a key that this node does not have (it has " + key_fingerprint(kNew) + ")"));
  EXPECT_THAT(keys(2).trouble, HasSubstr("(it has " + key_fingerprint(kOld) + "). Give this node the keys of"));
  EXPECT_TRUE(take(2, {kNew}).changed);
  EXPECT_FALSE(take(2, {kNew}).changed);
  link.pass(seconds(60));
  EXPECT_EQ(link.status(0, "n3"), "alive");
  for (std::size_t i = 0; i < 3; ++i) EXPECT_THAT(keys(i).trouble, IsEmpty());
}

TEST_P(OtherKeysTest, while_the_old_key_can_still_be_read_it_is_named) {
  start({kNew, kOld});
  EXPECT_THAT(keys(2).trouble, HasSubstr("Give this node the keys of"));
  if (GetParam() == Family::heartbeat) return;  // the others hear it, so it is alive
  ASSERT_NE(link.status(0, "n3"), "alive");
  EXPECT_THAT(keys(0).trouble, HasSubstr("n3 still uses the old key " + key_fingerprint(kOld)));
}

TEST_P(OtherKeysTest, keys_that_are_none_change_nothing) {
  start({kNew});
  for (const std::vector<Bytes>& wrong :
       {std::vector<Bytes>{}, std::vector<Bytes>{kNew, Bytes(5)}, std::vector<Bytes>(1, Bytes(33))}) {
    take(0, wrong);
    ASSERT_TRUE(error);
    EXPECT_EQ(error->code, Errc::invalid_argument);
  }
  EXPECT_EQ(keys(0).held, std::vector<std::string>{key_fingerprint(kNew)});
}

}  // namespace
}  // namespace hearsay
