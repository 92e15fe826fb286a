#include "cli/file/tagged_changes.h"

#include <gtest/gtest.h>

#include "hearsay/rollouts.h"
#include "services/files/record.h"

namespace hearsay::cli {

class TaggedChanges : public testing::Test {
 protected:
  static std::string file(std::uint64_t size, Tags where = {}) {
    return services::files::encode({.contents = {size}, .origin = "n1", .where = std::move(where)});
  }
  std::vector<std::string> groups(const Tags& tags) const { return groups_of_changes(next, good, tags).own; }

  const Tags db{{"role", "db"}};
  const Tags web{{"role", "web"}};
  Files good{{"all", file(1)}, {"db", file(1, db)}, {"web", file(1, web)}};
  Files next = good;
};

TEST_F(TaggedChanges, a_change_for_all_members_has_no_group) {
  next["all"] = file(2);
  EXPECT_TRUE(groups(db).empty());
  next.erase("all");
  EXPECT_TRUE(groups(db).empty());
}

TEST_F(TaggedChanges, members_share_a_group_if_they_get_a_file_by_the_same_tag) {
  next["db"] = file(2, db);
  next["web"] = file(2, web);
  EXPECT_EQ(groups(db).size(), 1u);
  EXPECT_EQ(groups(db), groups({{"role", "db"}, {"rack", "7"}}));
  EXPECT_NE(groups(db), groups(web));
  EXPECT_TRUE(is_for_others(next, good, {}));
}

TEST_F(TaggedChanges, those_that_lose_a_file_are_another_group_than_those_that_keep_it) {
  next["all"] = file(1, db);
  EXPECT_EQ(groups(web).size(), 1u);
  EXPECT_EQ(groups(web), groups({}));
  EXPECT_NE(groups(web), groups(db));
}

TEST_F(TaggedChanges, those_that_gain_a_file_are_a_group_even_if_all_members_get_it) {
  next["db"] = file(1);
  EXPECT_TRUE(groups(db).empty());
  EXPECT_EQ(groups(web).size(), 1u);
}

TEST_F(TaggedChanges, a_group_keeps_its_name_for_as_long_as_its_change_stays) {
  next["db"] = file(2, db);
  const std::vector<std::string> first = groups(db);
  next["all"] = file(2);
  next["db"] = services::files::encode({.contents = {2}, .origin = "n2", .where = db});
  EXPECT_EQ(groups_of_changes(next, good, web).all, first);
  next["db"] = file(3, db);
  EXPECT_NE(groups(db), first);
}

TEST_F(TaggedChanges, all_tagged_files_count_for_a_late_member) {
  EXPECT_EQ(groups(db).size(), 1u);
  EXPECT_TRUE(groups({}).empty());
}

TEST_F(TaggedChanges, an_untried_file_keeps_its_group_until_it_is_replaced) {
  const std::vector<std::string> untried = groups(db);
  next["all"] = file(2);
  EXPECT_EQ(groups_of_changes(next, good, db, untried).own, untried);
  EXPECT_TRUE(groups_of_changes(next, good, web, untried).own.empty());
  next["db"] = file(2, db);
  EXPECT_EQ(groups_of_changes(next, good, web, untried).all, groups(db));
}

TEST_F(TaggedChanges, a_new_machine_can_tell_that_it_gains_or_loses_a_file_without_the_version_before) {
  next["db"] = file(1);
  next.erase("web");
  const std::vector<std::string> untried = groups_of_changes(next, good, {}).all;
  EXPECT_EQ(groups_of_changes(next, next, web, untried).own.size(), 2u);
  EXPECT_EQ(groups_of_changes(next, next, {}, untried).own.size(), 1u);
  EXPECT_TRUE(groups_of_changes(next, next, db, untried).own.empty());
}

}  // namespace hearsay::cli
