#include "agent/config/settings.h"

#include <gmock/gmock.h>

namespace hearsay::agent {
namespace {

using testing::IsEmpty;
using testing::Not;

TEST(SettingTexts, every_key_and_every_table_has_a_meaning) {
  for (const auto& setting : all_settings()) {
    EXPECT_THAT(setting.help, Not(IsEmpty())) << setting.key;
    EXPECT_EQ(find_setting(setting.key), &setting) << "it has two rows";
    const std::string section = split_key(setting.key).first;
    EXPECT_TRUE(section.empty() || settings::find_key(config_sections(), section) != nullptr) << section;
  }
}

TEST(SettingTexts, a_default_names_the_profiles_that_differ) {
  EXPECT_EQ(default_of(*find_setting("swim.probe_timeout")), "500ms (local 200ms, wan 3s)");
  EXPECT_EQ(default_of(*find_setting("swim.probe_interval")), "1s (wan 5s)");
  EXPECT_EQ(default_of(*find_setting("http")), "127.0.0.1:7980");
  for (const char* unset : {"name", "bind", "tags", "join", "encrypt"})
    EXPECT_EQ(default_of(*find_setting(unset)), "") << unset;
}

TEST(SettingTexts, a_range_is_what_the_loader_takes) {
  EXPECT_EQ(range_text(find_setting("swim.probe_interval")->type), "10ms to 1h");
  EXPECT_EQ(range_text(find_setting("swim.indirect_probes")->type), "0 to 16");
  EXPECT_EQ(range_text(find_setting("packet_bytes")->type), "1024 to 65000");
  EXPECT_EQ(range_text(find_setting("kv.bytes_max")->type), "65536 to 4294967295");
  EXPECT_EQ(range_text(find_setting("kv.history_bytes_max")->type), "0 to 1073741824");
  EXPECT_EQ(range_text(find_setting("limits.handlers_max")->type), "1 to 65535");
  EXPECT_EQ(range_text(find_setting("limits.handlers_waiting_max")->type), "0 to 65535");
  EXPECT_EQ(range_text(find_setting("heartbeat.phi_failed")->type), "1 to 100");
  EXPECT_EQ(range_text(find_setting("log_format")->type), "text, json");
  EXPECT_EQ(range_text(find_setting("name")->type), "at most 128 bytes");
}

}  // namespace
}  // namespace hearsay::agent
