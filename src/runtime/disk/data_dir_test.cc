#include "runtime/disk/data_dir.h"

#include <gmock/gmock.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <future>
#include <iterator>

namespace hearsay::disk {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

const SavedState kState{"n1", Incarnation{17}, LamportTime{UINT64_MAX},
                        4,    false,           {{"n2", "10.0.0.2:7946"}, {"n3", "[::1]:7946"}}};

TEST(SavedState, clocks_and_tags_that_were_changed_at_run_time_are_kept) {
  SavedState state = kState;
  state.event_time = LamportTime{5};
  state.query_time = LamportTime{6};
  EXPECT_EQ(decode_state(encode_state(state)).value(), state);
  state.tags = SavedTags{{{"role", "web"}, {"zone", ""}}, {{"role", "db"}}};
  EXPECT_EQ(decode_state(encode_state(state)).value(), state);
  state.tags = SavedTags{};
  EXPECT_EQ(decode_state(encode_state(state)).value(), state) << "all tags were taken away";
  std::string text = encode_state(state);
  text.replace(text.find("configured_tags"), 15, "something_else_");
  EXPECT_FALSE(decode_state(text));
}

TEST(SavedState, each_kind_of_entry_on_rollouts_is_kept) {
  SavedState state = kState;
  using Kind = RolloutParticipant::Kind;
  const WallTime at(std::chrono::hours(500'000));
  state.participants = {
      {.prefix = "web/", .name = "counts", .last_up = at, .ends_list = true},
      {.prefix = "web/", .name = "left", .last_up = at, .kind = Kind::left, .left_run = 7},
      {.prefix = "web/", .name = "unheard", .last_up = at, .kind = Kind::unheard},
      {.prefix = "", .name = "left-without-sync", .last_up = at, .kind = Kind::left_without_sync}};
  EXPECT_EQ(decode_state(encode_state(state)).value(), state);
}

TEST(SavedState, the_record_of_events_is_kept_with_any_bytes) {
  SavedState state = kState;
  state.events = {{3},    false, {{{4}, UINT64_MAX}, {{5}, 1}}, {{{6}, "\xff", std::string(2, '\0'), true}},
                  {7, 8}, {9}};
  std::string text = encode_state(state);
  EXPECT_EQ(decode_state(text).value(), state);
  text.replace(text.find("handled"), 7, "handed_");
  EXPECT_FALSE(decode_state(text));
}

TEST(SavedState, members_of_other_zones_are_kept_with_their_meta_beside_all_other_peers) {
  SavedState state = kState;
  state.peers.assign(kSavedPeersMax, {"n2", "10.0.0.2:7946", "eu"});
  state.peers.push_back({"n3", "10.1.0.3:7946", "us", Bytes{0xff, 0x80, 0}});
  EXPECT_EQ(decode_state(encode_state(state)).value(), state);
}

class DataDirTest : public testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = testing::TempDir() + "hearsay_data_XXXXXX";
    ASSERT_NE(::mkdtemp(pattern.data()), nullptr);
    root_ = pattern;
    path_ = root_ / "data";
  }
  void TearDown() override { fs::remove_all(root_); }

  std::string content() const {
    std::ifstream file(path_ / "state.json");
    return {std::istreambuf_iterator<char>(file), {}};
  }
  void put(const std::string& text) const { std::ofstream(path_ / "state.json") << text; }

  fs::path root_;
  fs::path path_;
};

TEST_F(DataDirTest, a_new_directory_has_no_state_and_keeps_what_is_saved) {
  {
    const auto dir = DataDir::open(path_).value();
    EXPECT_EQ(dir->load().value(), std::nullopt);
    ASSERT_TRUE(dir->save(kState));
    EXPECT_EQ(dir->load().value(), kState);
  }
  const auto again = DataDir::open(path_).value();
  EXPECT_EQ(again->load().value(), kState);
  EXPECT_FALSE(fs::exists(path_ / "state.json.new"));
}

TEST_F(DataDirTest, only_its_owner_may_look_into_it) {
  const auto dir = DataDir::open(path_).value();
  ASSERT_TRUE(dir->save(kState));
  EXPECT_EQ(fs::status(path_).permissions(), fs::perms::owner_all);
  EXPECT_EQ(fs::status(path_ / "state.json").permissions(), fs::perms::owner_read | fs::perms::owner_write);
}

TEST_F(DataDirTest, a_second_agent_is_told_who_has_it) {
  auto dir = DataDir::open(path_).value();
  const auto second = DataDir::open(path_);
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code, Errc::wrong_state);
  EXPECT_THAT(second.error().cause, HasSubstr(std::to_string(::getpid())));
  EXPECT_THAT(second.error().cure, HasSubstr("--data-dir"));
  dir.reset();
  EXPECT_TRUE(DataDir::open(path_));
}

TEST_F(DataDirTest, where_others_may_write_no_agent_does) {
  fs::create_directory(path_);
  fs::permissions(path_, fs::perms::owner_all | fs::perms::others_write);
  const auto dir = DataDir::open(path_);
  ASSERT_FALSE(dir);
  EXPECT_EQ(dir.error().code, Errc::refused);
  EXPECT_THAT(dir.error().cure, HasSubstr("chmod go-w " + path_.string()));
  EXPECT_TRUE(fs::is_empty(path_));
}

TEST_F(DataDirTest, a_group_that_we_are_in_may_write_and_people_are_told) {
  fs::create_directory(path_);
  fs::permissions(path_, fs::perms::owner_all | fs::perms::group_all);
  const auto dir = DataDir::open(path_);
  ASSERT_TRUE(dir);
  EXPECT_THAT((*dir)->warning(), HasSubstr("the group " + std::to_string(::getegid()) + " may write to"));
  fs::permissions(path_, fs::perms::owner_all);
  EXPECT_EQ(DataDir::open(root_ / "new").value()->warning(), "");
}

TEST_F(DataDirTest, no_link_is_followed) {
  const fs::path victim = root_ / "victim";
  std::ofstream(victim) << "precious";
  auto dir = DataDir::open(path_).value();
  for (const char* name : {"state.json", "state.json.new"}) {
    fs::create_symlink(victim, path_ / name);
    EXPECT_TRUE(dir->save(kState));
  }
  fs::remove(path_ / "state.json");
  fs::create_symlink(victim, path_ / "state.json");
  EXPECT_THAT(dir->load().error().cause, HasSubstr("it is a link"));
  dir.reset();
  fs::remove(path_ / "lock");
  fs::create_symlink(victim, path_ / "lock");
  EXPECT_THAT(DataDir::open(path_).error().cure, HasSubstr("remove it"));
  EXPECT_EQ(fs::file_size(victim), 8u);
}

TEST_F(DataDirTest, a_state_file_torn_anywhere_is_found_damaged) {
  const auto dir = DataDir::open(path_).value();
  const std::string whole = encode_state(kState);
  for (std::size_t bytes = 0; bytes + 2 < whole.size(); ++bytes) {  // without the closing brace and the newline
    put(whole.substr(0, bytes));
    const auto loaded = dir->load();
    ASSERT_FALSE(loaded) << bytes;
    ASSERT_THAT(loaded.error().cause, HasSubstr("state.json is damaged"));
    ASSERT_EQ(loaded.error().code, Errc::invalid_argument);
    ASSERT_EQ(content(), whole.substr(0, bytes));
  }
}

TEST_F(DataDirTest, a_damaged_file_is_put_aside_and_only_the_last_of_them_are_kept) {
  const auto dir = DataDir::open(path_).value();
  for (const char* date : {"20200101-000000", "20200102-000000", "20200103-000000"}) {
    std::ofstream(path_ / (std::string("state.damaged-") + date)) << "old";
  }
  put("torn");
  const fs::path aside = dir->put_aside().value();
  EXPECT_EQ(dir->load().value(), std::nullopt);
  EXPECT_EQ(fs::file_size(aside), 4u);
  EXPECT_FALSE(fs::exists(path_ / "state.damaged-20200101-000000"));
  EXPECT_TRUE(fs::exists(path_ / "state.damaged-20200102-000000"));
}

TEST_F(DataDirTest, the_log_of_a_damaged_configuration_goes_with_it) {
  const auto dir = DataDir::open(path_).value();
  for (const char* date : {"20200101-000000", "20200102-000000", "20200103-000000"}) {
    for (const char* ending : {"", "-wal"})
      std::ofstream(path_ / (std::string("kv.damaged-") + date + ending)) << "old";
  }
  for (const char* name : {"kv.db", "kv.db-wal", "kv.db-shm", "state.damaged-20200101-000000"})
    std::ofstream(path_ / name) << "torn";
  const std::string aside = dir->put_aside(DataDir::kKvFile).value();
  EXPECT_EQ(fs::file_size(aside), 4u);
  EXPECT_EQ(fs::file_size(aside + "-wal"), 4u);
  // The lock, the damaged state, and three damaged files, each with its log.
  EXPECT_EQ(std::distance(fs::directory_iterator(path_), {}), 2 + 3 * 2);
  EXPECT_FALSE(fs::exists(path_ / "kv.damaged-20200101-000000-wal"));
}

TEST_F(DataDirTest, a_state_file_with_wrong_fields_is_refused) {
  const auto dir = DataDir::open(path_).value();
  for (const char* text :
       {"[]", "{}", R"({"format":2,"name":"a","incarnation":1,"lamport":1,"left":false,"peers":[]})",
        R"({"format":1,"name":"a","incarnation":4294967296,"lamport":1,"left":false,"peers":[]})",
        R"({"format":1,"name":"a","incarnation":-1,"lamport":1,"left":false,"peers":[]})",
        R"({"format":1,"name":"a","incarnation":1.5,"lamport":1,"left":false,"peers":[]})",
        R"({"format":1,"name":"a","incarnation":1,"lamport":1,"left":0,"peers":[]})",
        R"({"format":1,"name":"a","incarnation":1,"lamport":1,"left":false,"peers":[1]})"}) {
    put(text);
    EXPECT_FALSE(dir->load()) << text;
  }
}

TEST_F(DataDirTest, a_left_over_of_a_crash_while_saving_does_no_harm) {
  const auto dir = DataDir::open(path_).value();
  ASSERT_TRUE(dir->save(kState));
  std::ofstream(path_ / "state.json.new") << "{\"form";
  EXPECT_EQ(dir->load().value(), kState);
  ASSERT_TRUE(dir->save(kState));
  EXPECT_EQ(dir->load().value(), kState);
}

TEST_F(DataDirTest, a_path_that_cannot_be_one_is_named_with_a_cure) {
  const auto missing = DataDir::open(root_ / "no" / "such");
  ASSERT_FALSE(missing);
  EXPECT_THAT(missing.error().cause, HasSubstr("no/such"));
  EXPECT_THAT(missing.error().cure, HasSubstr("parent"));
  std::ofstream(root_ / "file") << "precious";
  const auto file = DataDir::open(root_ / "file");
  ASSERT_FALSE(file);
  EXPECT_THAT(file.error().cure, HasSubstr("that is a file"));
  EXPECT_EQ(fs::file_size(root_ / "file"), 8u);
}

TEST_F(DataDirTest, a_failed_save_keeps_the_old_state_and_says_why) {
  const auto dir = DataDir::open(path_).value();
  ASSERT_TRUE(dir->save(kState));
  fs::create_directory(path_ / "state.json.new");  // makes writing fail, even for root
  SavedState other = kState;
  other.name = "other";
  const auto saved = dir->save(other);
  ASSERT_FALSE(saved);
  EXPECT_THAT(saved.error().cause, HasSubstr("state.json.new"));
  EXPECT_EQ(dir->load().value(), kState);
}

TEST_F(DataDirTest, the_writer_saves_the_latest_state_before_it_ends) {
  const auto dir = DataDir::open(path_).value();
  unsigned results = 0;
  {
    StateWriter writer(*dir, [&](const Result<void>& result) { results += result ? 1u : 0u; });
    for (std::uint32_t i = 1; i <= 50; ++i) {
      SavedState state = kState;
      state.incarnation.value = i;
      writer.save(state);
    }
  }
  EXPECT_EQ(dir->load().value()->incarnation.value, 50u);
  EXPECT_GE(results, 1u);
}

TEST_F(DataDirTest, a_caller_that_asks_is_told_once_it_is_on_the_disk_or_why_not) {
  const auto dir = DataDir::open(path_).value();
  StateWriter writer(*dir, [](const Result<void>&) {});
  const auto ask = [&] {
    std::promise<bool> told;
    writer.when_saved([&](const Result<void>& result) { told.set_value(result.has_value()); });
    return told.get_future().get();
  };
  EXPECT_TRUE(ask()) << "nothing was to be saved";
  writer.save(kState);
  EXPECT_TRUE(ask());
  EXPECT_EQ(dir->load().value(), kState);
  fs::create_directory(path_ / "state.json.new");
  SavedState other = kState;
  other.left = true;
  writer.save(other);
  EXPECT_FALSE(ask());
  fs::remove(path_ / "state.json.new");
  EXPECT_TRUE(ask());
  EXPECT_EQ(dir->load().value(), other);
}

TEST_F(DataDirTest, the_writer_tries_again_what_could_not_be_saved) {
  const auto dir = DataDir::open(path_).value();
  const fs::path conflict_at = path_ / "state.json.new";
  fs::create_directory(conflict_at);
  std::promise<bool> first;
  std::vector<bool> results;
  {
    StateWriter writer(*dir, [&](const Result<void>& result) {
      results.push_back(result.has_value());
      if (results.size() == 1) first.set_value(result.has_value());
    });
    writer.save(kState);
    EXPECT_FALSE(first.get_future().get());
    fs::remove(conflict_at);
  }
  EXPECT_TRUE(results.back());
  EXPECT_EQ(dir->load().value(), kState);
}

TEST(State, names_that_are_not_text_are_kept_readable) {
  SavedState state = kState;
  state.peers = {{"a\xff\"b", "1.2.3.4:5"}};
  EXPECT_EQ(decode_state(encode_state(state)).value().peers[0].address, "1.2.3.4:5");
}

}  // namespace
}  // namespace hearsay::disk
