#include "agent/config/live_settings.h"

#include <gmock/gmock.h>
#include <unistd.h>

#include <algorithm>
#include <deque>
#include <fstream>

#include "agent/config/settings.h"

namespace hearsay::agent {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::Pair;

// A fake node: accepts a configuration at once, or when the test allows it.
class ConfiguredCluster final : public Cluster {
 public:
  void join(std::vector<std::string>, Done) override {}
  void leave(Done) override {}
  void force_leave(std::string, bool, Done) override {}
  void members(std::function<void(Members, Now)>) override {}
  void info(std::function<void(const NodeInfo&, const SocketCounters&, Now)>) override {}
  void history(std::function<void(const std::vector<Notice>&)>) override {}
  void manage_keys(KeyAction, Bytes, bool, Host::KeysDone) override {}
  std::function<void()> ask_any(std::any, AnyDone, AnyPart) override { return {}; }
  std::any read_any(const std::any&) const override { return {}; }
  void why(std::string, std::function<void(const Result<Explanation>&)>) override {}
  void reconfigure(Config wanted, Done done) override {
    config = std::move(wanted);
    ++asked;
    if (late) {
      waiting = std::move(done);
    } else {
      done(answer);
    }
  }
  Config config;
  int asked = 0;
  bool late = false;
  Done waiting;
  Result<std::uint32_t> answer = 0u;
};

class LiveSettingsTest : public testing::Test {
 protected:
  Loaded load() const { return load_config_text(file_, "a.toml", {}); }
  LiveSettings& start(std::string file) {
    file_ = std::move(file);
    live_.emplace(load().config, [this](const auto& done) {
      if (!reads_later_) return done(load());
      reading_.push_back(done);
    });
    live_->set_cluster(&cluster_);
    return *live_;
  }
  // Starts with this configuration. A reload reads `next`.
  void restart(AgentConfig config, const Loaded& next) {
    live_.emplace(std::move(config), [next](const auto& done) { done(next); });
    live_->set_cluster(&cluster_);
  }
  Reloaded reload() {
    std::optional<Reloaded> result;
    live_->reload([&](Result<Reloaded> reloaded) { result = reloaded.value(); });
    return result.value();
  }
  std::optional<Error> change(const TagChange& change) {
    std::optional<Error> error;
    live_->change_tags(change, [&](Result<void> done) {
      if (!done) error = done.error();
    });
    return error;
  }
  SettingInForce setting(std::string_view key) const {
    const auto all = live_->all();
    return *std::find_if(all.begin(), all.end(), [&](const auto& setting) { return setting.key == key; });
  }

  std::string file_;
  bool reads_later_ = false;
  std::deque<std::function<void(Result<Loaded>)>> reading_;
  ConfiguredCluster cluster_;
  std::optional<LiveSettings> live_;
};

TEST_F(LiveSettingsTest, a_reload_takes_over_what_it_can_and_names_what_needs_a_restart) {
  start("name = \"n1\"\nbind = \"127.0.0.1:1\"");
  file_ = R"(name = "n1"
bind = "127.0.0.1:2"
join = ["10.0.0.9"]
log_level = "debug"
allow = ["10.0.0.0/8"]
[tags]
role = "web"
[swim]
suspicion_mult = 9
[limits]
members_max = 77
streams_max = 5
)";
  const auto result = reload();
  EXPECT_THAT(result.errors, IsEmpty());
  EXPECT_THAT(result.changed,
              ElementsAre("join", "tags", "allow", "log_level", "swim.suspicion_mult", "limits.members_max"));
  EXPECT_THAT(result.needs_restart, ElementsAre("bind", "limits.streams_max"));
  EXPECT_EQ(cluster_.config.swim.suspicion_mult, 9);
  EXPECT_EQ(cluster_.config.limits.members_max, 77u);
  EXPECT_EQ(cluster_.config.limits.streams_max, 512u);
  EXPECT_THAT(cluster_.config.contact.seeds, ElementsAre("10.0.0.9"));
  EXPECT_EQ(cluster_.config.admission.allow.size(), 1u);
  EXPECT_EQ(live_->config().log_level, LogLevel::debug);
  EXPECT_EQ(to_string(live_->config().bind), "127.0.0.1:1");
  EXPECT_THAT(reload().needs_restart, ElementsAre("bind", "limits.streams_max")) << "until it is restarted";
  EXPECT_THAT(reload().changed, IsEmpty());
}

std::string value_in(const settings::Description& setting, AgentConfig config) {
  const settings::Setting row = *find_key(agent_settings(config), setting.key);
  return row.show() + row.secret();
}

// A valid value of this key that differs from the default, in an otherwise empty configuration.
std::optional<Loaded> with_other_value(const settings::Description& setting) {
  const std::string keyring = testing::TempDir() + "hearsay_live_settings_keyring_" + std::to_string(::getpid());
  std::ofstream(keyring) << R"(["DuAzLLa3Km0zjvDeP5Me9Si1xiGPn5FwcT5EwpSCRVk="])";
  // Texts that could be host names come after addresses, so that none is looked up.
  const std::vector<std::string> values = {"true",
                                           "false",
                                           "'127.0.0.1:7999'",
                                           "1",
                                           "2",
                                           "3",
                                           "9",
                                           "50",
                                           "1300",
                                           "5000",
                                           "100000",
                                           "9000000",
                                           "0.5",
                                           "2.5",
                                           "9.5",
                                           "'1ms'",
                                           "'150ms'",
                                           "'700ms'",
                                           "'3s'",
                                           "'7s'",
                                           "'45s'",
                                           "'20m'",
                                           "'50h'",
                                           "'local'",
                                           "'heartbeat'",
                                           "'warn'",
                                           "'debug'",
                                           "'json'",
                                           "'push'",
                                           "['disk']",
                                           "'timeout'",
                                           "'phi'",
                                           "'exponential'",
                                           "'normal'",
                                           "'own'",
                                           "'majority'",
                                           "'tree'",
                                           "'a'",
                                           "['10.0.0.0/8']",
                                           "['a']",
                                           "{ a = '1' }",
                                           "{ 'a/' = 'DuAzLLa3Km0zjvDeP5Me9Si1xiGPn5FwcT5EwpSCRVk=' }",
                                           "[{ action = 'refuse', name = 'a*' }]",
                                           "[{ event = 'deploy', run = ['/bin/true'] }]",
                                           "[{ name = 'web', port = 80 }]",
                                           "[{ name = 'web', write = ['service:web'] }]",
                                           "[{ name = 'scheduler', etcd = 'http://127.0.0.1:1' }]",
                                           "'DuAzLLa3Km0zjvDeP5Me9Si1xiGPn5FwcT5EwpSCRVk='",
                                           "'hs1-BAoAAAEfCg" + std::string(63, 'A') + "FrTOr_M'",
                                           "'" + keyring + "'",
                                           "'/proc/sys'"};  // a directory without services
  const AgentConfig before = load_config_text("", "a.toml", {}).config;
  for (const auto& value : values) {
    Loaded loaded = load_config_text(std::string(setting.key) + " = " + value, "a.toml", {});
    const bool differs = value_in(setting, loaded.config) != value_in(setting, before);
    // One key alone cannot have a certificate or a data directory, too.
    std::erase_if(loaded.errors, [](const ConfigError& error) {
      return error.cause.starts_with("TLS needs") || error.cause.starts_with("without a data directory");
    });
    if (loaded.errors.empty() && differs) return loaded;
  }
  return std::nullopt;
}

TEST_F(LiveSettingsTest, of_every_key_a_reload_says_whether_it_is_in_force) {
  for (const auto& setting : all_settings()) {
    start("");
    const auto other = with_other_value(setting);
    ASSERT_TRUE(other) << setting.key << ": add another value to the list";
    const std::string before = value_in(setting, live_->config());
    restart(live_->config(), *other);
    const auto result = reload();
    const std::string key(setting.key);
    if (setting.reloads) {
      EXPECT_THAT(result.changed, testing::Contains(key));
      EXPECT_EQ(value_in(setting, live_->config()), value_in(setting, other->config)) << key;
      // The node has received the change, too.
      AgentConfig nodes = live_->config();
      nodes.node = cluster_.config;
      EXPECT_EQ(value_in(setting, nodes), value_in(setting, other->config)) << key;
    } else {
      EXPECT_THAT(result.needs_restart, testing::Contains(key));
      EXPECT_EQ(value_in(setting, live_->config()), before) << key;
    }
  }
}

TEST_F(LiveSettingsTest, a_pipe_that_was_read_before_takes_nothing_away) {
  start("[tags]\nrole = \"db\"");
  Loaded empty = load_config_text("", "a.toml", {});
  empty.empty_files = {{EmptyFile::Why::read_before, {"a.toml", "", "a pipe", ""}}};
  restart(live_->config(), empty);
  EXPECT_EQ(reload().errors.at(0).cause, "a pipe");
  EXPECT_THAT(live_->tags(), ElementsAre(Pair("role", "db")));
  restart(empty.config, empty);
  EXPECT_THAT(reload().errors, IsEmpty()) << "it was empty from the beginning";
}

TEST_F(LiveSettingsTest, a_client_that_asks_during_a_reload_gets_what_is_read_after_it) {
  start("log_level = \"info\"");
  reads_later_ = true;
  std::vector<std::string> said;
  const auto ask = [&](const std::string& who) {
    live_->reload([&said, who](const Result<Reloaded>& reloaded) {
      said.push_back(who + std::to_string(reloaded.value().changed.size()));
    });
  };
  ask("a");
  ask("b");
  ask("c");
  ASSERT_EQ(reading_.size(), 1u);
  const Loaded old = load();
  file_ = "log_level = \"debug\"";
  reading_[0](old);
  EXPECT_THAT(said, ElementsAre("a0"));
  ASSERT_EQ(reading_.size(), 2u);
  reading_[1](load());
  EXPECT_THAT(said, ElementsAre("a0", "b1", "c1"));
}

TEST_F(LiveSettingsTest, tags_can_change_while_a_configuration_is_read) {
  start("");
  reads_later_ = true;
  live_->reload([](const Result<Reloaded>&) {});
  EXPECT_FALSE(change({false, {{"role", "web"}}, {}}));
  reading_.at(0)(load());
  EXPECT_THAT(live_->tags(), ElementsAre(Pair("role", "web")));
}

TEST_F(LiveSettingsTest, a_profile_changes_its_timings) {
  start("");
  file_ = "profile = \"wan\"";
  EXPECT_THAT(reload().changed, testing::Contains("swim.probe_interval"));
  EXPECT_EQ(cluster_.config.swim.probe_interval, std::chrono::seconds(5));
  EXPECT_EQ(setting("swim.probe_interval").source, "profile");
}

TEST_F(LiveSettingsTest, a_bad_file_changes_nothing_and_all_errors_are_told) {
  start("[tags]\nrole = \"db\"");
  file_ = "nmae = \"x\"\nlog_level = \"loud\"\n[tags]\nrole = \"web\"";
  const auto result = reload();
  EXPECT_EQ(result.errors.size(), 2u);
  EXPECT_THAT(result.changed, IsEmpty());
  EXPECT_EQ(cluster_.asked, 0);
  EXPECT_THAT(live_->tags(), ElementsAre(Pair("role", "db")));
}

TEST_F(LiveSettingsTest, what_the_node_refuses_is_not_in_force) {
  start("");
  file_ = "log_level = \"debug\"";
  cluster_.answer = fail(Errc::wrong_state, "leaving");
  Errc code{};
  live_->reload([&](Result<Reloaded> reloaded) { code = reloaded.error().code; });
  EXPECT_EQ(code, Errc::wrong_state);
  EXPECT_EQ(live_->config().log_level, LogLevel::info);
}

TEST_F(LiveSettingsTest, tags_changed_at_run_time_stay_until_those_of_the_file_change) {
  start("[tags]\nrole = \"db\"\nzone = \"n\"");
  EXPECT_FALSE(change({false, {{"role", "web"}}, {"zone", "none"}}));
  EXPECT_THAT(live_->tags(), ElementsAre(Pair("role", "web")));
  ASSERT_TRUE(live_->changed_tags());
  EXPECT_THAT(live_->changed_tags()->configured, ElementsAre(Pair("role", "db"), Pair("zone", "n")));
  EXPECT_EQ(setting("tags").source, "run time");
  file_ += "\n[swim]\nsuspicion_mult = 9";
  EXPECT_THAT(reload().changed, ElementsAre("swim.suspicion_mult"));
  EXPECT_THAT(cluster_.config.tags, ElementsAre(Pair("role", "web")));
  file_ = "[tags]\nrole = \"new\"";
  EXPECT_THAT(reload().changed, testing::Contains("tags"));
  EXPECT_THAT(cluster_.config.tags, ElementsAre(Pair("role", "new")));
  EXPECT_FALSE(live_->changed_tags());
  EXPECT_EQ(setting("tags").where, "a.toml:1");
}

TEST_F(LiveSettingsTest, a_change_of_one_tag_in_the_file_leaves_others_that_were_set_at_run_time) {
  start("[tags]\nrole = \"db\"\nzone = \"n\"");
  EXPECT_FALSE(change({false, {{"active", "yes"}, {"role", "web"}}, {"zone"}}));
  file_ = "[tags]\nrole = \"new\"\nzone = \"n\"";
  EXPECT_THAT(reload().changed, testing::Contains("tags"));
  EXPECT_THAT(cluster_.config.tags, ElementsAre(Pair("active", "yes"), Pair("role", "new")));
  EXPECT_EQ(setting("tags").source, "run time");
}

TEST_F(LiveSettingsTest, tags_of_an_earlier_life_count_while_the_file_says_the_same) {
  const disk::SavedTags saved{{{"role", "web"}}, {{"role", "db"}}};
  start("[tags]\nrole = \"db\"").restore(saved);
  EXPECT_THAT(live_->tags(), ElementsAre(Pair("role", "web")));
  EXPECT_EQ(live_->changed_tags(), saved);
  start("[tags]\nrole = \"other\"").restore(saved);
  EXPECT_THAT(live_->tags(), ElementsAre(Pair("role", "other")));
  EXPECT_FALSE(live_->changed_tags());
}

TEST_F(LiveSettingsTest, one_change_at_a_time) {
  start("");
  cluster_.late = true;
  EXPECT_FALSE(change({false, {{"a", "1"}}, {}}));
  EXPECT_EQ(change({false, {{"b", "2"}}, {}})->code, Errc::wrong_state);
  cluster_.waiting(0u);
  EXPECT_THAT(live_->tags(), ElementsAre(Pair("a", "1")));
  cluster_.late = false;
  EXPECT_FALSE(change({false, {{"b", "2"}}, {}}));
  EXPECT_THAT(live_->tags(), ElementsAre(Pair("a", "1"), Pair("b", "2")));
}

TEST_F(LiveSettingsTest, without_a_file_there_is_nothing_to_reload) {
  LiveSettings live(AgentConfig{}, {});
  live.set_cluster(&cluster_);
  Errc code{};
  live.reload([&](Result<Reloaded> reloaded) { code = reloaded.error().code; });
  EXPECT_EQ(code, Errc::wrong_state);
}

TEST_F(LiveSettingsTest, each_setting_says_where_it_comes_from) {
  file_ = "label = \"a\"\nencrypt = \"AAECAwQFBgcICQoLDA0ODw==\"";
  live_.emplace(
      load_config_text(file_, "a.toml",
                       {{"name", "--name", std::string("n1")}, {"cluster", "HEARSAY_CLUSTER", std::string("c")}})
          .config,
      nullptr);
  EXPECT_EQ(setting("name").source, "flag");
  EXPECT_EQ(setting("cluster").source, "environment");
  EXPECT_EQ(setting("cluster").where, "HEARSAY_CLUSTER");
  EXPECT_EQ(setting("name").where, "--name");
  EXPECT_EQ(setting("label").source, "file");
  EXPECT_EQ(setting("label").where, "a.toml:1");
  EXPECT_EQ(setting("label").value, "\"a\"");
  EXPECT_EQ(setting("swim.probe_interval").source, "default");
  EXPECT_EQ(setting("encrypt").value, "# set, and not shown");
  EXPECT_TRUE(setting("tags").reload);
  EXPECT_FALSE(setting("bind").reload);
}

}  // namespace
}  // namespace hearsay::agent
