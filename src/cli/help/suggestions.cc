#include "cli/help/suggestions.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <string_view>

#include "agent/config/foreign_names.h"
#include "agent/config/settings.h"
#include "agent/text.h"
#include "cli/command.h"

namespace hearsay::cli {
namespace {

// Commands of Serf, Consul and others, and the equivalent ones here.
struct ForeignCommand {
  std::string_view theirs;
  std::string_view here;
};
constexpr std::string_view kMembers = "`hearsay members` lists who is there";
constexpr std::string_view kServices =
    "`hearsay services` lists services, and `hearsay services NAME` who offers one";
constexpr std::string_view kRights =
    "the agent's http_read_token_file and http_write_token_file say who may do what";
constexpr std::string_view kNothing =
    "there is nothing like it here: hearsay knows members, and no proxies or certificates";
constexpr std::string_view kSettingsHint =
    "`hearsay info --settings` shows what is set, `hearsay agent --config FILE --check` checks a file";
constexpr ForeignCommand kForeignCommands[] = {
    {"exec", "`hearsay event NAME` or `hearsay query NAME` runs what the agents have an [[on]] table for"},
    {"watch", "`hearsay monitor` tells of members, `hearsay kv watch` of keys, and an [[on]] table runs a program"},
    {"backup", "`hearsay snapshot save` backs up the cluster"},
    {"deploy", "`hearsay kv deploy` makes a prefix equal to a directory"},
    {"template", "`hearsay render` prints a template, and `hearsay kv sync --templates` keeps it up to date"},
    {"catalog", kServices},
    {"keyring", "`hearsay keys` lists and changes the keys of the cluster"},
    {"reachability", "`hearsay reach` shows broken links, `hearsay why NAME` who could not reach a member"},
    {"maint", "`hearsay service maintenance` takes one service, or all of an agent, out of the answers"},
    {"operator", "all agents are equal here: `hearsay info` tells of this one, `hearsay leader` who leads"},
    {"lock", "two members could hold one: etcd has locks (`etcdctl lock`), and `hearsay leader` tells who leads"},
    {"validate", kSettingsHint},
    {"config", kSettingsHint},
    {"debug", "`hearsay info --all` and `hearsay why NAME` show what an agent knows"},
    {"acl", kRights},
    {"login", kRights},
    {"logout", kRights},
    {"connect", kNothing},
    {"intention", kNothing},
    {"peering", kNothing},
    {"resource", kNothing},
    {"tls", kNothing},
    {"troubleshoot", kNothing},
    {"nodes", kMembers},
    {"list", kMembers},
    {"ls", kMembers},
    {"status", "`hearsay info` tells of the agent, `hearsay members` of the cluster"},
    {"start", "`hearsay agent` starts one"},
    {"server", "`hearsay agent` starts one: all agents are equal"},
    {"stop", "`hearsay leave` makes an agent leave and exit"},
    {"get", "`hearsay kv get KEY`"},
    {"put", "`hearsay kv put KEY VALUE`"},
    {"set", "`hearsay kv put KEY VALUE`"},
    {"delete", "`hearsay kv delete KEY`"},
    {"ping", "`hearsay rtt NAME`"},
    {"logs", "`hearsay monitor` tells what happens; the agent's log is on its standard error"},
};

// Options of commands that ask an agent. Empty command: of all these commands.
struct ForeignFlag {
  std::string_view command;
  std::string_view theirs;
  std::string_view here;
};
constexpr ForeignFlag kFlags[] = {
    {"", "rpc-addr", "--http"},
    {"", "http-addr", "--http"},
    {"", "rpc-auth", "--token-file"},
    {"", "token", "--token-file"},
    {"", "json", "--format json"},
    {"", "output", "--format"},
    {"", "o", "--format"},
    {"members", "role", "--tag role=NAME"},
    {"members", "filter", "--tag or --where"},
    {"query", "relay-factor", "--relays"},
    {"query", "no-ack", "nothing: leave it out"},
    {"event", "name", "the first word: hearsay event NAME"},
    {"keys", "list", "a word: hearsay keys list"},
    {"keys", "install", "a word: hearsay keys install KEY"},
    {"keys", "use", "a word: hearsay keys use KEY"},
    {"keys", "remove", "a word: hearsay keys remove KEY"},
    {"get", "recurse", "hearsay kv list PREFIX"},
    {"get", "keys", "hearsay kv list PREFIX --keys"},
    {"put", "cas", "--if-version"},
    {"put", "modify-index", "--if-version"},
    {"delete", "cas", "--if-version"},
    {"delete", "modify-index", "--if-version"},
    {"delete", "recurse", "--prefix"},
};

// The flag of `hearsay agent` that sets this key.
std::string flag_for(const CLI::App& agent, std::string_view key) {
  if (key.starts_with('[')) return std::string(key) + " in the configuration file";
  if (key == "tags") return "--tag";
  if (key.starts_with("tags.")) return "--tag " + std::string(key.substr(5)) + "=VALUE";
  std::string flag = "--" + std::string(key);
  std::ranges::replace(flag, '_', '-');
  return agent.get_option_no_throw(flag) != nullptr ? flag : "--set " + std::string(key) + "=VALUE";
}

// The equivalent of another tool's option; empty: unknown.
std::string foreign_flag(const CLI::App& command, std::string_view name) {
  if (command.get_name() != "agent") {
    const auto known = std::ranges::find_if(kFlags, [&](const ForeignFlag& flag) {
      return flag.theirs == name && (flag.command.empty() || flag.command == command.get_name());
    });
    const bool asks = command.get_option_no_throw("--http") != nullptr;
    return known != std::end(kFlags) && asks ? "here it is " + std::string(known->here) : "";
  }
  if (name == "config-file" || name == "config-dir")
    return "here it is --config, for a file or a directory; --serf-config reads Serf's JSON";
  std::string key(name);
  std::ranges::replace(key, '-', '_');
  if (const auto* foreign = agent::find_foreign_name(key)) {
    std::string text = foreign->ours.empty() ? "" : "here it is " + flag_for(command, foreign->ours);
    if (!foreign->note.empty()) text += (text.empty() ? "" : "; ") + std::string(foreign->note);
    return text;
  }
  // The key of a setting without its own flag, with or without its table.
  for (const settings::Description& setting : agent::all_settings()) {
    if (setting.key == key || setting.key.substr(setting.key.rfind('.') + 1) == key)
      return "write " + flag_for(command, setting.key);
  }
  return {};
}

std::string complaint_about_option(const CLI::App& command, const std::string& word) {
  const std::string typed = word.substr(0, word.find('='));
  const std::string text = "there is no option " + typed;
  const std::string_view name =
      std::string_view(typed).substr(std::min(typed.find_first_not_of('-'), typed.size()));
  if (const std::string here = foreign_flag(command, name); !here.empty()) return text + "; " + here;
  std::vector<std::string> known;
  for (const auto* flag : command.get_options()) {
    for (const auto& one : flag->get_lnames()) known.push_back(one);
  }
  if (typed.starts_with("--") && std::ranges::find(known, name) != known.end())
    return "write " + typed + " after the name of the command";
  const std::vector<std::string_view> candidates(known.begin(), known.end());
  if (const auto near = agent::closest(name, candidates); !near.empty())
    return text + "; did you mean --" + std::string(near) + "?";
  const bool takes_words = std::ranges::any_of(command.get_options(),
                                               [](const CLI::Option* option) { return option->get_positional(); });
  return takes_words ? text + "; if it is a value, write -- before the values" : text;
}

std::string complaint_about_command(const CLI::App& group, const std::string& word) {
  for (const Group& one : all_groups()) {
    if (group.get_name() == one.name && std::ranges::find(one.foreign, word) != one.foreign.end()) return one.where;
  }
  const std::string text = "there is no command \"" + word + "\"";
  const auto* foreign = std::ranges::find(kForeignCommands, word, &ForeignCommand::theirs);
  if (group.get_parent() == nullptr && foreign != std::end(kForeignCommands))
    return text + ": " + std::string(foreign->here);
  std::vector<std::string_view> known;
  for (const auto* sub : group.get_subcommands({})) known.push_back(sub->get_name());
  const auto near = agent::closest(word, known);
  return near.empty() ? text : text + "; did you mean " + std::string(near) + "?";
}

}  // namespace

std::string complaint_about(const CLI::App& command, const std::vector<std::string>& words) {
  if (words.empty()) return {};
  const auto is_option = [](const std::string& word) { return word.starts_with('-'); };
  // If a command is missing, the options after the unknown word were meant for it.
  if (!is_option(words.front()) && !command.get_subcommands({}).empty())
    return complaint_about_command(command, words.front());
  const auto option = std::ranges::find_if(words, is_option);
  return option != words.end() ? complaint_about_option(command, *option)
                               : "\"" + words.front() + "\" is an unexpected argument";
}

}  // namespace hearsay::cli
