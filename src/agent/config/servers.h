// Checks the settings of the HTTP interface and of Consul's API together: addresses, tokens, and the certificate.
#pragma once

#include "agent/config/config.h"
#include "hearsay/time.h"

namespace hearsay::agent {

// Reads the certificate into the configuration, and adds errors and warnings. REQUIRES: `places` is filled in.
void check_api_settings(Loaded& loaded, WallTime now);

// Why clients refuse the certificate of this configuration; none: they should accept it, or there is none.
std::optional<ConfigError> flaw_of_certificate(const AgentConfig& config, WallTime now);

struct TlsFigures {
  static constexpr std::string_view kKind = "tls";
  void fields(Fields& to) const;
  std::string line() const;
  WallTime expires;
};

}  // namespace hearsay::agent
