#include "agent/serf/config/event_handlers.h"

#include <algorithm>
#include <array>
#include <map>

#include "agent/config/secrets.h"
#include "base/listed.h"
#include "base/words.h"

namespace hearsay::agent {
namespace {

constexpr std::array<std::string_view, 8> kSerfFilters{
    "member-join", "member-leave", "member-failed", "member-update", "member-reap", "user", "query", "*"};

settings::Table table_for_script(const std::string& kind, const std::vector<std::string>& names,
                                 std::string_view script) {
  // Serf answers a query with the standard error, too.
  const std::string line = (kind == "query" ? "exec 2>&1; " : "") + std::string(script);
  // Serf runs all handlers one after another. It has no timeout, and this is our longest.
  return {{kind, "", names},
          {"run", "", settings::Texts{"/bin/sh", "-c", line}},
          {"timeout", "", "24h"},
          {"queue", "", "serf"},
          {"children", "", "keep"}};
}

Failure<Error> unknown_serf_filter(std::string_view filter) {
  const std::string_view near = base::closest(filter, kSerfFilters);
  return fail(Errc::invalid_argument, "\"" + public_shell_line(filter) + "\" is not a filter",
              !near.empty() ? "did you mean " + std::string(near) + "?"
                            : "the text before the first = names filters, so begin with *= if it belongs to the "
                              "command; they are user:NAME, query:NAME, " +
                                  base::in_words(kSerfFilters));
}

}  // namespace

Result<SerfHandler> read_serf_handler(std::string_view line) {
  const std::size_t equals = line.find('=');
  const bool has_filters = equals != std::string_view::npos;
  const std::string_view script = has_filters ? line.substr(equals + 1) : line;
  const std::string_view filters = has_filters && equals > 0 ? line.substr(0, equals) : "*";

  SerfHandler handler;
  std::map<std::string, std::vector<std::string>> names;  // by the key of [[on]]
  for (std::size_t at = 0; at <= filters.size();) {
    const std::size_t end = std::min(filters.find(',', at), filters.size());
    const std::string_view filter = filters.substr(at, end - at);
    at = end + 1;
    const std::string_view type = filter.substr(0, filter.find(':'));
    if (type == "user" || type == "query") {
      const std::string_view name = filter.substr(std::min(type.size() + 1, filter.size()));
      if (name.find_first_of("*?") != std::string_view::npos) handler.patterns.emplace_back(filter);
      names[type == "user" ? "event" : "query"].emplace_back(name.empty() ? "*" : name);
    } else if (filter == "*") {
      for (const char* kind : {"event", "member", "query"}) names[kind].emplace_back("*");
    } else if (std::ranges::contains(kSerfFilters, filter)) {
      names["member"].emplace_back(filter.substr(filter.find('-') + 1));
    } else {
      return unknown_serf_filter(filter);
    }
  }
  for (const auto& [kind, some] : names) handler.tables.push_back(table_for_script(kind, some, script));
  return handler;
}

}  // namespace hearsay::agent
