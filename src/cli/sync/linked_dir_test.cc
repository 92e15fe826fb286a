// A directory that is updated atomically.
#include "cli/sync/linked_dir.h"

#include <gmock/gmock.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iterator>
#include <set>

#include "base/rng.h"

namespace hearsay::cli {
namespace {

namespace fs = std::filesystem;
using testing::ElementsAre;
using testing::Key;

class LinkedDirTest : public testing::Test {
 protected:
  LinkedDirTest() : path_(testing::TempDir() + "linked." + std::to_string(::getpid())) { fs::remove_all(path_); }
  ~LinkedDirTest() override { fs::remove_all(path_); }
  std::string read(const std::string& name) const {
    std::ifstream file(path_ + "/" + name);
    return {std::istreambuf_iterator<char>(file), {}};
  }
  // The names that `ls` shows.
  std::set<std::string> names() const {
    std::set<std::string> out;
    for (const auto& entry : fs::directory_iterator(path_)) {
      const std::string name = entry.path().filename().string();
      if (!name.starts_with("..")) out.insert(name);
    }
    return out;
  }
  FileErrors want(const LinkedDir& dir, const Files& files) {
    FileChanges changes;
    for (const auto& [path, value] : given_) changes[path];
    for (const auto& [path, value] : files) changes[path] = value;
    std::erase_if(changes, [&](const auto& file) {
      return given_.contains(file.first) && file.second == given_[file.first];
    });
    given_ = files;
    wanted_.change(std::move(changes));
    return wanted_.admit([&](const std::string& name) { return dir.conflict_at(name); });
  }
  void put(LinkedDir& dir, const Files& files) {
    want(dir, files);
    if (dir.holds(wanted_, values_)) return;
    const auto version = dir.write(wanted_, values_);
    ASSERT_TRUE(version) << version.error().cause;
    ASSERT_TRUE(dir.switch_to(wanted_, values_));
    EXPECT_TRUE(dir.holds(wanted_, values_));
  }
  // The files of a version. An empty directory counts as one.
  static Files files_in(const fs::path& version) {
    Files files;
    for (const auto& entry : fs::recursive_directory_iterator(version)) {
      const std::string path = entry.path().lexically_relative(version).string();
      if (entry.is_directory()) {
        if (fs::is_empty(entry.path())) files[path + "/"];
      } else {
        std::ifstream file(entry.path());
        files[path] = {std::istreambuf_iterator<char>(file), {}};
      }
    }
    return files;
  }

  struct CountedContents final : FileContents {
    bool is_in(const std::string& path, const std::string& value) override {
      ++calls;
      return FileContents::is_in(path, value);
    }
    Result<void> write(int fd, const std::string& value, const std::string& what) override {
      ++calls;
      return FileContents::write(fd, value, what);
    }
    int calls = 0;
  };
  std::string path_;
  CountedContents values_;
  Files given_;
  WantedFiles wanted_;
};

TEST_F(LinkedDirTest, readers_see_one_version_or_the_next) {
  auto dir = LinkedDir::open(path_);
  ASSERT_TRUE(dir);
  put(*dir, {{"a", "1"}, {"sites/b", "2"}});
  EXPECT_EQ(read("sites/b"), "2");
  want(*dir, {{"a", "3"}, {"c", "4"}});
  EXPECT_FALSE(dir->holds(wanted_, values_));
  ASSERT_TRUE(dir->write(wanted_, values_));
  EXPECT_EQ(read("a"), "1") << "it is only written";
  ASSERT_TRUE(dir->switch_to(wanted_, values_));
  EXPECT_EQ(read("a"), "3");
  EXPECT_THAT(names(), ElementsAre("a", "c"));
  put(*dir, {{"a", "5"}});
  put(*dir, {{"a", "6"}});
  const auto versions =
      std::count_if(fs::directory_iterator(path_), fs::directory_iterator(),
                    [](const auto& entry) { return entry.is_directory() && !entry.is_symlink(); });
  EXPECT_EQ(versions, 2) << "the present one, and the one before for whoever reads it still";
}

TEST_F(LinkedDirTest, spare_versions_are_whole_after_any_changes_refusals_and_restarts) {
  const std::vector<std::string> paths{"a", "a/b", "a/b/c", "a/d", "a.e", "f/g/h", "f/g/i", "f", "j"};
  base::Rng rng(1);
  std::optional<LinkedDir> dir;
  Files files{{"always", ""}};
  for (int step = 0; step < 60; ++step) {
    if (step % 25 == 0) {
      dir.reset();
      dir = *LinkedDir::open(path_, 0);
      wanted_ = {};
      given_.clear();
      put(*dir, files);
    }
    for (int i = 0; i < 3; ++i) {
      const std::string& path = paths[rng.bounded(paths.size())];
      if (files.erase(path) == 0 || rng.bounded(4) == 0) files[path] = std::to_string(rng.bounded(3));
    }
    const FileErrors errors = want(*dir, files);
    WantedFiles whole;
    whole.change({files.begin(), files.end()});
    ASSERT_EQ(whole.admit([](const std::string&) { return ""; }), errors);
    const fs::path before = fs::canonical(path_ + "/..data");
    const Files files_before = files_in(before);
    if (!dir->holds(wanted_, values_)) {
      const auto version = dir->write(wanted_, values_);
      ASSERT_TRUE(wanted_.changed()) << "a spare version is used";
      ASSERT_EQ(files_in(version.value()), whole.files());
      if (rng.bounded(4) == 0) {
        dir->refuse();
        ASSERT_EQ(files_in(path_ + "/..data"), files_before);
        continue;
      }
      ASSERT_TRUE(dir->switch_to(wanted_, values_));
    }
    ASSERT_EQ(files_in(before), files_before) << "programs may still read it";
    ASSERT_EQ(files_in(path_ + "/..data"), whole.files());
    std::set<std::string> expected;
    for (const auto& [path, value] : whole.files()) expected.insert(first_part(path));
    ASSERT_EQ(names(), expected);
  }
}

TEST_F(LinkedDirTest, a_change_reads_and_writes_only_its_own_files) {
  auto dir = LinkedDir::open(path_, 10);
  Files files;
  for (int i = 0; i < 100; ++i) files["d/" + std::to_string(i)] = "old";
  put(*dir, files);
  fs::permissions(path_ + "/d/7", fs::perms::owner_read);
  fs::permissions(path_ + "/d", fs::perms::owner_all);
  for (int i = 0; i < 5; ++i) {
    values_.calls = 0;
    files["d/" + std::to_string(i)] = "new";
    put(*dir, files);
    EXPECT_EQ(values_.calls, 2);
    EXPECT_EQ(fs::status(path_ + "/d/7").permissions(), fs::perms::owner_read);
    EXPECT_EQ(fs::status(path_ + "/d").permissions(), fs::perms::owner_all);
  }
}

TEST_F(LinkedDirTest, what_others_change_in_a_large_directory_is_repaired) {
  auto dir = LinkedDir::open(path_, 0);
  Files files{{"d/a", "1"}, {"d/b", "2"}, {"e", "3"}};
  put(*dir, files);
  const std::function<void()> damages[] = {
      [&] { std::ofstream(path_ + "/d/a") << "edited"; }, [&] { fs::remove(path_ + "/d/b"); },
      [&] { std::ofstream(path_ + "/d/added") << "x"; }, [&] { fs::remove(path_ + "/e"); },
      [&] {
        for (const auto& entry : fs::directory_iterator(path_)) {
          std::error_code ignored;
          if (entry.path().filename().string().starts_with("..hearsay-spare"))
            fs::remove(entry.path() / "e", ignored);
        }
      }};
  for (const auto& damage : damages) {
    damage();
    dir->compare_some(wanted_, values_);
    for (int i = 0; i < 3; ++i) {
      files["count"] += "x";
      put(*dir, files);
      EXPECT_EQ(files_in(path_ + "/..data"), files);
      EXPECT_EQ(read("e"), "3");
    }
  }
}

TEST_F(LinkedDirTest, files_of_others_stay_and_are_in_the_way) {
  fs::create_directories(path_);
  std::ofstream(path_ + "/mine") << "mine";
  std::ofstream(path_ + "/a") << "mine";
  auto dir = LinkedDir::open(path_);
  ASSERT_TRUE(dir);
  Files files{{"a", "1"}, {"b", "2"}};
  EXPECT_THAT(want(*dir, files), ElementsAre(Key("a")));
  put(*dir, files);
  put(*dir, {{"c", "3"}});
  EXPECT_EQ(read("a"), "mine");
  EXPECT_THAT(names(), ElementsAre("a", "c", "mine"));
}

TEST_F(LinkedDirTest, rights_that_were_narrowed_stay_so) {
  auto dir = LinkedDir::open(path_);
  ASSERT_TRUE(dir);
  put(*dir, {{"tls.key", "secret"}, {"site.conf", "1"}, {"private/key", "secret"}});
  const auto mode = [&](const std::string& name) { return fs::status(path_ + "/" + name).permissions(); };
  const fs::perms others = mode("site.conf");
  fs::permissions(path_ + "/tls.key", fs::perms::owner_read | fs::perms::owner_write);
  fs::permissions(path_ + "/private", fs::perms::owner_all);
  for (const char* version : {"2", "3"}) {
    put(*dir, {{"tls.key", version}, {"site.conf", version}, {"private/key", "secret"}, {"new", version}});
    EXPECT_EQ(mode("tls.key"), fs::perms::owner_read | fs::perms::owner_write);
    EXPECT_EQ(mode("private"), fs::perms::owner_all);
    EXPECT_EQ(mode("site.conf"), others);
    EXPECT_EQ(mode("new"), others);
  }
}

TEST_F(LinkedDirTest, one_that_was_removed_is_found_lost) {
  auto dir = LinkedDir::open(path_);
  ASSERT_TRUE(dir);
  EXPECT_FALSE(dir->is_lost());
  fs::remove_all(path_);
  EXPECT_TRUE(dir->is_lost());
  const auto again = LinkedDir::open(path_);
  ASSERT_TRUE(again);
  EXPECT_TRUE(dir->is_lost()) << "another one is in its place";
  EXPECT_FALSE(again->is_lost());
}

TEST_F(LinkedDirTest, a_directory_has_one_keeper) {
  auto dir = LinkedDir::open(path_);
  ASSERT_TRUE(dir);
  const auto second = LinkedDir::open(path_);
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code, Errc::wrong_state);
}

TEST_F(LinkedDirTest, who_was_told_is_remembered) {
  auto dir = LinkedDir::open(path_);
  ASSERT_TRUE(dir);
  put(*dir, {{"a", "1"}});
  EXPECT_FALSE(dir->is_told());
  dir->set_told();
  EXPECT_TRUE(dir->is_told());
  put(*dir, {{"a", "2"}});
  EXPECT_FALSE(dir->is_told());
}

FileErrors take_out_invalid(Files& files) {
  WantedFiles wanted;
  wanted.change({files.begin(), files.end()});
  FileErrors errors = wanted.admit([](const std::string&) { return ""; });
  files = wanted.files();
  return errors;
}

TEST(TakeOutInvalid, paths_do_not_leave_the_directory_nor_lead_through_a_file) {
  Files files;
  for (const char* path : {"../x", "a/../../x", "/etc/passwd", "a//b", "a/", "", ".", "..data", "..hearsay-1/x",
                           "f", "f/below", "d/ok", "d/.hidden", "..."})
    files[path];
  files[std::string(256, 'x')];
  take_out_invalid(files);
  EXPECT_THAT(files, ElementsAre(Key("d/.hidden"), Key("d/ok"), Key("f")));
}

TEST(TakeOutInvalid, the_folders_of_consul_are_no_error) {
  Files files{{"", ""}, {"sites/", ""}, {"sites/a", ""}, {"full/", "text"}};
  EXPECT_THAT(take_out_invalid(files), ElementsAre(Key("full/")));
  EXPECT_THAT(files, ElementsAre(Key("sites/a")));
}

}  // namespace
}  // namespace hearsay::cli
