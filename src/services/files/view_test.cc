#include "services/files/view.h"

#include <gtest/gtest.h>

namespace hearsay::services::files {
namespace {

class FileView : public testing::Test {
 protected:
  FileView() {
    view_.files.push_back({"app", Record{contents_}, {}});
    add("n1", held_).member.is_self = true;
  }
  MemberFiles& add(const std::string& name, const Progress& progress) {
    MemberFiles& holder = view_.members.emplace_back();
    holder.member.name = name;
    holder.held = held_text({{contents_, progress}});
    holder.coming = coming_text({{contents_, progress}}, true);
    return holder;
  }
  std::string line() const { return status_of(view_, "app", {{contents_, held_}})->line(); }

  const Contents contents_{1000, {7}};
  const Progress held_{FileInfo::State::held, 1000};
  View view_;
};

TEST_F(FileView, the_status_names_who_lacks_a_file_and_why) {
  add("n2", held_);
  add("n3", {FileInfo::State::coming, 400});
  add("n4", {FileInfo::State::coming, 920});
  add("n7", {FileInfo::State::stuck, 0, 0, 0, "disk full, lacks 400 MB"});
  add("n9", {FileInfo::State::coming, 10, 0, 3}).coming_age = std::chrono::seconds(5);
  add("o1", held_).member.status = Status::failed;
  add("s1", held_).held.reset();
  EXPECT_EQ(line(),
            "2 of 6 have it; 2 are at 40..92 %; n7: disk full, lacks 400 MB; n9: nothing from anybody for 8s; not "
            "counted: 1 failed, 1 that cannot hold files");
  const std::vector<Peer> peers{{"n2", "", true}, {"n3"}, {"n4"}, {"n9"}};
  EXPECT_EQ(peers_for(view_, contents_), peers);
}

TEST_F(FileView, a_report_from_before_a_file_was_put_again_does_not_count) {
  MemberFiles& other = add("n2", held_);
  other.held = held_text({{contents_, held_}}, view_.files);
  EXPECT_EQ(line(), "2 of 2 have it");
  ++view_.files[0].version.time;
  EXPECT_EQ(line(), "1 of 2 has it; 1 is at 0 %");
  other.held = held_text({{contents_, held_}}, view_.files);
  EXPECT_EQ(line(), "2 of 2 have it");
}

TEST_F(FileView, a_file_is_found_among_many) {
  OwnProgress many;
  for (std::uint8_t id = 1; id <= 20; ++id) many[{1000, {id}}] = held_;
  add("n2", {}).held = held_text(many);
  many.erase(contents_);
  add("n3", {}).held = held_text(many);
  EXPECT_EQ(line(), "2 of 3 have it; 1 is at 0 %");
}

TEST_F(FileView, a_new_member_counts_before_its_values_have_come) {
  MemberFiles& fresh = add("n2", {});
  fresh.held.reset();
  fresh.is_unheard = true;
  EXPECT_EQ(line(), "1 of 2 has it; 1 is at 0 %");
}

TEST_F(FileView, a_member_that_never_reports_is_named) {
  add("n2", {}).coming.clear();
  view_.at += std::chrono::minutes(1);
  EXPECT_EQ(line(), "1 of 2 has it; n2: it has not heard of the file, or refuses its announcement");
}

TEST_F(FileView, members_with_other_tags_neither_count_nor_are_asked) {
  view_.files[0].record.where = {{"role", "web"}};
  add("n2", {}).member.tags = {{"role", "web"}};
  add("n3", {});
  EXPECT_EQ(line(), "0 of 1 have it; 1 is at 0 %");
  EXPECT_EQ(peers_for(view_, contents_), std::vector<Peer>{{"n2"}});
}

}  // namespace
}  // namespace hearsay::services::files
