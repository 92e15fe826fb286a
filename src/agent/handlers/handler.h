// One `[[on]]` table of the configuration: which program runs on which news.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "hearsay/time.h"

namespace hearsay::agent {

struct Handler {
  enum class Of : std::uint8_t { event, query, member, leader, kv, zone, rollout };
  Of of = Of::event;
  std::vector<std::string>
      names;  // patterns of events, queries, keys, zones or leaderships; for members, changes in Serf's words
  std::vector<std::string> from;  // patterns of members; empty: all
  std::vector<std::string> run;   // the program and its arguments
  Duration timeout = std::chrono::seconds(30);
  std::string queue{};          // handlers with the same one run one after another; empty: none
  bool keeps_children = false;  // what the program leaves behind is not killed

  bool operator==(const Handler&) const = default;
};
const char* name_of(Handler::Of of);
// The line of `/bin/sh -c LINE`; empty: it runs something else.
std::string shell_line_of(const Handler& handler);

}  // namespace hearsay::agent
