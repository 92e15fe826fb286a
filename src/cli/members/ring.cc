// `hearsay ring owners` and `hearsay ring status`: the owners of a key, and each member's share.
#include <CLI/CLI.hpp>
#include <cmath>
#include <cstdio>

#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "http/message.h"

namespace hearsay::cli {
namespace {

struct RingOptions : ClientOptions {
  std::string key;
  std::uint64_t replicas = 1;
  std::uint64_t slots = 0;
  std::uint64_t tokens = 256;
  std::vector<std::string> tags;
  std::string zone_tag = "zone";
  std::string rack_tag = "rack";
};

void declare_ring(CLI::App& app, RingOptions& options) {
  add_client_options(app, options);
  count_from(app.add_option("--replicas", options.replicas, "how many members have each key (default: 1)"), 1, "N");
  count_from(
      app.add_option("--slots", options.slots, "keys move in this many parts, a power of two (default: none)"), 0,
      "N");
  count_from(app.add_option("--tokens", options.tokens, "places of a member of weight 1 (default: 256)"), 1, "N");
  repeatable(
      app.add_option("--tag", options.tags, "only members with this tag; * and ? stand for any text; repeatable"),
      "KEY=PATTERN");
  app.add_option("--zone-tag", options.zone_tag, "the tag that names a member's zone; \"\": none (default: zone)")
      ->type_name("TAG");
  app.add_option("--rack-tag", options.rack_tag, "... and its rack in it; \"\": none (default: rack)")
      ->type_name("TAG");
}

void declare_ring_owners(CLI::App& app, RingOptions& options) {
  app.add_option("KEY", options.key, "any text")->required()->type_name("");
  declare_ring(app, options);
}

api::RingQuery ring_query(const RingOptions& options, const std::optional<std::string>& key) {
  return {key, options.replicas, options.slots, options.tokens, options.tags, options.zone_tag, options.rack_tag};
}

int run_ring_owners(const ApiClient& client, const RingOptions& options, Terminal& terminal) {
  const auto answer = client.call(api::kGetOwners, ring_query(options, options.key));
  if (!answer || options.json) return error_or_json(terminal, "ring owners", answer);
  Table table({"Name", "Address", "Status", "In place of"});
  for (const auto& owner : answer->owners) {
    const std::string status = printable(owner.status);
    table.add({{printable(owner.name)},
               {printable(owner.addr)},
               {status, style_of(status)},
               {or_dash(owner.in_place_of)}});
  }
  terminal.out(table.render(terminal));
  return kDone;
}

// "33.3 %", "+4.2 %"
std::string percent_text(double part, const char* format = "%.1f %%") {
  char text[32];
  std::snprintf(text, sizeof text, format, 100 * part);
  return text;
}

int run_ring_status(const ApiClient& client, const RingOptions& options, Terminal& terminal) {
  const auto answer = client.call(api::kGetRingStatus, ring_query(options, std::nullopt));
  if (!answer || options.json) return error_or_json(terminal, "ring status", answer);
  Table table({"Name", "Status", "Weight", "Due", "Owns", "Off by", "Answers for"});
  std::string notes;
  for (const auto& member : answer->members) {
    const std::string name = printable(member.name);
    const std::string status = printable(member.status);
    const double due = member.due;
    const double owns = member.owns;
    char weight[32];
    std::snprintf(weight, sizeof weight, "%g", member.weight);
    table.add({{name},
               {status, style_of(status)},
               {weight},
               {percent_text(due)},
               {percent_text(owns)},
               {due > 0 ? percent_text(owns / due - 1, "%+.1f %%") : "-"},
               {percent_text(member.answers)}});
    if (const std::string& note = member.note; !note.empty()) notes += name + ": " + printable(note) + "\n";
  }
  terminal.out(table.render(terminal));
  terminal.out(notes);
  return kDone;
}

}  // namespace

Command ring_owners_command() {
  return {"ring owners", "Show which members have a key", &declare_ring_owners, &run_ring_owners};
}
Command ring_status_command() {
  return {"ring status", "Show each member's share of the keys", &declare_ring, &run_ring_status};
}

}  // namespace hearsay::cli
