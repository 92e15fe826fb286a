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

TEST_F(Authorship, a_writer_is_narrowed_while_it_lacks_a_permission_for_keys_that_it_once_had) {
  EXPECT_TRUE(narrowed_writers(here).empty());
  give_role(here, 2, 10, {"kv:a"});
  const auto first = narrowed_writers(here);
  EXPECT_EQ(first.size(), first.count(name(10)));
  give_role(here, 2, 10, {"kv:b"});
  EXPECT_NE(narrowed_writers(here).at(name(10)), first.at(name(10)));
  give_role(here, 2, 10, {"*"});
  EXPECT_TRUE(narrowed_writers(here).empty());
}

TEST_F(Authorship, a_new_machine_is_narrowed_if_an_earlier_one_with_its_name_could_write_more) {
  const struct {
    std::vector<std::string> earlier, later;
    bool is_narrowed;
  } cases[] = {{{"kv:a/*"}, {"kv:a/*"}, false},
               {{"kv:a/b", "event:go"}, {"kv:a/*"}, false},
               {{"kv:a/*"}, {"kv:a/b"}, true},
               {{"file:a", "kv:a"}, {"kv:a"}, true},
               {{"*"}, {"kv:a"}, true}};
  for (const auto& [earlier, later, is_narrowed] : cases) {
    Records records = copy_of(here);
    const auto admit_job = [&](Key key, const std::vector<std::string>& write) {
      issue(records, 2, {.subject = {signing(key)}, .name = "job", .role = {"role", write}, .number = ++number});
    };
    admit_job(20, earlier);
    issue(records, 2, revocation_for(records, signing(20)));
    admit_job(21, later);
    EXPECT_EQ(narrowed_writers(records).contains("job"), is_narrowed) << earlier[0] << " " << later[0];
  }
}

TEST_F(Authorship, a_retired_key_has_no_right) {
  retire(here, 2, {id(10)});
  EXPECT_EQ(right(10, "a"), Right::none);
}

}  // namespace hearsay::records_test
