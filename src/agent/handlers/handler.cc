#include "agent/handlers/handler.h"

#include <array>

namespace hearsay::agent {

const char* name_of(Handler::Of of) {
  constexpr std::array kNames{"event", "query", "member", "leader", "kv", "zone", "rollout"};
  return kNames[static_cast<std::size_t>(of)];
}

std::string shell_line_of(const Handler& handler) {
  return handler.run.size() == 3 && handler.run[0] == "/bin/sh" && handler.run[1] == "-c" ? handler.run[2] : "";
}

}  // namespace hearsay::agent
