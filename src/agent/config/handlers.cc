#include "agent/config/handlers.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include "agent/handlers/serf_script.h"
#include "base/listed.h"
#include "base/words.h"
#include "hearsay/events.h"
#include "hearsay/leader.h"
#include "hearsay/queries.h"
#include "settings/tables.h"
#include "settings/types.h"

namespace hearsay::agent {
namespace {

using settings::Read;
using settings::to_value_error;

constexpr std::size_t kHandlersMax = 256;

Read check_names(const Handler& handler) {
  if (handler.names.empty())
    return ValueError{std::string("\"") + name_of(handler.of) + "\" is empty", "\"*\" stands for all"};
  for (const std::string& name : handler.names) {
    if (name == "*") continue;
    Read error;
    if (handler.of == Handler::Of::event) error = to_value_error(fault_of_event_name(name));
    if (handler.of == Handler::Of::leader) error = to_value_error(fault_of_leader_name(name));
    if (handler.of == Handler::Of::query) error = to_value_error(fault_of_query_name(name));
    if (handler.of == Handler::Of::member && !std::ranges::contains(kMemberWords, name)) {
      const auto near = base::closest(name, kMemberWords);
      error = ValueError{"\"" + name + "\" is not a member change",
                         near.empty() ? "choose among " + base::in_words(kMemberWords) + ", or \"*\""
                                      : "did you mean \"" + std::string(near) + "\"?"};
    }
    if (handler.of == Handler::Of::rollout && !name.ends_with('/') && !name.ends_with('*'))
      error = ValueError{"\"" + name + "\" is not a prefix", "end it with a slash"};
    if (error) return error;
  }
  return std::nullopt;
}

Read check_program(const std::vector<std::string>& run) {
  if (run.empty() || run.front().empty())
    return ValueError{"it does not say what to run",
                      "add for example run = [\"/usr/local/bin/deploy\", \"--now\"]"};
  const std::string& program = run.front();
  if (program.front() != '/') {
    return ValueError{"\"" + program + "\" is not an absolute path", "write for example \"/usr/local/bin/" +
                                                                         program.substr(program.rfind('/') + 1) +
                                                                         "\"; no shell looks for it"};
  }
  struct stat status{};
  if (::stat(program.c_str(), &status) != 0) {
    const bool has_words = program.contains(' ');
    return ValueError{"there is no program " + program,
                      has_words ? "no shell splits it: write run = [\"PROGRAM\", \"ARGUMENT\"]" : "check the path"};
  }
  if (!S_ISREG(status.st_mode)) return ValueError{program + " is not a program", "check the path"};
  if (::access(program.c_str(), X_OK) != 0)
    return ValueError{program + " may not be run by this user", "chmod +x " + program};
  return std::nullopt;
}

// The change in "member-join" or "join"; empty: there is none.
std::string_view member_word_in(std::string_view name) {
  constexpr std::string_view kBefore = "member-";
  return base::find_word(name.starts_with(kBefore) ? name.substr(kBefore.size()) : name, kMemberWords);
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
    if (is_valid && !std::ranges::contains(names, bare)) names.push_back(std::move(bare));
  }
}

// What `key = "name"` was probably meant to be; empty: itself.
std::string meant_by(std::string_view key, const std::string& name) {
  if (name.empty() && key == "from") return "all members, leave it out";
  if (name.find_first_of(",|;") != std::string::npos || name.contains(key == "kv" ? "/ " : " "))
    return "several names, write a list: [\"a\", \"b\"]";
  if (key != "event") return {};
  if (name == "user" || name == "user:*") return "all events, write event = \"*\"";
  if (name == "query") return "all queries, write query = \"*\"";
  if (name.starts_with("query:")) return "a query, write query = " + toml_text(name.substr(name.find(':') + 1));
  if (const auto word = member_word_in(name); !word.empty() && name.starts_with("member-"))
    return "changes of members, write member = " + toml_text(word);
  return {};
}

struct HandlerForm {
  static constexpr std::string_view kNoun = "handler";
  Handler handler;
  std::map<Handler::Of, settings::Texts> triggers{};
  std::string children = "kill";

  static HandlerForm of(const Handler& handler) {
    return {handler, {{handler.of, handler.names}}, handler.keeps_children ? "keep" : "kill"};
  }

  static settings::Words fates() { return {"kill", "keep"}; }

  settings::Settings rows() {
    using settings::texts;
    using Of = Handler::Of;
    return {
        {"event", texts(triggers[Of::event]),
         "Names of events, in which `*` matches any string and `?` matches one byte. Serf's `user:deploy` also "
         "matches `deploy`."},
        {"query", texts(triggers[Of::query]),
         "Names of queries, with the same patterns. Serf's `query:load` also matches `load`."},
        {"member", texts(triggers[Of::member]),
         "Kinds of member change: `join`, `leave`, `failed`, `update` (new tags or a new address), `reap` (the "
         "member was forgotten) and `restarted` (it crashed and returned before it was declared failed). `\"*\"` "
         "matches all except `restarted`. Serf's `member-join` means `join`."},
        {"leader", texts(triggers[Of::leader]), "Names of elections, with the same patterns."},
        {"kv", texts(triggers[Of::kv]),
         "Keys of the shared configuration. A prefix such as `\"app/\"` matches all keys below it."},
        {"zone", texts(triggers[Of::zone]),
         "Names of zones. The handler runs when one is cut off or comes back. `\"*\"` matches all zones."},
        {"rollout", texts(triggers[Of::rollout]),
         "Prefixes, such as `\"web/\"` or `\"_files/app/\"`. The handler runs when a rollout has another stage or "
         "state."},
        {"from", texts(handler.from),
         "Patterns for the member that sent the query, that changed, or that announced the leader. It is not "
         "available with `event`, `kv`, `zone` and `rollout`, which do not identify a member."},
        {"run", texts(handler.run),
         "The absolute path of the program, followed by its arguments. They are not interpreted by a shell."},
        {"timeout", settings::duration(handler.timeout, std::chrono::milliseconds(1), std::chrono::hours(24)),
         "After this time, the program and its children receive SIGTERM, followed by SIGKILL 5 s later."},
        {"children", settings::choice(children, fates),
         "With `\"keep\"`, processes that the program started in the background continue to run after it exits."},
        {"queue", settings::text(handler.queue, 64),
         "Any name. Handlers with the same queue run one after another."},
    };
  }

  Read add_to(std::vector<Handler>& handlers, const settings::Table& table, const settings::Input& in) {
    settings::Texts kinds;
    for (const auto& [kind, names] : triggers) {
      if (find_key(table, name_of(kind)) == nullptr) continue;
      kinds.emplace_back(name_of(kind));
      handler.of = kind;
      handler.names = names;
    }
    take_serf_spelling(handler);
    handler.keeps_children = children == "keep";
    if (kinds.empty())
      return ValueError{"it does not say on what",
                        "add event = \"NAME\", query = \"NAME\", member = [\"failed\"], zone = \"*\", leader = "
                        "\"NAME\" or kv = \"app/\""};
    if (kinds.size() > 1) return ValueError{"it has " + base::in_words(kinds), "write an [[on]] for each"};
    if (handler.of == Handler::Of::event && !handler.from.empty())
      return ValueError{"\"from\" does not go with \"event\": events do not say who fired them", "remove it"};
    if (handler.of == Handler::Of::kv && !handler.from.empty())
      return ValueError{"\"from\" does not go with \"kv\": several may have written", "remove it"};
    if (handler.of == Handler::Of::zone && !handler.from.empty())
      return ValueError{"\"from\" does not go with \"zone\": it is about all members of a zone", "remove it"};
    if (handler.of == Handler::Of::rollout && !handler.from.empty())
      return ValueError{"\"from\" does not go with \"rollout\": it is about all members", "remove it"};
    if (handler.queue.empty() && find_key(table, "queue") != nullptr)
      return ValueError{"the queue is empty", "write for example queue = \"deploy\", or leave it out"};
    if (auto error = check_names(handler)) return error;
    if (auto error = check_program(handler.run)) return error;
    for (const auto& [key, names] : {std::pair(kinds.front(), handler.names), {"from", handler.from}}) {
      for (const std::string& name : names) {
        if (const std::string meant = meant_by(key, name); !meant.empty())
          in.warn("[[on]] of " + handler.run.front() + ": " + key + " = " + toml_text(name) +
                  " matches only names that are spelled so; for " + meant);
      }
    }
    if (handler.from.empty() && find_key(table, "from") != nullptr)
      in.warn("from is empty, which stands for all members; leave it out if that is meant");
    handlers.push_back(handler);
    return std::nullopt;
  }
};

}  // namespace

settings::Field handler_tables(std::vector<Handler>& place) {
  return settings::tables<HandlerForm>(place, kHandlersMax);
}

}  // namespace hearsay::agent
