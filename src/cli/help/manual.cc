#include "cli/help/manual.h"

#include <CLI/CLI.hpp>
#include <vector>

#include "agent/version.h"
#include "cli/help/examples.h"

namespace hearsay::cli {
namespace {

// For example "sim cluster", without the program's name.
std::string path_of(const CLI::App& app) {
  const CLI::App* parent = app.get_parent();
  if (parent == nullptr) return {};
  const std::string before = path_of(*parent);
  return before + (before.empty() ? "" : " ") + app.get_name();
}

// Escapes the text, so that troff prints it unchanged.
std::string roff(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if ((c == '.' || c == '\'') && (out.empty() || out.back() == '\n')) out += "\\&";
    if (c == '-')
      out += "\\-";
    else if (c == '\\')
      out += "\\e";
    else
      out += c;
  }
  return out;
}

void write_command(const CLI::App& app, std::string& out) {
  const auto inner = commands_of(app);
  if (inner.empty()) {
    out += ".SS \"" + roff(usage_of(app)) + "\"\n" + roff(app.get_description()) + ".\n";
    for (const auto* option : shown_options(app)) {
      const std::string type = option->get_type_name();
      out += ".TP\n\\fB" + roff(names_of(*option)) + "\\fR";
      if (!type.empty()) out += " \\fI" + roff(type) + "\\fR";
      out += "\n" + roff(option->get_description()) + "\n";
    }
    out += ".PP\nExamples:\n.RS\n.nf\n";
    for (const std::string& example : examples_of(app)) out += roff(example) + "\n";
    out += ".fi\n.RE\n";
  }
  for (const auto* command : inner) write_command(*command, out);
}

std::string shell_text(std::string_view text) {  // for a shell, in single quotes
  std::string out = "'";
  for (const char c : text) out += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return out + "'";
}

// The words that may follow a command: its subcommands and options.
std::string words_of(const CLI::App& app) {
  std::string out;
  for (const auto* command : commands_of(app)) out += (out.empty() ? "" : " ") + command->get_name();
  for (const auto* option : shown_options(app)) {
    for (const auto& name : option->get_lnames()) out += (out.empty() ? "--" : " --") + name;
  }
  return out;
}

void write_cases(const CLI::App& app, std::string& out) {
  if (app.get_parent() != nullptr)
    out += "    " + shell_text(path_of(app)) + ") words=" + shell_text(words_of(app)) + " ;;\n";
  for (const auto* command : commands_of(app)) write_cases(*command, out);
}

std::string bash(const CLI::App& app) {
  std::string groups;
  for (const auto* command : commands_of(app)) {
    if (!commands_of(*command).empty()) groups += (groups.empty() ? "" : "|") + command->get_name();
  }
  std::string out = R"(_hearsay() {
  local command=${COMP_WORDS[1]} words
  case $command in
    )" + groups + R"() [ "$COMP_CWORD" -gt 2 ] && command="$command ${COMP_WORDS[2]}" ;;
  esac
  [ "$COMP_CWORD" -eq 1 ] && command=
  case $command in
    '') words=)" + shell_text(words_of(app)) +
                    " ;;\n";
  write_cases(app, out);
  out += R"(    *) words= ;;
  esac
  COMPREPLY=($(compgen -W "$words" -- "${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F _hearsay hearsay
)";
  return out;
}

void write_fish(const CLI::App& app, std::string& out) {
  const std::string path = path_of(app);
  std::string condition = path.empty() ? "__fish_use_subcommand" : "__fish_seen_subcommand_from " + app.get_name();
  // Several groups have a `list` or a `get`, each with its own options.
  if (path.contains(' ')) condition += "; and __fish_seen_subcommand_from " + app.get_parent()->get_name();
  std::string none_yet = condition + "; and not __fish_seen_subcommand_from";
  for (const auto* command : commands_of(app)) none_yet += " " + command->get_name();
  for (const auto* command : commands_of(app)) {
    out += "complete -c hearsay -f -n " + shell_text(path.empty() ? condition : none_yet) + " -a " +
           command->get_name() + " -d " + shell_text(command->get_description()) + "\n";
  }
  for (const auto* option : shown_options(app)) {
    for (const auto& name : option->get_lnames()) {
      out += "complete -c hearsay -n " + shell_text(condition) + " -l " + name +
             (option->get_type_name().empty() ? "" : " -r") + " -d " + shell_text(option->get_description()) + "\n";
    }
  }
  for (const auto* command : commands_of(app)) write_fish(*command, out);
}

}  // namespace

std::string full_name(const CLI::App* app) {
  return app->get_parent() == nullptr ? "hearsay" : full_name(app->get_parent()) + " " + app->get_name();
}

std::vector<const CLI::App*> commands_of(const CLI::App& app) {
  const auto all = app.get_subcommands([](const CLI::App*) { return true; });
  return {all.begin(), all.end()};
}

std::vector<const CLI::Option*> shown_options(const CLI::App& app) {
  return app.get_options([](const CLI::Option* option) { return !option->get_group().empty(); });
}

std::string names_of(const CLI::Option& option) {
  std::string out;
  for (const auto& name : option.get_snames()) out += (out.empty() ? "-" : ", -") + name;
  for (const auto& name : option.get_lnames()) out += (out.empty() ? "--" : ", --") + name;
  return out.empty() ? option.get_name(true) : out;
}

std::string usage_of(const CLI::App& app) {
  std::string out = full_name(&app);
  const auto words = app.get_options([](const CLI::Option* option) { return option->get_positional(); });
  for (const auto* word : words) {
    // Further words belong to the last positional (add_words).
    const bool more = word->get_expected_max() > 1 || (word == words.back() && app.get_allow_extras());
    const std::string name = word->get_name(true) + (more ? "..." : "");
    out += word->get_required() ? " " + name : " [" + name + "]";
  }
  return out;
}

std::string help_of(const CLI::App& app) {
  // App::help() would describe the subcommand that was typed, which for `hearsay help` is help itself.
  std::string text = app.get_formatter()->make_help(&app, full_name(&app), CLI::AppFormatMode::Normal);
  text += "\nExamples:\n";
  for (const std::string& example : examples_of(app)) text += "  " + example + "\n";
  return text;
}

std::string man_page(const CLI::App& app) {
  std::string out =
      ".TH HEARSAY 1 \"\" \"hearsay " + roff(std::string(agent::version())) + "\" \"User Commands\"\n";
  out += ".SH NAME\nhearsay \\- membership, service discovery and shared configuration for a cluster\n";
  out += ".SH SYNOPSIS\n.B hearsay\n\\fICOMMAND\\fR [\\fIOPTION\\fR]...\n";
  out += ".SH DESCRIPTION\n" + roff(app.get_description()) + "\n";
  std::string heading;
  for (const CLI::App* command : commands_of(app)) {
    if (command->get_group() != heading) out += ".SH \"COMMANDS: " + roff(command->get_group()) + "\"\n";
    heading = command->get_group();
    write_command(*command, out);
  }
  out +=
      ".SH SIGNALS OF THE AGENT\n.TP\nSIGINT\nleaves the cluster and exits\n.TP\nSIGTERM\nexits without leaving, "
      "as "
      "for a restart\n.TP\nSIGHUP\nreads the configuration again, and opens the file of standard error again\n";
  out +=
      ".SH ENVIRONMENT\n.TP\nHEARSAY_HTTP_ADDR\nthe agent to ask, when \\fB\\-\\-http\\fR does not say so\n.TP\n"
      "HEARSAY_HTTP_TRACE\na file to which commands append the agent's answers, which may contain secrets\n.TP\n"
      "HEARSAY_HTTP_CA_FILE\nthe same for \\fB\\-\\-ca\\-file\\fR\n.TP\n"
      "HEARSAY_HTTP_TOKEN_FILE\nthe same for \\fB\\-\\-token\\-file\\fR\n.TP\n"
      "HEARSAY_CONFIG\nthe same for \\fB\\-\\-config\\fR of the agent\n.TP\nHEARSAY_JOIN, "
      "HEARSAY_SWIM_PROBE_INTERVAL ...\n"
      "settings of the agent: each key of its configuration, in capitals, with _ for the dot\n.TP\n"
      "NO_COLOR\nno colours, if it is set\n";
  out += ".SH EXIT STATUS\n0 done, 1 failed, 2 wrong usage.\n";
  return out;
}

std::string completion(const CLI::App& app, std::string_view shell) {
  if (shell == "bash") return bash(app);
  if (shell == "zsh") return "#compdef hearsay\nautoload -U +X bashcompinit && bashcompinit\n" + bash(app);
  std::string out;
  if (shell == "fish") write_fish(app, out);
  return out;
}

}  // namespace hearsay::cli
