#include "agent/consul/ignored.h"

#include <utility>

#include "agent/consul/request.h"
#include "api/route.h"

namespace hearsay::agent::consul {
namespace {

constexpr std::size_t kIgnoredLinesMax = 256;

}  // namespace

bool IgnoredParts::report(const http::Request& request, std::string_view endpoint,
                          const std::vector<std::string>& names, http::Exchange& reply) {
  if (names.empty()) return true;
  const std::string list = api::list_ignored(names);
  if (api::asks_for_strictness(request)) {
    reply.respond(text_answer(400, "these parts of the request would have no effect: " + list));
    return false;
  }
  reply.add_field(std::string(api::kIgnoredField), list);
  log_once("Consul's API ignores these parts of " + request.method + " " + std::string(endpoint) + ": " + list);
  return true;
}

void IgnoredParts::log_once(std::string line) {
  if (!log_ || logged_.size() == kIgnoredLinesMax || !logged_.insert(line).second) return;
  if (logged_.size() == kIgnoredLinesMax) line += " (further ones are named only in the header Hearsay-Ignored)";
  log_(line);
}

}  // namespace hearsay::agent::consul
