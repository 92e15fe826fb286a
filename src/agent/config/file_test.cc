#include "agent/config/file.h"

#include <gmock/gmock.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace hearsay::agent {
namespace {

namespace fs = std::filesystem;
using testing::AllOf;
using testing::ElementsAre;
using testing::EndsWith;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Pair;

class ConfigDirectory : public testing::Test {
 protected:
  void SetUp() override { fs::create_directories(path_); }
  void TearDown() override { fs::remove_all(path_); }
  void write(const std::string& name, const std::string& text) const { std::ofstream(path_ / name) << text; }
  Loaded load() const { return load_config(path_.string(), {}); }

  fs::path path_ = fs::path(testing::TempDir()) / ("hearsay.d." + std::to_string(::getpid()));
};

TEST_F(ConfigDirectory, of_a_key_that_is_set_twice_the_later_file_counts_and_lists_of_peers_and_tables_add_up) {
  write("20-site.toml",
        "label = \"site\"\njoin = [\"n2\"]\nhttp_names = [\"b\"]\n[tags]\nrole = \"web\"\n[[admit]]\naction = "
        "\"refuse\"");
  write("10-base.toml",
        "label = \"base\"\njoin = [\"n1\"]\nhttp_names = [\"a\"]\n[tags]\nzone = \"n\"\nrole = \"db\"\n"
        "[[admit]]\nname = \"a\"\naction = \"admit\"");
  const Loaded loaded = load();
  for (const auto& error : loaded.errors) ADD_FAILURE() << describe(error);
  EXPECT_EQ(loaded.config.node.label, "site");
  EXPECT_THAT(loaded.config.join, ElementsAre("n1", "n2"));
  EXPECT_THAT(loaded.config.http_names, ElementsAre("b"));
  EXPECT_THAT(loaded.config.node.tags, ElementsAre(Pair("role", "web"), Pair("zone", "n")));
  ASSERT_EQ(loaded.config.node.admission.rules.size(), 2u);
  EXPECT_EQ(loaded.config.node.admission.rules[0].name, "a");
  EXPECT_THAT(loaded.notes,
              ElementsAre(AllOf(HasSubstr("20-site.toml:3: http_names counts"), EndsWith("10-base.toml:3")),
                          AllOf(HasSubstr("20-site.toml:1: label counts"), EndsWith("10-base.toml:1")),
                          AllOf(HasSubstr("20-site.toml:5: tags.role counts"), EndsWith("10-base.toml:6"))));
}

TEST_F(ConfigDirectory, what_editors_and_packages_leave_is_not_read) {
  write("a.toml", "label = \"a\"");
  for (const char* name : {"a.toml~", ".a.toml.swp", "a.toml.dpkg-old", ".hidden.toml", "#a.toml#", "a.json"})
    write(name, "label = 1");
  fs::create_directory(path_ / "old.toml");
  const Loaded loaded = load();
  EXPECT_THAT(loaded.errors, IsEmpty());
  EXPECT_THAT(loaded.notes, ElementsAre(HasSubstr("#a.toml#, a.json, a.toml.dpkg-old, a.toml~")));
}

TEST_F(ConfigDirectory, errors_name_file_and_line_in_the_order_of_the_files) {
  write("b.toml", "bnid = 1");
  write("a.toml", "\nlabel = \n");
  write("c.toml", "\n\nprofile = \"moon\"");
  fs::create_symlink("nowhere", path_ / "d.toml");
  std::vector<std::string> errors;
  for (const auto& error : load().errors) errors.push_back(describe(error));
  EXPECT_THAT(errors, ElementsAre(HasSubstr("a.toml:2: not valid TOML"), HasSubstr("b.toml:1: bnid"),
                                  HasSubstr("c.toml:3: profile"), HasSubstr("d.toml")));
}

TEST_F(ConfigDirectory, without_a_file_is_no_error_at_a_start_and_one_when_there_were_some) {
  const Loaded loaded = load();
  EXPECT_THAT(loaded.errors, IsEmpty());
  EXPECT_THAT(loaded.warnings, ElementsAre(HasSubstr("no file whose name ends in .toml")));
  EXPECT_EQ(loaded.empty_files.size(), 1u);
  write("a.toml", "");
  write("b.toml", "label = \"b\"");
  EXPECT_THAT(load().warnings, IsEmpty());
  EXPECT_THAT(load().empty_files, ElementsAre(testing::Field(
                                      &EmptyFile::error, testing::Field(&ConfigError::where, EndsWith("a.toml")))));
}

std::vector<std::string> errors_of(std::string_view toml) {
  std::vector<std::string> out;
  for (const ConfigError& error : load_config_text(toml, "a.toml", {}).errors) out.push_back(describe(error));
  return out;
}

TEST(ConfigFile, every_service_with_an_error_is_named_with_its_line) {
  EXPECT_THAT(errors_of("[[service]]\nname = \"a.b\"\n[[service]]\nname = \"web\"\n[[service]]\nname = \"web\"\n"),
              ElementsAre(HasSubstr("a.toml:1: service: service \"a.b\""),
                          HasSubstr("a.toml:5: service: there is another service with the id \"web\"")));
}

TEST(ConfigFile, too_many_services_are_one_error) {
  std::string toml;
  for (int i = 0; i < 10006; ++i) toml += "[[service]]\nname = \"web-" + std::to_string(i) + "\"\n";
  EXPECT_THAT(errors_of(toml), ElementsAre(AllOf(HasSubstr("too many"), HasSubstr("at most 10000"))));
}

TEST(ConfigFile, a_setting_of_the_agent_below_a_service_is_told_where_it_belongs) {
  EXPECT_THAT(errors_of("[[service]]\nname = \"web\"\ntags = [\"eu\"]\nconsul = \"127.0.0.1:8500\"\n"),
              ElementsAre(AllOf(HasSubstr("a.toml:4: consul"), HasSubstr("above the first table"))));
}

TEST(ConfigFile, a_file_in_another_encoding_is_to_be_saved_as_utf_8) {
  EXPECT_THAT(errors_of("label = \"b\xfcro\""), ElementsAre(HasSubstr("save it as UTF-8")));
}

}  // namespace
}  // namespace hearsay::agent
