#include "agent/setting_texts.h"

#include <gmock/gmock.h>

namespace hearsay::agent {
namespace {

using testing::IsEmpty;
using testing::Not;

TEST(SettingTexts, every_key_and_every_table_has_a_meaning) {
  for (const Setting& setting : settings()) {
    EXPECT_THAT(meaning_of(setting.key), Not(IsEmpty())) << "setting_texts.cc lacks " << setting.key;
    const std::string_view table = setting.key.substr(0, std::min(setting.key.find('.'), setting.key.size()));
    EXPECT_THAT(meaning_of(table), Not(IsEmpty())) << "setting_texts.cc lacks " << table;
  }
  EXPECT_THAT(meaning_of("swim.probe"), IsEmpty());
}

TEST(SettingTexts, a_default_names_the_profiles_that_differ) {
  EXPECT_EQ(default_of(*find_setting("swim.probe_timeout")), "500ms (local 200ms, wan 3s)");
  EXPECT_EQ(default_of(*find_setting("swim.probe_interval")), "1s (wan 5s)");
  EXPECT_EQ(default_of(*find_setting("http")), "127.0.0.1:7980");
  for (const char* unset : {"name", "bind", "tags", "join", "encrypt"})
    EXPECT_EQ(default_of(*find_setting(unset)), "") << unset;
}

TEST(SettingTexts, a_range_is_what_the_loader_takes) {
  EXPECT_EQ(range_of(*find_setting("swim.probe_interval")), "10ms to 1h");
  EXPECT_EQ(range_of(*find_setting("swim.indirect_probes")), "0 to 16");
  EXPECT_EQ(range_of(*find_setting("packet_bytes")), "1024 to 65000");
  EXPECT_EQ(range_of(*find_setting("kv.bytes_max")), "65536 to 4294967295");
  EXPECT_EQ(range_of(*find_setting("kv.history_bytes_max")), "0 to 1073741824");
  EXPECT_EQ(range_of(*find_setting("limits.handlers_max")), "1 or more");
  EXPECT_EQ(range_of(*find_setting("limits.handlers_waiting_max")), "0 to 65535");
  EXPECT_EQ(range_of(*find_setting("heartbeat.phi_failed")), "1 to 100");
  EXPECT_EQ(range_of(*find_setting("log_format")), "text, json");
  EXPECT_EQ(range_of(*find_setting("name")), "");
}

}  // namespace
}  // namespace hearsay::agent
