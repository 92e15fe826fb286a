// The keys of a service and of its inner tables, one row for each (settings/setting.h). ObjectReader reads them
// from JSON. Rows of inner tables have no field, and agent/checks/definition reads those.
#pragma once

#include "agent/checks/definition.h"
#include "settings/setting.h"

namespace hearsay::agent {

inline constexpr std::size_t kChecksMax = 1000;
inline constexpr std::size_t kCheckTextBytesMax = 64 << 10;  // notes, URLs, arguments and headers
inline constexpr std::size_t kTextsMax = 1000;               // arguments, headers, metadata, tagged addresses
// Longer times are mistakes, and would overflow sums.
inline constexpr Duration kLongestGiven = std::chrono::hours(24 * 366);
inline constexpr std::string_view kTextWithLines = "a text that may have several lines";

struct ServiceForm : ServiceDefinition {
  settings::Settings rows();
};

struct CheckForm {
  CheckDefinition check;
  std::map<CheckDefinition::Kind, std::string> targets;
  std::string status;
  bool is_unusable = false;
  bool disable_redirects = false;
  bool tls_skip_verify = false;
  bool tcp_use_tls = false;
  bool h2ping_use_tls = true;
  settings::Settings rows();
};

struct WeightsForm {
  std::uint16_t passing = 1;
  std::uint16_t warning = 1;
  settings::Settings rows();
};

struct TaggedAddressForm : TaggedAddress {
  settings::Settings rows();
};

struct TargetKey {
  CheckDefinition::Kind kind;
  const char* key;
};
// In the order in which Consul chooses among several.
inline constexpr TargetKey kTargetKeys[] = {{CheckDefinition::Kind::http, "http"},
                                            {CheckDefinition::Kind::tcp, "tcp"},
                                            {CheckDefinition::Kind::udp, "udp"},
                                            {CheckDefinition::Kind::grpc, "grpc"},
                                            {CheckDefinition::Kind::command, "args"},
                                            {CheckDefinition::Kind::h2ping, "h2ping"},
                                            {CheckDefinition::Kind::alias, "alias_service"}};

}  // namespace hearsay::agent
