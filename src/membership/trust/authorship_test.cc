// What a member's signature is worth after its role has changed.
#include "membership/trust/authorship.h"

#include "support/records_fixture.h"

namespace hearsay::records_test {

struct Authorship : TrustRecords {
  Right right(Key member, std::string_view key) const { return right_of(here, id(member), kv_subject(key)); }
};

TEST_F(Authorship, a_permission_that_was_taken_away_is_a_former_one) {
  issue(here, 2,
        {.subject = {signing(12)},
         .name = name(12),
         .role = {"role", {"kv:a", "kv:b"}},
         .invitation = id(kInvitation),
         .number = ++number});
  give_role(here, 2, 12, {"kv:a"});
  EXPECT_EQ(right(12, "a"), Right::present);
  EXPECT_EQ(right(12, "b"), Right::former);
  EXPECT_EQ(right(12, "c"), Right::none);
  EXPECT_EQ(right_of(here, id(12), std::nullopt), Right::none);
  EXPECT_EQ(right_of(here, id(10), std::nullopt), Right::present);
  EXPECT_EQ(right(99, "a"), Right::none);
}

TEST_F(Authorship, a_revoked_key_keeps_its_writes_until_it_is_called_stolen) {
  revoke(here, 2, 10);
  EXPECT_EQ(right(10, "a"), Right::former);
  revoke(here, 3, 10, true);
  EXPECT_EQ(right(10, "a"), Right::none);
}

TEST_F(Authorship, what_the_old_release_has_taken_away_stays_worthless) {
  issue(here, 2, {.kind = Kind::revocation, .subject = {signing(10)}});
  EXPECT_EQ(right(10, "a"), Right::none);
  issue(here, 2, {.subject = {signing(11)}, .name = name(11), .role = {"role", {"kv:a"}}, .serial = 1});
  EXPECT_EQ(right(11, "b"), Right::none);
}

TEST_F(Authorship, a_retired_key_has_no_right) {
  retire(here, 2, {id(10)});
  EXPECT_EQ(right(10, "a"), Right::none);
}

}  // namespace hearsay::records_test
