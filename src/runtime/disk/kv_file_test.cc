#include "runtime/disk/kv_file.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <signal.h>
#include <sqlite3.h>
#include <sys/resource.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <tuple>

#include "base/rng.h"

namespace hearsay {

static bool operator==(const KeptKv& a, const KeptKv& b) {
  return std::tie(a.key, a.value, a.version, a.ends_ms, a.together, a.proof, a.is_partial) ==
         std::tie(b.key, b.value, b.version, b.ends_ms, b.together, b.proof, b.is_partial);
}

namespace disk {
namespace {

namespace fs = std::filesystem;
using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

const KnownKv kKnown{"n1\xff", 7, UINT64_MAX, {{UINT64_MAX - 1, 5}, {UINT64_MAX, 0}}};

KeptKv entry(const std::string& key, std::optional<std::string> value, std::uint64_t time = 1) {
  return {key, std::move(value), {time, "n1", 7}, 0, false};
}

class KvFileTest : public testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = testing::TempDir() + "hearsay_kv_XXXXXX";
    ASSERT_NE(::mkdtemp(pattern.data()), nullptr);
    directory_ = pattern;
    path_ = directory_ / "kv.db";
  }
  void TearDown() override { fs::remove_all(directory_); }

  // Merges all pieces into one.
  static KvToKeep joined(const KvFile::Pieces& pieces) {
    KvToKeep all;
    for (const auto& piece : pieces) {
      all.life = piece->life;
      all.horizon = piece->horizon;
      all.entries.insert(all.entries.end(), piece->entries.begin(), piece->entries.end());
      all.known.insert(all.known.end(), piece->known.begin(), piece->known.end());
      all.former.insert(all.former.end(), piece->former.begin(), piece->former.end());
    }
    return all;
  }
  KvToKeep kept(const fs::path& path) const { return joined(KvFile(path, "data_dir").load().value()); }
  KvToKeep kept() const { return kept(path_); }
  // Runs SQL as another program would. Returns the result in one line.
  std::string as_others(const std::string& sql) const {
    sqlite3* file = nullptr;
    sqlite3_open(path_.c_str(), &file);
    std::string out;
    const auto add = [](void* to, int columns, char** values, char**) {
      for (int i = 0; i < columns; ++i) *static_cast<std::string*>(to) += values[i] + std::string("|");
      return 0;
    };
    if (sqlite3_exec(file, sql.c_str(), add, &out, nullptr) != SQLITE_OK) out = sqlite3_errmsg(file);
    sqlite3_close(file);
    return out;
  }

  fs::path directory_;
  fs::path path_;
};

TEST_F(KvFileTest, what_was_kept_is_there_in_the_next_life) {
  const std::string bytes("\0\xff", 2);
  const KeptKv all_set{"a/\xc3\xa4", bytes, {UINT64_MAX, "n1\xff", UINT32_MAX}, UINT64_MAX, true};
  const std::vector<KeptKv> entries{all_set, entry("b", std::nullopt), entry("c", "")};
  {
    KvFile file(path_, "data_dir");
    EXPECT_THAT(file.load().value(), IsEmpty());
    EXPECT_FALSE(fs::exists(path_)) << "there is nothing to keep";
    ASSERT_TRUE(file.write({1, 9, entries, {}, {kKnown}, {}, {}, 1234}));
  }
  const KvToKeep back = kept();
  EXPECT_EQ(back.entries, entries);
  EXPECT_THAT(back.known, ElementsAre(kKnown));
  EXPECT_EQ(back.life, 9u);
  EXPECT_EQ(back.horizon, 1234u);
}

TEST_F(KvFileTest, the_latest_counts_and_what_is_forgotten_is_gone) {
  KvFile file(path_, "data_dir");
  ASSERT_TRUE(file.write({1, 0, {entry("a", "1"), entry("b", "1"), entry("c", "1")}, {}, {kKnown}}));
  const KnownKv more{kKnown.writer, kKnown.life, 5, {}};
  const KnownKv other_life{kKnown.writer, 8, 5, {}};
  ASSERT_TRUE(file.write({2, 4, {entry("a", "2", 2)}, {"b", "never there"}, {more, other_life}}));
  EXPECT_EQ(kept().entries, (std::vector{entry("a", "2", 2), entry("c", "1")}));
  EXPECT_THAT(kept().known, ElementsAre(more, other_life));
  EXPECT_EQ(kept().life, 4u);
}

TEST_F(KvFileTest, entries_are_counted_again_after_an_older_release_has_written) {
  ASSERT_TRUE(KvFile(path_, "data_dir").write({1, 4, {entry("a", "1"), entry("b", "1"), entry("c", "1")}, {}, {}}));
  ASSERT_EQ(as_others("UPDATE meta SET sum = CAST(sum AS INTEGER); DELETE FROM entries WHERE key = 'a'"), "");
  {
    KvFile file(path_, "data_dir");
    ASSERT_EQ(joined(file.load().value()).entries.size(), 2u);
    ASSERT_TRUE(file.write({1, 4, {entry("b", "2", 2)}, {}, {}}));
  }
  EXPECT_EQ(kept().entries.size(), 2u);
  ASSERT_EQ(as_others("DELETE FROM entries WHERE key = 'b'"), "");
  const auto loaded = KvFile(path_, "data_dir").load();
  ASSERT_FALSE(loaded);
  EXPECT_THAT(loaded.error().cause, HasSubstr("the number of its entries is 1, and should be 2"));
}

TEST_F(KvFileTest, former_values_are_kept_until_they_are_forgotten) {
  const auto ended = WallTime(std::chrono::milliseconds(5));
  const std::vector<FormerKv> former{{1, {"a", std::string("\0\xff", 2), {7, "n1\xff", 3}}},
                                     {2, {"b", std::nullopt, {8, "n2", 4}, 0, ended}},
                                     {9, {"a", std::nullopt, {9, "n2", 4}}}};
  const auto in_text = [](const std::vector<FormerKv>& all) {
    std::string text;
    for (const auto& [number, what] : all) {
      text += std::to_string(number) + " " + what.key + "=" + what.value.value_or("-") + " " +
              to_string(what.version) + " " + std::to_string(what.version.life) + (what.ended ? " ended " : " ") +
              std::to_string(what.ended.value_or(WallTime{}).time_since_epoch().count()) + "\n";
    }
    return text;
  };
  KvFile file(path_, "data_dir");
  ASSERT_TRUE(file.write({1, 9, {}, {}, {}, former}));
  EXPECT_EQ(in_text(kept().former), in_text(former));
  ASSERT_TRUE(file.write({1, 9, {}, {}, {}, {}, {1, 2, 5}}));
  EXPECT_EQ(in_text(kept().former), in_text({former[2]}));
  as_others("UPDATE former SET value = 'x'");
  EXPECT_FALSE(KvFile(path_, "data_dir").load());
}

TEST_F(KvFileTest, a_file_of_a_version_that_kept_no_former_values_is_read) {
  ASSERT_TRUE(KvFile(path_, "data_dir").write({1, 9, {entry("a", "1")}, {}, {}}));
  as_others("DROP TABLE former");
  KvFile file(path_, "data_dir");
  EXPECT_EQ(joined(file.load().value()).entries.size(), 1u);
  ASSERT_TRUE(file.write({1, 9, {}, {}, {}, {{1, {"a", "0", {7, "n1", 3}}}}}));
  EXPECT_EQ(kept().former.size(), 1u);
}

TEST_F(KvFileTest, proofs_are_kept_and_go_with_their_entries) {
  KvToKeep what{
      .number = 1, .life = 7, .entries = {entry("a", "1"), entry("b", "2")}, .forgotten = {}, .known = {}};
  for (KeptKv& entry : what.entries) entry.proof = std::string("\0\xff", 2) + entry.key;
  what.entries[1].is_partial = true;
  what.former = {{1, {.key = "a", .value = "0", .version = {1, "n1", 7}, .is_proven = true}}, {2, {"a", "x", {}}}};
  KvFile file(path_, "data_dir");
  ASSERT_TRUE(file.load() && file.write(what));
  EXPECT_EQ(kept().entries, what.entries);
  EXPECT_TRUE(kept().former.at(0).what.is_proven);
  EXPECT_FALSE(kept().former.at(1).what.is_proven);

  const std::string old_rows = as_others("CREATE TABLE old AS SELECT * FROM proofs");
  ASSERT_TRUE(file.write({2, 7, {entry("a", "3", 2)}, {"b"}, {}, {}, {1}}));
  EXPECT_EQ(as_others("SELECT count(*) FROM proofs; SELECT count(*) FROM proven"), "0|0|");
  // An older release would have left the rows.
  EXPECT_EQ(old_rows + as_others("INSERT INTO proofs SELECT * FROM old"), "");
  EXPECT_THAT(kept().entries, ElementsAre(entry("a", "3", 2)));
}

TEST_F(KvFileTest, much_comes_in_pieces) {
  KvFile file(path_, "data_dir");
  KvToKeep many;
  for (std::size_t i = 0; i <= KvFile::kPieceEntries; ++i) many.entries.push_back(entry(std::to_string(i), "v"));
  for (std::size_t i = 0; i <= KvFile::kPieceBytes / kKvValueBytesMax; ++i)
    many.entries.push_back(entry("x" + std::to_string(i), std::string(kKvValueBytesMax, 'v')));
  many.known = {kKnown};
  ASSERT_TRUE(file.write(many));
  const auto pieces = KvFile(path_, "data_dir").load().value();
  EXPECT_EQ(pieces.size(), 3u);
  EXPECT_EQ(joined(pieces).entries.size(), many.entries.size());
  EXPECT_THAT(joined(pieces).known, ElementsAre(kKnown));
}

TEST_F(KvFileTest, only_its_owner_may_read_it) {
  KvFile file(path_, "data_dir");
  ASSERT_TRUE(file.write({1, 0, {entry("a", "1")}, {}, {}}));
  for (const auto& each : fs::directory_iterator(directory_))
    EXPECT_EQ(each.status().permissions(), fs::perms::owner_read | fs::perms::owner_write) << each.path();
}

// While the file is open, the disk has what `kill -9` would leave.
TEST_F(KvFileTest, a_crash_leaves_all_that_was_kept) {
  KvFile file(path_, "data_dir");
  for (std::uint64_t i = 1; i <= 3; ++i) {
    ASSERT_TRUE(file.write({i, 0, {entry("a" + std::to_string(i), "1")}, {}, {}}));
    const fs::path copy = directory_ / "copy.db";
    fs::copy(path_, copy, fs::copy_options::overwrite_existing);
    fs::copy(path_.string() + "-wal", copy.string() + "-wal", fs::copy_options::overwrite_existing);
    EXPECT_EQ(kept(copy).entries.size(), i);
    fs::remove(copy.string() + "-wal");
  }
}

TEST_F(KvFileTest, others_read_and_copy_it_meanwhile) {
  KvFile file(path_, "data_dir");
  ASSERT_TRUE(file.write({1, 0, {entry("a", "1", std::uint64_t{1'700'000'000'000} << 16)}, {}, {}}));
  EXPECT_EQ(as_others("SELECT key, value, writer, datetime(time / 65536000, 'unixepoch') FROM entries"),
            "a|1|n1|2023-11-14 22:13:20|");
  const fs::path copy = directory_ / "copy.db";
  EXPECT_EQ(as_others("VACUUM INTO '" + copy.string() + "'"), "");
  ASSERT_TRUE(file.write({2, 0, {entry("b", "1")}, {}, {}}));
  EXPECT_EQ(kept(copy).entries.size(), 1u);
  EXPECT_EQ(kept().entries.size(), 2u);
}

TEST_F(KvFileTest, what_others_changed_is_not_taken_for_ours) {
  KvFile(path_, "data_dir").write({1, 0, {entry("a", "1")}, {}, {kKnown}});
  const fs::path whole = directory_ / "whole.db";
  fs::copy(path_, whole);
  for (const char* sql :
       {"UPDATE entries SET value = '2'", "UPDATE entries SET value = NULL", "UPDATE entries SET writer = 'n2'",
        "UPDATE known SET until = 5", "UPDATE known SET later = '1'", "UPDATE known SET later = 'x'",
        "UPDATE meta SET life = 5", "DELETE FROM entries", "DROP TABLE known",
        "ALTER TABLE entries RENAME value TO other"}) {
    fs::copy(whole, path_, fs::copy_options::overwrite_existing);
    ASSERT_EQ(as_others(sql), "");
    const auto loaded = KvFile(path_, "data_dir").load();
    ASSERT_FALSE(loaded) << sql;
    EXPECT_EQ(loaded.error().code, Errc::invalid_argument) << sql;
    EXPECT_THAT(loaded.error().cause, HasSubstr("kv.db is damaged")) << sql;
  }
}

// All later versions must read the files of released ones.
TEST_F(KvFileTest, the_checksum_of_a_row_is_for_ever) {
  KvFile(path_, "data_dir").write({1, 5, {entry("a", "1")}, {}, {}});
  EXPECT_EQ(as_others("SELECT sum FROM entries"), "-8882300413413948283|");
}

// Wherever a byte changes, load() returns what was saved, or nothing.
TEST_F(KvFileTest, a_damaged_file_is_never_half_used) {
  KvToKeep what{1, 9, {}, {}, {kKnown}};
  for (int i = 0; i < 300; ++i)
    what.entries.push_back(entry("app/" + std::to_string(1000 + i), std::string(40, 'v')));
  what.entries.push_back(entry("large", std::string(9000, 'v')));
  KvFile(path_, "data_dir").write(what);
  std::string whole;
  {
    std::ifstream file(path_, std::ios::binary);
    whole.assign(std::istreambuf_iterator<char>(file), {});
  }
  const auto outcome = [&](const std::string& bytes) {
    std::ofstream(path_, std::ios::binary) << bytes;
    const auto loaded = KvFile(path_, "data_dir").load();
    if (!loaded) {
      EXPECT_THAT(loaded.error().code, testing::AnyOf(Errc::invalid_argument, Errc::wrong_state))
          << describe(loaded.error());
      return 0;
    }
    const KvToKeep back = joined(*loaded);
    const bool nothing = back.entries.empty() && back.known.empty();
    EXPECT_TRUE(nothing || (back.entries == what.entries && back.known == what.known));
    return 1;
  };
  ASSERT_EQ(outcome(whole), 1);
  base::Rng rng(5);
  constexpr std::size_t kPage = 4096;
  int found = 0;
  int all = 0;
  for (std::size_t page = 0; page < whole.size(); page += kPage) {
    // Half of the bytes are from the page's header, where one byte matters most; the others from anywhere in the
    // page.
    for (std::size_t i = 0; i < 24; ++i) {
      const std::size_t at = page + (i < 12 ? i : rng.bounded(kPage));
      std::string bytes = whole;
      bytes[at] = static_cast<char>(bytes[at] ^ (1 << rng.bounded(8)));
      found += outcome(bytes) == 0 ? 1 : 0;
      ++all;
      ASSERT_FALSE(HasFailure()) << "byte " << at;
    }
    EXPECT_EQ(outcome(whole.substr(0, page) + std::string(kPage, '\0') + whole.substr(page + kPage)), 0) << page;
    outcome(whole.substr(0, page + 100));
    ASSERT_FALSE(HasFailure()) << "page " << page / kPage;
  }
  EXPECT_GT(found, all / 2);
}

TEST_F(KvFileTest, a_file_of_a_later_version_is_left_alone) {
  KvFile(path_, "data_dir").write({1, 5, {entry("a", "1")}, {}, {}});
  ASSERT_EQ(as_others("INSERT INTO meta VALUES (2, 5, -6991854167913026775)"), "");
  const auto loaded = KvFile(path_, "data_dir").load();
  ASSERT_FALSE(loaded);
  EXPECT_EQ(loaded.error().code, Errc::wrong_state);
  EXPECT_THAT(loaded.error().cause, HasSubstr("later version"));
  EXPECT_THAT(loaded.error().cure, HasSubstr("remove the file"));
}

// Limits the size of files while it exists, as a full disk would.
class SmallFiles {
 public:
  explicit SmallFiles(rlim_t bytes) {
    ::getrlimit(RLIMIT_FSIZE, &before_);
    const rlimit small{bytes, before_.rlim_max};
    ::setrlimit(RLIMIT_FSIZE, &small);
  }
  ~SmallFiles() {
    ::setrlimit(RLIMIT_FSIZE, &before_);
    ::signal(SIGXFSZ, handler_);
  }
  SmallFiles(const SmallFiles&) = delete;
  SmallFiles& operator=(const SmallFiles&) = delete;

 private:
  sighandler_t handler_ = ::signal(SIGXFSZ, SIG_IGN);
  rlimit before_{};
};

TEST_F(KvFileTest, a_file_that_could_not_be_made_is_not_a_lost_one) {
  KvFile file(path_, "data_dir");
  for (const rlim_t bytes : {0u, 4096u, 30000u}) {
    const SmallFiles limit(bytes);
    const auto refused = file.write({1, 0, {entry("a", std::string(40000, 'v'))}, {}, {}});
    ASSERT_FALSE(refused);
    EXPECT_THAT(refused.error().cure, HasSubstr("LimitFSIZE")) << bytes;
    EXPECT_TRUE(KvFile(path_, "data_dir").load()) << bytes;
  }
  ASSERT_TRUE(file.write({1, 0, {entry("a", "1")}, {}, {}}));
  EXPECT_EQ(kept().entries.size(), 1u);
}

TEST_F(KvFileTest, what_the_disk_refuses_is_not_kept_in_part) {
  KvFile file(path_, "data_dir");
  ASSERT_TRUE(file.write({1, 0, {entry("a", "1")}, {}, {}}));
  KvToKeep much{2, 0, {}, {}, {kKnown}};
  for (int i = 0; i < 3000; ++i) much.entries.push_back(entry("b" + std::to_string(i), std::string(4000, 'v')));
  const auto refused = [&] {
    const SmallFiles limit(1 << 20);
    return file.write(much);
  }();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Errc::io);
  EXPECT_THAT(refused.error().cause, AllOf(HasSubstr("cannot write"), HasSubstr("kv.db"), HasSubstr("too large")));
  EXPECT_EQ(kept().entries.size(), 1u);
  EXPECT_THAT(kept().known, IsEmpty());
  ASSERT_TRUE(file.write(much)) << "there is room again";
  EXPECT_EQ(kept().entries.size(), 3001u);
}

TEST_F(KvFileTest, what_is_in_the_way_is_named_with_a_cure) {
  const auto nowhere = KvFile(directory_ / "no" / "kv.db", "data_dir").write({1, 0, {entry("a", "1")}, {}, {}});
  ASSERT_FALSE(nowhere);
  EXPECT_THAT(nowhere.error().cure, HasSubstr("data_dir"));
  std::ofstream(directory_ / "precious") << "precious";
  fs::create_symlink(directory_ / "precious", path_);
  EXPECT_THAT(KvFile(path_, "data_dir").load().error().cause, HasSubstr("link"));
  EXPECT_FALSE(KvFile(path_, "data_dir").write({1, 0, {entry("a", "1")}, {}, {}}));
  EXPECT_EQ(fs::file_size(directory_ / "precious"), 8u);
}

TEST_F(KvFileTest, changes_go_to_no_other_file_than_the_one_that_was_read) {
  KvFile file(path_, "data_dir");
  ASSERT_TRUE(file.write({1, 0, {entry("a", "1")}, {}, {}}));
  fs::remove(path_);
  const auto gone = file.write({2, 0, {entry("b", "1")}, {}, {}});
  ASSERT_FALSE(gone);
  EXPECT_THAT(gone.error().cause, HasSubstr("removed or replaced"));
  EXPECT_THAT(gone.error().cure, HasSubstr("restart"));

  KvFile late(directory_ / "late.db", "data_dir");
  ASSERT_TRUE(late.load());
  ASSERT_TRUE(KvFile(directory_ / "late.db", "data_dir").write({1, 0, {entry("a", "1")}, {}, {}}));
  EXPECT_FALSE(late.write({1, 0, {entry("b", "1")}, {}, {}}));
}

// While it exists, the file system refuses locks.
class RefusedLocks {
 public:
  RefusedLocks() : system_(sqlite3_vfs_find(nullptr)), before_(system_->xGetSystemCall(system_, "fcntl")) {
    system_->xSetSystemCall(system_, "fcntl", reinterpret_cast<sqlite3_syscall_ptr>(&refuse));
  }
  ~RefusedLocks() { system_->xSetSystemCall(system_, "fcntl", before_); }
  RefusedLocks(const RefusedLocks&) = delete;
  RefusedLocks& operator=(const RefusedLocks&) = delete;

 private:
  static int refuse(int, int, ...) {
    errno = EPERM;
    return -1;
  }
  sqlite3_vfs* system_;
  sqlite3_syscall_ptr before_;
};

TEST_F(KvFileTest, where_files_cannot_be_locked_it_is_read_and_not_called_damaged) {
  ASSERT_TRUE(KvFile(path_, "data_dir").write({1, 0, {entry("a", "1")}, {}, {}}));
  const RefusedLocks refused;
  KvFile file(path_, "data_dir");
  const auto read = file.load();
  ASSERT_TRUE(read) << read.error().cause;
  EXPECT_EQ(joined(*read).entries.size(), 1u);
  const auto written = file.write({2, 0, {entry("b", "1")}, {}, {}});
  ASSERT_FALSE(written);
  EXPECT_EQ(written.error().code, Errc::io);
  EXPECT_THAT(written.error().cause, HasSubstr("refuses to lock"));
}

TEST_F(KvFileTest, a_reader_that_does_not_end_is_told_of_once) {
  KvFile file(path_, "data_dir");
  const std::string large(std::size_t{1} << 20, 'v');
  std::uint64_t number = 0;
  std::vector<std::string> warnings;
  const auto write = [&](int count) {
    for (int i = 0; i < count; ++i) {
      ASSERT_TRUE(file.write({++number, 0, {entry("a", large, number)}, {}, {}}));
      if (auto warning = file.take_warning(); !warning.empty()) warnings.push_back(std::move(warning));
    }
  };
  write(40);
  EXPECT_THAT(warnings, IsEmpty()) << "nobody reads";
  for (const std::size_t times : {1u, 2u}) {
    sqlite3* reader = nullptr;
    sqlite3_open(path_.c_str(), &reader);
    ASSERT_EQ(sqlite3_exec(reader, "BEGIN; SELECT count(*) FROM entries", nullptr, nullptr, nullptr), SQLITE_OK);
    write(40);
    ASSERT_EQ(warnings.size(), times);
    EXPECT_THAT(warnings.back(), AllOf(HasSubstr("kv.db-wal has grown"), HasSubstr("fuser " + path_.string())));
    sqlite3_close(reader);
    write(3);  // the log shrinks
  }
}

TEST_F(KvFileTest, a_process_that_locks_it_is_waited_for_and_then_named) {
  KvFile file(path_, "data_dir");
  ASSERT_TRUE(file.write({1, 0, {entry("a", "1")}, {}, {}}));
  sqlite3* other = nullptr;
  sqlite3_open(path_.c_str(), &other);
  ASSERT_EQ(sqlite3_exec(other, "BEGIN IMMEDIATE", nullptr, nullptr, nullptr), SQLITE_OK);
  const auto locked = file.write({2, 0, {entry("b", "1")}, {}, {}});
  sqlite3_close(other);
  ASSERT_FALSE(locked);
  EXPECT_THAT(locked.error().cause, HasSubstr("another program"));
  EXPECT_TRUE(file.write({3, 0, {entry("b", "1")}, {}, {}}));
}

}  // namespace
}  // namespace disk
}  // namespace hearsay
