#include "cli/help/suggestions.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <string_view>

#include "agent/config/foreign_names.h"
#include "agent/config/settings.h"
#include "base/words.h"
#include "cli/help/manual.h"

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
    "`hearsay token` gives permissions to programs, and `hearsay identity` to members";
constexpr std::string_view kNothing = "there is nothing like it here: hearsay has no service mesh";
constexpr std::string_view kSettingsHint =
    "`hearsay info --settings` shows what is set, `hearsay agent --config FILE --check` checks a file";
constexpr ForeignCommand kForeignCommands[] = {
    {"exec", "`hearsay event NAME` or `hearsay query NAME` runs what the agents have an [[on]] table for"},
    {"watch", "`hearsay monitor` tells of members, `hearsay kv watch` of keys, and an [[on]] table runs a program"},
    {"backup", "`hearsay snapshot save` backs up the cluster"},
    {"deploy", "`hearsay kv deploy` makes a prefix equal to a directory"},
    {"template", "`hearsay render` prints a template, and `hearsay kv sync --templates` keeps it up to date"},
    {"catalog", kServices},
    {"keyring", "`hearsay keys` lists and changes the cluster's encryption keys"},
    {"reachability", "`hearsay reach` shows broken links, `hearsay why NAME` who could not reach a member"},
    {"maint", "`hearsay service maintenance` takes one service, or all of an agent, out of the answers"},
    {"operator", "all agents are equal here: `hearsay info` tells of this one, `hearsay leader` who leads"},
    {"lock", "two members could hold one: etcd has locks (`etcdctl lock`), and `hearsay leader` tells who leads"},
    {"validate", kSettingsHint},
    {"config", kSettingsHint},
    {"debug", "`hearsay info --all` and `hearsay why NAME` show what an agent knows"},
    {"acl", kRights},
    {"role", kRights},
    {"roles", kRights},
    {"login", kRights},
    {"logout", kRights},
    {"connect", kNothing},
    {"intention", kNothing},
    {"peering", kNothing},
    {"resource", kNothing},
    {"tls", "`hearsay identity` gives members their certificates; for the HTTP API, see the setting https"},
    {"troubleshoot", "`hearsay summary`, `hearsay why NAME` and `hearsay reach` find problems"},
    {"nodes", kMembers},
    {"list", kMembers},
    {"ls", kMembers},
    {"status", "`hearsay info` tells of the agent, `hearsay members` of the cluster"},
    {"start", "`hearsay agent` starts one"},
    {"server", "`hearsay agent` starts one: all agents are equal"},
    {"stop", "`hearsay leave` makes an agent leave and exit"},
    {"get", "`hearsay kv get KEY` prints a value; `hearsay members` and `hearsay services` print lists"},
    {"put", "`hearsay kv put KEY VALUE`"},
    {"set", "`hearsay kv put KEY VALUE`"},
    {"delete", "`hearsay kv delete KEY`"},
    {"ping", "`hearsay rtt NAME`"},
    {"logs", "`hearsay monitor` tells what happens; the agent's log is on its standard error"},
    {"log", "`hearsay timeline` shows the last hour, and `hearsay kv history` the changes of keys"},
    {"events", "`hearsay timeline` lists recent events, and `hearsay event NAME` sends one"},
    {"apply", "`hearsay kv deploy` makes a prefix equal to a directory"},
    {"push", "`hearsay kv deploy` deploys a directory, and `hearsay file put` a large file"},
    {"pull", "`hearsay kv sync DIR --once` writes the keys into a directory"},
    {"diff", "`hearsay kv deploy DIR --prefix PREFIX --dry-run` shows what would change"},
    {"rollback",
     "`hearsay rollout abort` rolls back a rollout, and `hearsay file rollback` a file; to undo a finished deploy, "
     "deploy the earlier checkout"},
    {"describe", "`hearsay why NAME` explains a member, and `hearsay services NAME` a service"},
    {"drain", "`hearsay leave --drain TIME` drains this agent's services, and then leaves"},
    {"cordon", "`hearsay service maintenance --reason TEXT` stops new requests to this agent's services"},
    {"uncordon", "`hearsay service maintenance --end`"},
    {"label", "`hearsay tags --set KEY=VALUE`"},
    {"health", "`hearsay summary` shows the health of the cluster, and `hearsay services` that of services"},
    {"whoami", "`hearsay token show`"},
    {"ui", "every agent serves a web page, by default at http://127.0.0.1:7980/"},
    {"node", kMembers},
    {"peers", kMembers},
};

// Words that people try after a command or a group.
struct GuessedSubcommand {
  std::string_view command;
  std::string_view words;
  std::string_view here;
};
constexpr GuessedSubcommand kGuessedSubcommands[] = {
    {"kv", "lock unlock cas txn transaction lease semaphore incr elect",
     "two members can write at once and neither hears of the other, so there are no locks, transactions or "
     "counters here; etcd has them (`etcdctl lock`, `etcdctl txn`)"},
    {"kv", "diff", "`hearsay kv deploy DIR --prefix PREFIX --dry-run` shows what would change"},
    {"kv", "rollback revert undo",
     "`hearsay rollout abort` rolls back a rollout, and `hearsay kv history KEY` shows earlier values; to undo a "
     "finished deploy, deploy the earlier checkout"},
    {"rollout", "rollback revert undo",
     "`hearsay rollout abort` rolls back a rollout; to undo a finished deploy, deploy the earlier checkout"},
    {"file", "cp", "`hearsay file put` and `hearsay file get` copy files"},
    {"rollout", "list ls history watch", "`hearsay rollout status` shows all rollouts and their history"},
    {"rollout", "promote", "`hearsay rollout resume --all` gives the version to all members at once"},
    {"rollout", "pause",
     "there is no pause: `hearsay rollout abort` rolls back, and `hearsay rollout resume` begins again"},
    {"rollout", "start create",
     "`hearsay kv deploy` starts one on the members that run `hearsay kv sync --stages`"},
    {"state", "list ls",
     "`hearsay state get MEMBER` lists the values of a member, and `hearsay members --state KEY` one value of all"},
    {"keys", "generate keygen create new",
     "`hearsay keygen` prints a new key, and `hearsay keys rotate` switches to a new one"},
    {"keys", "get put set", "these are the encryption keys; `hearsay kv` is the key-value store"},
    {"identity", "join", "`hearsay join --invitation TEXT`"},
    {"members", "list ls", kMembers},
    {"members", "remove rm delete",
     "`hearsay force-leave NAME` removes a failed member, and `hearsay revoke NAME` shuts one out"},
    {"members", "add", "run `hearsay join` on the new member; with identities, `hearsay invite` comes first"},
    {"zones", "list ls", "plain `hearsay zones` lists them"},
    {"tags", "list ls get set add delete remove rm",
     "plain `hearsay tags` lists them; --set KEY=VALUE and --delete KEY change them"},
    {"invite", "list ls cancel",
     "`hearsay identity list` shows open invitations, and `hearsay identity cancel` ends one"},
    {"agent", "start run stop status",
     "plain `hearsay agent` runs one, `hearsay info` shows its health, and `hearsay leave` stops it"},
};

// Verbs that mean much the same. A user who types one is led to the first of its line that the group has.
constexpr std::string_view kSimilarVerbs[] = {
    "list ls",
    "delete remove deregister revoke rm del unset unregister",
    "put set create register install invite save add new write upload backup",
    "get inspect status list show read cat describe info download",
    "rollback abort undo revert cancel stop",
    "history log versions",
    "deploy apply push",
    "resume retry continue restart",
};

bool is_among(std::string_view word, std::string_view words) {
  return std::ranges::count(base::split_at(words, " "), word) > 0;
}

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
    {"", "server", "--http"},
    {"members", "selector", "--tag KEY=PATTERN"},
    {"members", "l", "--tag KEY=PATTERN"},
    {"members", "node", "--name"},
    {"members", "member", "--name"},
    {"members", "wan", "a command: hearsay zones"},
    {"members", "watch", "a command: hearsay monitor, or hearsay top"},
    {"aggregate", "tag", "--where, which selects by published state and not by tags"},
    {"query", "where", "--tag, which selects by tags and not by published state"},
    {"event", "tag", "hearsay query --tag: an event always goes to all members"},
    {"members", "role", "--tag role=NAME"},
    {"members", "filter", "--tag or --where"},
    {"query", "relay-factor", "--relays"},
    {"query", "no-ack", "nothing: leave it out"},
    {"event", "name", "the first word: hearsay event NAME"},
    {"keys", "list", "a word: hearsay keys list"},
    {"keys", "install", "a word: hearsay keys install KEY"},
    {"keys", "use", "a word: hearsay keys use KEY"},
    {"keys", "remove", "a word: hearsay keys remove KEY"},
    {"deploy", "stages", "an option of the members that apply it: hearsay kv sync --stages"},
    {"restore", "wait", "a command to run afterwards: hearsay rollout status PREFIX --wait, or hearsay kv status"},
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
    const bool asks = command.get_option_no_throw("--http") != nullptr || command.get_name() == "keys";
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

std::string describe_unknown_option(const CLI::App& command, const std::string& word) {
  const std::string typed = word.substr(0, word.find('='));
  const std::string text = "there is no option " + typed;
  const std::string_view name =
      std::string_view(typed).substr(std::min(typed.find_first_not_of('-'), typed.size()));
  if (const std::string here = foreign_flag(command, name); !here.empty()) return text + "; " + here;
  const bool is_group = command.get_parent() != nullptr && !commands_of(command).empty();
  if (is_group) return "name one of its commands before " + typed;
  std::vector<std::string> known;
  for (const auto* flag : shown_options(command)) {
    for (const auto& long_name : flag->get_lnames()) known.push_back(long_name);
  }
  if (typed.starts_with("--") && std::ranges::contains(known, name))
    return "write " + typed + " after the name of the command";
  const std::vector<std::string_view> candidates(known.begin(), known.end());
  if (const auto near = base::closest(name, candidates); !near.empty())
    return text + "; did you mean --" + std::string(near) + "?";
  const bool takes_words = std::ranges::any_of(command.get_options(),
                                               [](const CLI::Option* option) { return option->get_positional(); });
  return takes_words ? text + "; if it is a value, write -- before the values" : text;
}

// The command of the group that means the same as this verb; empty: none.
std::string similar_verb(const std::string& word, const std::vector<std::string_view>& known) {
  for (const std::string_view verbs : kSimilarVerbs) {
    if (!is_among(word, verbs)) continue;
    for (const std::string& verb : base::split_at(verbs, " ")) {
      if (std::ranges::count(known, verb) > 0) return verb;
    }
  }
  return {};
}

// For a subcommand that was typed without its group: "`hearsay snapshot restore`". Empty: no group has it.
std::string subcommands_named(const CLI::App& program, const std::string& word) {
  std::string names;
  for (const CLI::App* group : commands_of(program)) {
    for (const CLI::App* command : commands_of(*group)) {
      if (command->get_name() == word) names += (names.empty() ? "`" : " or `") + full_name(command) + "`";
    }
  }
  return names;
}

std::string describe_unknown_command(const CLI::App& group, const std::string& word) {
  const std::string text = "there is no command \"" + word + "\"";
  const bool is_program = group.get_parent() == nullptr;
  const auto* foreign = std::ranges::find(kForeignCommands, word, &ForeignCommand::theirs);
  if (is_program && foreign != std::end(kForeignCommands)) return text + ": " + std::string(foreign->here);
  std::vector<std::string_view> known;
  for (const auto* sub : commands_of(group)) known.push_back(sub->get_name());
  // Meaning goes before spelling: `kv set` is closest to `kv get`, but means `kv put`.
  std::string meant = is_program ? subcommands_named(group, word) : similar_verb(word, known);
  if (meant.empty()) meant = base::closest(word, known);
  return meant.empty() ? text : text + "; did you mean " + meant + "?";
}

// Consul has `services register FILE`. Here the verb has been read as the name of a service. Empty: it is no such
// verb.
std::string describe_services_verb(const CLI::App& services) {
  const auto& names = services.get_option("NAME")->results();
  if (names.empty() || !is_among(names.front(), "register deregister list")) return {};
  return "did you mean `hearsay service " + names.front() + "`?";
}

}  // namespace

std::string describe_usage_error(const CLI::App& command, const std::vector<std::string>& words) {
  if (words.empty()) return {};
  for (const GuessedSubcommand& guess : kGuessedSubcommands) {
    if (guess.command == command.get_name() && is_among(words.front(), guess.words))
      return "there is no command \"" + words.front() + "\": " + std::string(guess.here);
  }
  if (command.get_name() == "services") {
    if (std::string hint = describe_services_verb(command); !hint.empty()) return hint;
  }
  const auto is_option = [](const std::string& word) { return word.starts_with('-'); };
  // If a command is missing, the options after the unknown word were meant for it.
  if (!is_option(words.front()) && !command.get_subcommands({}).empty())
    return describe_unknown_command(command, words.front());
  const auto option = std::ranges::find_if(words, is_option);
  if (option != words.end()) return describe_unknown_option(command, *option);
  const std::string hint = hint_for_argument(command, words.front());
  return "\"" + words.front() + "\" is an unexpected argument" + (hint.empty() ? "" : "; " + hint);
}

std::string hint_for_argument(const CLI::App& command, const std::string& word) {
  if (command.get_name() == "invite") return "write `hearsay invite --name " + word + " --role ROLE`";
  if (command.get_name() == "leave")
    return "this makes the agent that you ask leave, and `hearsay force-leave " + word +
           "` removes a failed member";
  return {};
}

bool looks_like_subcommand(std::string_view name) {
  return is_among(name, "list ls show get status watch history help send fire register deregister");
}

}  // namespace hearsay::cli
