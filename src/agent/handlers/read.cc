#include "agent/handlers/read.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <iterator>

#include "agent/handlers/serf_script.h"
#include "agent/setting_kinds.h"
#include "agent/text.h"
#include "agent/words.h"
#include "base/listed.h"
#include "hearsay/events.h"
#include "hearsay/leader.h"
#include "hearsay/queries.h"

namespace hearsay::agent {
namespace {

constexpr std::size_t kHandlersMax = 256;
constexpr std::size_t kQueueNameBytesMax = 64;
constexpr Duration kTimeoutMax = std::chrono::hours(24);

Read check_names(const Handler& handler) {
  if (handler.names.empty())
    return Complaint{std::string("\"") + name_of(handler.of) + "\" is empty", "\"*\" stands for all"};
  for (const std::string& name : handler.names) {
    if (name == "*") continue;
    Read complaint;
    if (handler.of == Handler::Of::event) complaint = to_complaint(fault_of_event_name(name));
    if (handler.of == Handler::Of::leader) complaint = to_complaint(fault_of_leader_name(name));
    if (handler.of == Handler::Of::query) complaint = to_complaint(fault_of_query_name(name));
    if (handler.of == Handler::Of::member && std::ranges::find(kMemberWords, name) == kMemberWords.end()) {
      const auto near = closest(name, kMemberWords);
      complaint = Complaint{"\"" + name + "\" is not a member change",
                            near.empty() ? "choose among " + base::in_words(kMemberWords) + ", or \"*\""
                                         : "did you mean \"" + std::string(near) + "\"?"};
    }
    if (complaint) return complaint;
  }
  return std::nullopt;
}

Read check_program(const std::vector<std::string>& run) {
  if (run.empty() || run.front().empty())
    return Complaint{"it does not say what to run", "add for example run = [\"/usr/local/bin/deploy\", \"--now\"]"};
  const std::string& program = run.front();
  if (program.front() != '/') {
    return Complaint{"\"" + program + "\" is not an absolute path", "write for example \"/usr/local/bin/" +
                                                                        program.substr(program.rfind('/') + 1) +
                                                                        "\"; no shell looks for it"};
  }
  struct stat status {};
  if (::stat(program.c_str(), &status) != 0) {
    const bool has_words = program.find(' ') != std::string::npos;
    return Complaint{"there is no program " + program,
                     has_words ? "no shell splits it: write run = [\"PROGRAM\", \"ARGUMENT\"]" : "check the path"};
  }
  if (!S_ISREG(status.st_mode)) return Complaint{program + " is not a program", "check the path"};
  if (::access(program.c_str(), X_OK) != 0)
    return Complaint{program + " may not be run by this user", "chmod +x " + program};
  return std::nullopt;
}

Read read_timeout(const std::vector<std::string>& texts, Duration& timeout) {
  const auto value = texts.size() == 1 ? parse_duration(texts.front()) : std::nullopt;
  if (!value) return Complaint{"the timeout is not a duration", "write for example timeout = \"30s\""};
  if (*value <= Duration::zero() || *value > kTimeoutMax)
    return Complaint{"the timeout " + duration_text(*value) + " is out of range", "choose 1ms to 24h"};
  timeout = *value;
  return std::nullopt;
}

Read read_queue(const std::vector<std::string>& texts, std::string& queue) {
  if (texts.size() != 1 || texts.front().empty() || texts.front().size() > kQueueNameBytesMax) {
    return Complaint{"the queue is not one name of 1 to " + std::to_string(kQueueNameBytesMax) + " bytes",
                     "write for example queue = \"deploy\" in all handlers that must wait for each other"};
  }
  queue = texts.front();
  return std::nullopt;
}

// The change in "member-join" or "join"; empty: there is none.
std::string_view member_word_in(std::string_view name) {
  constexpr std::string_view kBefore = "member-";
  return find_word(name.starts_with(kBefore) ? name.substr(kBefore.size()) : name, kMemberWords);
}

// Serf writes "member-join", "user:deploy" and "query:load". The last two are valid names, too, so both readings
// count. Serf has no patterns, and "user:*" must not come to mean all events.
void take_serf_spelling(Handler& handler) {
  if (handler.of == Handler::Of::member) {
    for (std::string& name : handler.names) {
      if (const auto word = member_word_in(name); !word.empty()) name = word;
    }
  }
  if (handler.of != Handler::Of::event && handler.of != Handler::Of::query) return;
  const std::string before = handler.of == Handler::Of::event ? "user:" : "query:";
  std::vector<std::string>& names = handler.names;
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (!names[i].starts_with(before) || names[i].find_first_of("*?,") != std::string::npos) continue;
    std::string bare = names[i].substr(before.size());
    const bool is_valid =
        !(handler.of == Handler::Of::event ? fault_of_event_name(bare) : fault_of_query_name(bare));
    if (is_valid && std::ranges::find(names, bare) == names.end()) names.push_back(std::move(bare));
  }
}

// What `key = "name"` was probably meant to be; empty: itself.
std::string meant_by(std::string_view key, const std::string& name) {
  if (name.find_first_of(",|") != std::string::npos) return "several names, write a list: [\"a\", \"b\"]";
  if (key != "event") return {};
  if (name == "user" || name == "user:*") return "all events, write event = \"*\"";
  if (name == "query") return "all queries, write query = \"*\"";
  if (name.starts_with("query:")) return "a query, write query = " + toml_text(name.substr(name.find(':') + 1));
  if (const auto word = member_word_in(name); !word.empty() && name.starts_with("member-"))
    return "changes of members, write member = " + toml_text(word);
  return {};
}

Read read_handler(const Entry& entry, Handler& handler) {
  static constexpr std::array<std::string_view, 11> kKeys{"event", "query", "member",  "leader", "kv",      "zone",
                                                          "from",  "run",   "timeout", "queue",  "children"};
  std::vector<std::string> kinds;
  for (const auto& [key, texts] : entry) {
    const auto known = std::ranges::find(kKeys, key);
    if (known == kKeys.end()) {
      const auto near = closest(key, kKeys);
      return Complaint{"it has no key \"" + key + "\"", near.empty() ? "its keys are " + base::in_words(kKeys)
                                                                     : "did you mean " + std::string(near) + "?"};
    }
    if (key == "from") {
      handler.from = texts;
    } else if (key == "run") {
      handler.run = texts;
    } else if (key == "timeout") {
      if (auto complaint = read_timeout(texts, handler.timeout)) return complaint;
    } else if (key == "queue") {
      if (auto complaint = read_queue(texts, handler.queue)) return complaint;
    } else if (key == "children") {
      handler.keeps_children = texts == std::vector<std::string>{"keep"};
      if (!handler.keeps_children && texts != std::vector<std::string>{"kill"})
        return Complaint{"it does not say what becomes of its children", "write children = \"keep\" or \"kill\""};
    } else {
      kinds.push_back(key);
      handler.of = static_cast<Handler::Of>(known - kKeys.begin());
      handler.names = texts;
      take_serf_spelling(handler);
    }
  }
  if (kinds.empty())
    return Complaint{"it does not say on what",
                     "add event = \"NAME\", query = \"NAME\", member = [\"failed\"], zone = \"*\", leader = "
                     "\"NAME\" or kv = \"app/\""};
  if (kinds.size() > 1) return Complaint{"it has " + base::in_words(kinds), "write an [[on]] for each"};
  if (handler.of == Handler::Of::event && !handler.from.empty())
    return Complaint{"\"from\" does not go with \"event\": events do not say who fired them", "remove it"};
  if (handler.of == Handler::Of::kv && !handler.from.empty())
    return Complaint{"\"from\" does not go with \"kv\": several may have written", "remove it"};
  if (handler.of == Handler::Of::zone && !handler.from.empty())
    return Complaint{"\"from\" does not go with \"zone\": it is about all members of a zone", "remove it"};
  if (auto complaint = check_names(handler)) return complaint;
  return check_program(handler.run);
}

std::string list_text(const std::vector<std::string>& texts) {
  std::string out;
  for (const std::string& text : texts) out += (out.empty() ? "" : ", ") + toml_text(text);
  return "[" + out + "]";
}

}  // namespace

const char* name_of(Handler::Of of) {
  constexpr std::array kNames{"event", "query", "member", "leader", "kv", "zone"};
  return kNames[static_cast<std::size_t>(of)];
}

std::string shell_line_of(const Handler& handler) {
  return handler.run.size() == 3 && handler.run[0] == "/bin/sh" && handler.run[1] == "-c" ? handler.run[2] : "";
}

std::optional<Complaint> read_handlers(AgentConfig& config, const Given& given) {
  const auto* none = std::get_if<std::vector<std::string>>(&given.value);
  const auto* entries = std::get_if<std::vector<Entry>>(&given.value);
  if (entries == nullptr && (none == nullptr || !none->empty()))
    return Complaint{"it is not a list of handlers", "write [[on]] tables in the file"};
  std::vector<Handler> handlers;
  for (const Entry& entry : entries == nullptr ? std::vector<Entry>() : *entries) {
    Handler handler;
    if (auto complaint = read_handler(entry, handler)) {
      complaint->cause =
          "handler " + std::to_string(given.tables_before + handlers.size() + 1) + ": " + complaint->cause;
      return complaint;
    }
    handlers.push_back(std::move(handler));
  }
  const std::size_t all = config.handlers.size() + handlers.size();
  if (all > kHandlersMax)
    return Complaint{std::to_string(all) + " handlers are too many",
                     "use at most " + std::to_string(kHandlersMax) + "; one program may look at SERF_EVENT"};
  std::ranges::move(handlers, std::back_inserter(config.handlers));  // after those of earlier files
  return std::nullopt;
}

void warn_of_idle_handlers(Loaded& loaded) {
  for (const Handler& handler : loaded.config.handlers) {
    const auto look = [&](const std::string& key, const std::vector<std::string>& names) {
      for (const std::string& name : names) {
        const std::string meant = meant_by(key, name);
        if (meant.empty()) continue;
        loaded.warnings.push_back("[[on]] of " + handler.run.front() + ": " + key + " = " + toml_text(name) +
                                  " matches only names that are spelled so; for " + meant);
      }
    };
    look(name_of(handler.of), handler.names);
    look("from", handler.from);
  }
}

std::string show_handlers(const AgentConfig& config) {
  std::string out;
  for (const Handler& handler : config.handlers) {
    out += (out.empty() ? "{ " : ", { ") + std::string(name_of(handler.of)) + " = " + list_text(handler.names);
    if (!handler.from.empty()) out += ", from = " + list_text(handler.from);
    out += ", run = " + list_text(handler.run) + ", timeout = " + toml_text(duration_text(handler.timeout));
    if (handler.keeps_children) out += ", children = \"keep\"";
    out += (handler.queue.empty() ? "" : ", queue = " + toml_text(handler.queue)) + " }";
  }
  return "[" + out + "]";
}

}  // namespace hearsay::agent
