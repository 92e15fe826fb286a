// `hearsay ring owners` and `hearsay ring status`: the owners of a key, and each member's share.
#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>
#include <cmath>
#include <cstdio>

#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "http/json.h"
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

std::string ring_target(const std::string& path, const RingOptions& options) {
  std::string target = "/v1/ring/" + path + "?replicas=" + std::to_string(options.replicas) +
                       "&slots=" + std::to_string(options.slots) + "&tokens=" + std::to_string(options.tokens) +
                       "&zone_tag=" + http::percent_encode(options.zone_tag) +
                       "&rack_tag=" + http::percent_encode(options.rack_tag);
  for (const std::string& tag : options.tags) target += "&tag=" + http::percent_encode(tag);
  return target;
}

int run_ring_owners(const RingOptions& options, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "ring owners", client.error());
  const auto answer =
      client->call("GET", ring_target("owners", options) + "&key=" + http::percent_encode(options.key));
  if (!answer) return report(terminal, "ring owners", answer.error());
  if (options.json) {
    terminal.out(http::pretty(*answer) + "\n");
    return kDone;
  }
  Table table({"Name", "Address", "Status", "In place of"});
  for (const auto& owner : list_at(*answer, "owners")) {
    const std::string status = printable(text_at(owner, "status"));
    table.add({{printable(text_at(owner, "name"))},
               {printable(text_at(owner, "addr"))},
               {status, style_of(status)},
               {or_dash(text_at(owner, "in_place_of"))}});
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

int run_ring_status(const RingOptions& options, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "ring status", client.error());
  const auto answer = client->call("GET", ring_target("status", options));
  if (!answer) return report(terminal, "ring status", answer.error());
  if (options.json) {
    terminal.out(http::pretty(*answer) + "\n");
    return kDone;
  }
  Table table({"Name", "Status", "Weight", "Due", "Owns", "Off by", "Answers for"});
  std::string notes;
  for (const auto& member : list_at(*answer, "members")) {
    const std::string name = printable(text_at(member, "name"));
    const std::string status = printable(text_at(member, "status"));
    const double due = real_at(member, "due");
    const double owns = real_at(member, "owns");
    char weight[32];
    std::snprintf(weight, sizeof weight, "%g", real_at(member, "weight"));
    table.add({{name},
               {status, style_of(status)},
               {weight},
               {percent_text(due)},
               {percent_text(owns)},
               {due > 0 ? percent_text(owns / due - 1, "%+.1f %%") : "-"},
               {percent_text(real_at(member, "answers"))}});
    if (const std::string note = text_at(member, "note"); !note.empty())
      notes += name + ": " + printable(note) + "\n";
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
