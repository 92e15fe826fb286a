// News that still waited for the programs of `[[on]]` when the agent ended. The next run hands it to the same
// programs. It is a JSON file in the data directory.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "agent/handlers/handler.h"
#include "agent/handlers/serf_script.h"

namespace hearsay::agent {

// More than that is not kept; the latest counts.
inline constexpr std::size_t kSavedNewsBytesMax = std::size_t{512} << 10;

struct SavedNews {
  std::string handler;  // identity_of() the handler that it is for
  std::string about;
  Environment environment;
  std::string input;                         // any bytes
  std::map<std::string, std::string> lines;  // of members or keys
  bool operator==(const SavedNews&) const = default;
};

// Differs between handlers for other news or with other programs.
std::string identity_of(const Handler& handler);

std::string encode_news(const std::vector<SavedNews>& news);
// Empty if the text is damaged.
std::vector<SavedNews> decode_news(std::string_view text);

}  // namespace hearsay::agent
