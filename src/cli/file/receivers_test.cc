#include "cli/file/receivers.h"

#include <gtest/gtest.h>

namespace hearsay::cli {

class FileReceivers : public testing::Test {
 protected:
  using Names = std::vector<std::string>;
  static Receivers with_member(std::optional<api::RolloutFiles> files, const char* state = "passed") {
    return {.members = {{.name = "n1", .state = state, .files = std::move(files)}}};
  }
  const api::FileInfo file{.name = "web/db", .where = {{"role", "db"}}};
  const api::RolloutFiles with_file{.tagged = {"web/db"}};
  const api::RolloutFiles with_old_file{.kept = {"web/db"}};
  const TagsByMember tagged = std::map<std::string, Tags>{{"n1", file.where}};
  const TagsByMember untagged = std::map<std::string, Tags>{{"n1", {}}};
};

TEST_F(FileReceivers, a_file_is_applied_only_if_a_member_reports_it) {
  EXPECT_FALSE(delivery_of_put(file, with_member(with_file), untagged).error);
  EXPECT_TRUE(delivery_of_put(file, with_member(with_old_file), std::nullopt).error);
  EXPECT_TRUE(delivery_of_put(file, {}, tagged).error.value().cure.ends_with("no sync with --stages: n1"));
}

TEST_F(FileReceivers, a_return_to_the_last_good_file_needs_no_member_that_gets_it) {
  const Delivery delivery = delivery_of_put(file, {.is_return = true}, untagged);
  EXPECT_FALSE(delivery.error);
  EXPECT_NE(delivery.warning, "");
}

TEST_F(FileReceivers, a_member_that_has_got_the_tag_since_its_turn_is_awaited_while_it_runs) {
  EXPECT_EQ(delivery_of_put(file, with_member(api::RolloutFiles{}), tagged).awaited, Names{"n1"});
  EXPECT_EQ(delivery_of_put(file, with_member(api::RolloutFiles{}, "down"), tagged).awaited, Names{});
}

TEST_F(FileReceivers, the_list_of_members_stands_in_for_an_older_sync) {
  EXPECT_FALSE(delivery_of_put(file, with_member(std::nullopt), tagged).error);
  EXPECT_TRUE(delivery_of_put(file, with_member(std::nullopt), untagged).error);
  const Delivery unknown = delivery_of_put(file, with_member(std::nullopt), std::nullopt);
  EXPECT_FALSE(unknown.error);
  EXPECT_NE(unknown.warning, "");
}

TEST_F(FileReceivers, a_deletion_is_not_applied_where_the_file_is_kept) {
  EXPECT_TRUE(delivery_of_deletion("web/db", with_member(with_old_file)).error);
  EXPECT_FALSE(delivery_of_deletion("web/other", with_member(with_old_file)).error);
}

}  // namespace hearsay::cli
