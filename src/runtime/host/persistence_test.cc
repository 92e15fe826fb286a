// Hosts that restart with their data directory, on real sockets.
#include "runtime/host/persistence.h"

#include <gmock/gmock.h>
#include <unistd.h>

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <future>
#include <iterator>
#include <mutex>
#include <thread>

#include "hearsay/events.h"
#include "hearsay/kv.h"
#include "hearsay/state.h"
#include "runtime/disk/keyring_file.h"
#include "runtime/net/loop_test.h"

namespace hearsay::host {
namespace {

namespace fs = std::filesystem;
using std::chrono::milliseconds;
using testing::AllOf;
using testing::Contains;
using testing::HasSubstr;

class PersistenceTest : public testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = testing::TempDir() + "hearsay_memory_XXXXXX";
    ASSERT_NE(::mkdtemp(pattern.data()), nullptr);
    root_ = pattern;
  }
  void TearDown() override { fs::remove_all(root_); }

  HostOptions options(const std::string& name) {
    HostOptions options;
    options.config = Config::of(Profile::local);
    options.config.name = name;
    options.config.serf.leave_propagate_delay = milliseconds(100);
    options.bind = parse_address("127.0.0.1:0", 0).value();
    options.data_dir = (root_ / name).string();
    options.log = [this](LogLevel level, std::string_view line) {
      if (level < LogLevel::warning) return;
      const std::lock_guard lock(mutex_);
      errors_.emplace_back(line);
    };
    return options;
  }
  std::vector<std::string> errors() {
    const std::lock_guard lock(mutex_);
    return std::exchange(errors_, {});
  }
  static void until(const std::function<bool()>& is_so) {
    const auto end = std::chrono::steady_clock::now() + net::kPatience;
    while (!is_so()) {
      ASSERT_LT(std::chrono::steady_clock::now(), end);
      std::this_thread::sleep_for(milliseconds(5));
    }
  }

  fs::path root_;
  std::mutex mutex_;
  std::vector<std::string> errors_;
};

TEST_F(PersistenceTest, the_next_life_goes_on_where_the_last_one_ended) {
  HostOptions first = options("a");
  auto a = Host::start(first).value();
  const auto b = Host::start(options("b")).value();
  ASSERT_TRUE(a->join({to_string(b->advertised())}));
  ASSERT_TRUE(a->ask(FireEvent{"deploy", "v7"}, net::kPatience));
  ASSERT_TRUE(a->ask(WriteState{{{"load", "0.7", {}, {}}}}, net::kPatience));
  const NodeInfo before = a->info();
  first.bind = a->bound();
  a.reset();

  a = Host::start(first).value();  // without seeds
  const NodeInfo after = a->info();
  EXPECT_GT(after.self.incarnation, before.self.incarnation);
  EXPECT_GT(after.of<StateFigures>().generation, before.of<StateFigures>().generation);
  EXPECT_GE(after.of<EventFigures>().time, before.of<EventFigures>().time);
  until([&] { return a->member("b") && a->member("b")->status == Status::alive; });

  ASSERT_TRUE(a->leave());
  a.reset();
  a = Host::start(first).value();
  EXPECT_FALSE(a->info().is_seeking) << "it left on purpose";
  a.reset();
  a = Host::start(first).value();
  EXPECT_FALSE(a->info().is_seeking) << "and has been alone since";
}

// While the host runs, the disk has what `kill -9` would leave.
TEST_F(PersistenceTest, a_node_that_is_killed_comes_back_above_what_others_have_seen) {
  HostOptions mine = options("a");
  auto a = Host::start(mine).value();
  for (int i = 0; i < 40; ++i) a->set_tags({{"number", std::to_string(i)}});
  const auto is_reserved = [&] {  // more are reserved soon after they are needed
    fs::copy(root_ / "a" / "state.json", root_ / "copy", fs::copy_options::overwrite_existing);
    std::ifstream file(root_ / "copy");
    const std::string text{std::istreambuf_iterator<char>(file), {}};
    return disk::decode_state(text).value().incarnation >= a->info().self.incarnation;
  };
  until(is_reserved);
  const Incarnation before = a->info().self.incarnation;
  EXPECT_GT(before.value, 40u);
  a.reset();
  fs::rename(root_ / "copy", root_ / "a" / "state.json");
  a = Host::start(mine).value();
  EXPECT_GT(a->info().self.incarnation, before);
}

TEST_F(PersistenceTest, a_directory_is_for_one_host_at_a_time) {
  const auto a = Host::start(options("a")).value();
  HostOptions same = options("b");
  same.data_dir = options("a").data_dir;
  const auto b = Host::start(same);
  ASSERT_FALSE(b);
  EXPECT_EQ(b.error().code, Errc::wrong_state);
  EXPECT_THAT(b.error().cause, AllOf(HasSubstr(same.data_dir), HasSubstr(std::to_string(::getpid()))));
  EXPECT_THAT(b.error().cure, HasSubstr("data_dir of its own"));
}

TEST_F(PersistenceTest, a_damaged_file_is_put_aside_and_a_disk_that_fails_later_is_told) {
  Host::start(options("a")).value();
  std::ofstream(root_ / "a" / "state.json") << "{\"form";
  errors();
  auto a = Host::start(options("a")).value();
  EXPECT_THAT(errors(), Contains(AllOf(HasSubstr("is damaged"), HasSubstr("continues without its saved state"))));
  a.reset();

  fs::create_directory(root_ / "a" / "state.json.new");  // makes writing fail, even for root
  a = Host::start(options("a")).value();
  EXPECT_THAT(errors(), Contains(AllOf(HasSubstr("cannot write"), HasSubstr("older state"))));
}

TEST_F(PersistenceTest, the_cluster_s_configuration_is_there_after_a_restart_and_no_listener_hears_of_the_disk) {
  std::vector<std::string> kinds;
  HostOptions mine = options("a");
  mine.notices = [&](const Notice& notice) {
    const std::lock_guard lock(mutex_);
    if (const auto* told = std::get_if<ServiceReport>(&notice.body)) kinds.emplace_back(told->kind());
  };
  auto a = Host::start(mine).value();
  const auto version = a->ask(WriteKv{{{"app/limit", "250"}, {"app/name", "x"}}}, net::kPatience);
  ASSERT_TRUE(version) << describe(version.error());
  ASSERT_TRUE(a->ask(WriteKv{{{"app/name", std::nullopt}}}, net::kPatience));
  a.reset();
  EXPECT_THAT(kinds, testing::Not(Contains("keep")));

  a = Host::start(mine).value();
  const auto limit = a->read(ReadKv{"app/limit"});
  ASSERT_TRUE(limit);
  EXPECT_EQ(limit->value, "250");
  EXPECT_EQ(limit->version, *version);
  EXPECT_FALSE(a->read(ReadKv{"app/name"}));
}

TEST_F(PersistenceTest, a_damaged_configuration_is_put_aside_as_a_whole) {
  auto a = Host::start(options("a")).value();
  ASSERT_TRUE(a->ask(WriteKv{{{"app/limit", "250"}}}, net::kPatience));
  a.reset();
  fs::resize_file(root_ / "a" / "kv.db", 5000);
  errors();
  a = Host::start(options("a")).value();
  EXPECT_THAT(errors(), Contains(AllOf(HasSubstr("kv.db is damaged"), HasSubstr("it is now"),
                                       HasSubstr("other members give to it again"))));
  EXPECT_FALSE(a->read(ReadKv{"app/limit"}));
  EXPECT_TRUE(a->ask(WriteKv{{{"app/limit", "251"}}}, net::kPatience));
  EXPECT_TRUE(fs::exists(root_ / "a" / "kv.db"));
}

TEST_F(PersistenceTest, the_configuration_stays_in_memory_when_that_is_wished) {
  HostOptions mine = options("a");
  mine.kv_on_disk = false;
  auto a = Host::start(mine).value();
  ASSERT_TRUE(a->ask(WriteKv{{{"app/limit", "250"}}}, net::kPatience));
  a.reset();
  EXPECT_FALSE(fs::exists(root_ / "a" / "kv.db"));
  EXPECT_FALSE(Host::start(mine).value()->read(ReadKv{"app/limit"}));
}

TEST_F(PersistenceTest, changed_keys_count_until_the_program_brings_others) {
  const Bytes old(16, 1), changed(16, 2), other(16, 3), newest(16, 4);
  const auto start = [&](std::vector<Bytes> keys) {
    HostOptions with_keys = options("a");
    with_keys.config.crypto.keys = std::move(keys);
    return Host::start(with_keys).value();
  };
  // Returns the keys in base64.
  const auto keys_of = [](Host& host) {
    const auto answer = std::make_shared<std::promise<std::vector<std::string>>>();
    auto future = answer->get_future();
    host.manage_keys(KeyAction::list, {}, false, [answer](const auto&, const std::vector<KeyAnswer>& answers) {
      answer->set_value(answers.empty() ? std::vector<std::string>() : answers[0].keys);
    });
    return future.get();
  };
  const auto change = [](Host& host, KeyAction action, const Bytes& key) {
    const auto answer = std::make_shared<std::promise<bool>>();
    auto future = answer->get_future();
    host.manage_keys(action, key, false,
                     [answer](const auto& done, const auto&) { answer->set_value(done.has_value()); });
    return future.get();
  };
  auto a = start({old});
  const auto old_text = keys_of(*a);
  ASSERT_TRUE(change(*a, KeyAction::install, changed));
  ASSERT_TRUE(change(*a, KeyAction::use, changed));
  ASSERT_TRUE(change(*a, KeyAction::remove, old));
  const auto changed_text = keys_of(*a);
  ASSERT_EQ(changed_text.size(), 1u);
  ASSERT_NE(changed_text, old_text);
  a.reset();
  a = start({old});
  EXPECT_EQ(keys_of(*a), changed_text);
  EXPECT_THAT(errors(), testing::Not(Contains(HasSubstr("not kept"))));

  // The configuration follows late, and names a key that was replaced meanwhile.
  ASSERT_TRUE(change(*a, KeyAction::install, newest));
  ASSERT_TRUE(change(*a, KeyAction::use, newest));
  ASSERT_TRUE(change(*a, KeyAction::remove, changed));
  const auto newest_text = keys_of(*a);
  a.reset();
  a = start({changed});
  EXPECT_EQ(keys_of(*a), newest_text);
  EXPECT_THAT(errors(), Contains(HasSubstr("was removed from the cluster")));
  a.reset();
  a = start({other, old});
  EXPECT_EQ(keys_of(*a).size(), 2u);
  a.reset();
  start({});
  EXPECT_THAT(errors(), Contains(HasSubstr("had keys, and now runs without")));

  std::ofstream(root_ / "a" / "keys.json") << "[]";
  HostOptions damaged = options("a");
  damaged.config.crypto.keys = {old};
  const auto refused = Host::start(damaged);
  ASSERT_FALSE(refused) << "it would speak with keys that nobody has any more";
  EXPECT_THAT(refused.error().cause, AllOf(HasSubstr("keys.json"), HasSubstr("damaged")));
  EXPECT_THAT(refused.error().cure, HasSubstr("remove it"));
}

TEST_F(PersistenceTest, a_program_of_version_0_1_saves_its_keys_itself_on_its_own_loop) {
  boost::asio::io_context loop;
  const auto expect_on_loop = [&] { EXPECT_TRUE(loop.get_executor().running_in_this_thread()); };
  std::vector<Bytes> saved;
  HostOptions old = options("a");
  old.data_dir.clear();
  old.config.crypto.keys = {Bytes(16, 1)};
  old.loop = &loop;
  old.log = [&](LogLevel, std::string_view) { expect_on_loop(); };
  old.save_keys = [&](std::vector<Bytes> keys, const auto& done) {
    expect_on_loop();
    saved = std::move(keys);
    done("");
  };
  auto a = Host::start(old).value();
  a->manage_keys(KeyAction::install, Bytes(16, 2), false, [&](const auto& installed, const auto&) {
    expect_on_loop();
    EXPECT_TRUE(installed);
    a.reset();
  });
  loop.run_for(std::chrono::seconds(30));
  EXPECT_TRUE(loop.stopped()) << "it runs out of work when the host is gone";
  EXPECT_EQ(saved, (std::vector<Bytes>{Bytes(16, 1), Bytes(16, 2)}));
}

TEST_F(PersistenceTest, a_keyring_file_is_read_and_changed) {
  const fs::path file = root_ / "keyring";
  HostOptions with_file = options("a");
  with_file.keyring_file = file.string();
  const auto missing = Host::start(with_file);
  ASSERT_FALSE(missing);
  EXPECT_THAT(missing.error().cause, HasSubstr(file.string()));
  ASSERT_TRUE(disk::save_keyring(file, {Bytes(16, 1)}));
  const auto a = Host::start(with_file).value();
  EXPECT_TRUE(a->info().encrypted);
  const auto done = std::make_shared<std::promise<void>>();
  a->manage_keys(KeyAction::install, Bytes(16, 2), false, [done](const auto&, const auto&) { done->set_value(); });
  done->get_future().get();
  EXPECT_EQ(disk::load_keyring(file).value(), (std::vector<Bytes>{Bytes(16, 1), Bytes(16, 2)}));
}

}  // namespace
}  // namespace hearsay::host
