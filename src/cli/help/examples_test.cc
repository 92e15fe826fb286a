// The examples, as --help prints them.
#include <gmock/gmock.h>

#include <iomanip>
#include <sstream>

#include "base/words.h"
#include "cli/run.h"
#include "support/said.h"

namespace hearsay::cli {
namespace {

// Splits the line as a shell would, up to a redirection, and returns what the parser objects to.
std::string usage_error_in(const std::string& line) {
  std::istringstream stream(line);
  std::vector<std::string> words;
  for (std::string word; stream >> std::quoted(word, '\'') && word != "<" && word != ">";) words.push_back(word);
  std::vector<const char*> pointers;
  pointers.reserve(words.size());
  for (const std::string& word : words) pointers.push_back(word.c_str());
  std::string printed;
  const auto print = [&](std::string_view text) { printed += text; };
  Terminal terminal{print, print, false};
  check_usage(static_cast<int>(pointers.size()), pointers.data(), terminal);
  return printed;
}

TEST(HelpExamples, every_command_and_group_has_examples_that_parse) {
  std::vector<std::string> names{""};
  for (const Group& group : all_groups()) names.push_back(group.name + " ");
  for (const CommandSection& section : all_sections()) {
    for (const Command& command : section.commands) names.push_back(command.name + " ");
  }
  const std::string heading = "\nExamples:\n";
  for (const std::string& name : names) {
    const std::string help = tests::say_line(name + "--help").out;
    ASSERT_THAT(help, testing::HasSubstr(heading));
    const auto examples = base::split_at(help.substr(help.find(heading) + heading.size()), "\n");
    EXPECT_FALSE(examples.empty()) << name << "needs a line in help/examples.cc";
    for (const std::string& example : examples) {
      EXPECT_THAT(example + " ", testing::HasSubstr("hearsay " + name));
      EXPECT_EQ(usage_error_in(example), "") << example;
    }
  }
}

TEST(HelpExamples, a_wrong_example_would_be_noticed) {
  for (const char* line : {"hearsay kv get", "hearsay members --colour", "hearsay state set a b c", "hearsay kv"})
    EXPECT_NE(usage_error_in(line), "") << line;
}

TEST(HelpExamples, the_overview_has_a_heading_for_each_task) {
  const std::string help = tests::say({"--help"}).out;
  for (const CommandSection& section : all_sections())
    EXPECT_THAT(help, testing::HasSubstr("\n" + section.heading + ":\n"));
  EXPECT_EQ(tests::say({"help"}).out, help);
}

}  // namespace
}  // namespace hearsay::cli
