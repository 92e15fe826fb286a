#include "cli/command_line.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstddef>
#include <string_view>
#include <utility>

#include "base/words.h"
#include "settings/types.h"

namespace hearsay::cli {
namespace {

constexpr const char* kUnset = "; is a variable not set?";

// An option in an argument: "--name=value", "-name".
struct Flag {
  const CLI::Option* option = nullptr;  // null: the command has no such option
  std::string name;                     // with two dashes
  std::string_view value;               // after '='
  bool has_value = false;
};

Flag flag_of(const CLI::App& command, std::string_view word) {
  Flag flag;
  if (word.size() < 3 || word[0] != '-' || word == "--") return flag;  // -h is a short option
  const std::size_t equals = std::min(word.find('='), word.size());
  flag.name = (word[1] == '-' ? "" : "-") + std::string(word.substr(0, equals));
  flag.option = command.get_option_no_throw(flag.name);
  flag.has_value = equals < word.size();
  if (flag.has_value) flag.value = word.substr(equals + 1);
  return flag;
}

bool may_be_empty(const CLI::Option& option) { return option.get_description().contains("\"\""); }

// `--tag role=web,dc=eu` is one tag, because a value may contain a comma. Empty: there is no doubt.
std::string_view doubt_about_value(const CLI::Option& option, std::string_view value) {
  const std::string type = option.get_type_name();
  const bool splits = option.get_delimiter() != '\0' || type.contains(',');
  if (type.starts_with("KEY=") && !splits) return value.contains("={") ? "" : settings::doubt_about_pair(value);
  const std::size_t separator = value.find_first_of(splits ? "; " : ",;");
  if (separator == std::string_view::npos) return {};
  const bool is_several = type == "URL"
                              ? value.find("://", separator) != std::string_view::npos
                              : (type == "TAG" || type == "KEY" || type == "KEY[,KEY]") && !value.contains('=');
  return is_several ? "is one entry, including its comma, semicolon or space" : "";
}

std::string value_for_parser(const Flag& flag, std::string_view value, CommandLine& line) {
  // The agent's settings have their own warnings. None repeats the value, which may be secret.
  const std::string doubt(line.command->get_name() == "agent" ? "" : doubt_about_value(*flag.option, value));
  if (!doubt.empty())
    line.warnings.push_back("the value of " + flag.name + " " + doubt + "; repeat " + flag.name +
                            " if you mean several");
  return std::string(value);
}

// The place of the first word from `place` on that is neither an option of this command nor an option's value.
std::size_t skip_options(const CLI::App& command, const std::vector<std::string_view>& words, std::size_t place) {
  while (place < words.size()) {
    if (words[place] == "--") return place + 1;
    const Flag flag = flag_of(command, words[place]);
    if (flag.option == nullptr) break;
    const bool value_follows = !flag.has_value && flag.option->get_items_expected_max() > 0;
    place += value_follows ? 2 : 1;
  }
  return place;
}

// Turns `state --http ADDR GET n1` into `state get --http ADDR n1`, which is what the parser understands. Only a
// subcommand knows which of its options take a value, so each is tried in turn.
void move_subcommand_forward(const CLI::App& program, std::vector<std::string_view>& words) {
  if (words.empty()) return;
  const auto groups = program.get_subcommands([&](const CLI::App* sub) { return sub->get_name() == words[0]; });
  if (groups.empty()) return;
  for (const CLI::App* command : groups.front()->get_subcommands({})) {
    const std::string_view name = command->get_name();
    const std::size_t place = skip_options(*command, words, 1);
    if (place >= words.size() || base::find_word(words[place], {&name, 1}).empty()) continue;
    words.erase(words.begin() + static_cast<std::ptrdiff_t>(place));
    words.insert(words.begin() + 1, name);
    return;
  }
}

// Appends "--", and moves the words at these places behind it. The parser ends a command at a "--" that follows
// its last declared argument, even if the command takes any number of them.
void end_options(std::vector<std::string>& words, const std::vector<std::ptrdiff_t>& places) {
  words.emplace_back("--");
  std::ptrdiff_t moved = 0;
  for (const std::ptrdiff_t place : places) {
    const auto word = words.begin() + (place - moved++);
    std::rotate(word, word + 1, words.end());
  }
}

}  // namespace

bool looks_like_option(std::string_view word) {
  return word.size() > 1 && word[0] == '-' && (word[1] < '0' || word[1] > '9');
}

CommandLine read_command_line(const CLI::App& program, int count, const char* const* arguments) {
  std::vector<std::string_view> words(arguments + std::min(count, 1), arguments + count);
  move_subcommand_forward(program, words);
  CommandLine line{{}, {}, &program};
  std::vector<std::ptrdiff_t> list_places;  // in line.words, of the arguments of a command that takes any number
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string_view word = words[i];
    if (word == "--") {  // no options after this
      end_options(line.words, list_places);
      line.words.insert(line.words.end(), words.begin() + static_cast<std::ptrdiff_t>(i + 1), words.end());
      return line;
    }
    const Flag flag = flag_of(*line.command, word);
    if (flag.option == nullptr) {
      const auto inner =
          line.command->get_subcommands([&](const CLI::App* sub) { return sub->get_name() == word; });
      if (line.command->get_allow_extras() && !looks_like_option(word))
        list_places.push_back(std::ssize(line.words));
      if (!inner.empty()) line.command = inner.front();
      line.words.emplace_back(word);
      continue;
    }
    const bool takes_value = flag.option->get_items_expected_max() > 0;
    if (!takes_value || (flag.has_value && !flag.value.empty())) {
      if (flag.has_value && flag.value.empty()) {
        line.error = flag.name + "= is neither true nor false" + kUnset;
        return line;
      }
      line.words.push_back(flag.name + (flag.has_value ? "=" + value_for_parser(flag, flag.value, line) : ""));
      continue;
    }
    const std::string_view value = flag.has_value         ? flag.value
                                   : i + 1 < words.size() ? words[++i]
                                                          : std::string_view("--");
    if (!flag.has_value && (value == "--" || flag_of(*line.command, value).option != nullptr)) {
      line.error =
          flag.name + " has no value" + (value == "--" ? "" : ": " + std::string(value) + " comes next") + kUnset;
      return line;
    }
    if (value.empty() && !may_be_empty(*flag.option)) {
      line.error = flag.name + " is empty" + kUnset;
      return line;
    }
    line.words.insert(line.words.end(), {flag.name, value_for_parser(flag, value, line)});
  }
  return line;
}

std::string empty_word_of(const CLI::App& command) {
  // Values and prefixes may be empty, names may not.
  static constexpr std::string_view kContents[] = {"VALUE", "PAYLOAD", "PREFIX"};
  for (const CLI::Option* option : command.get_options()) {
    const std::string name = option->get_name(true);
    if (!option->get_positional() || may_be_empty(*option) || std::ranges::count(kContents, name) > 0) continue;
    if (std::ranges::count(option->results(), "") > 0) return name + " is empty" + kUnset;
  }
  return {};
}

}  // namespace hearsay::cli
