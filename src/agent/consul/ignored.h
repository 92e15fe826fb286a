// Tells the client and the operator which parts of a request had no effect. Consul skips unknown parameters, and so
// did release 0.3, so refusing them would stop programs that work. A client can ask for the refusal.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "http/server.h"

namespace hearsay::agent::consul {

class IgnoredParts {
 public:
  using Log = std::function<void(const std::string&)>;
  explicit IgnoredParts(Log log) : log_(std::move(log)) {}

  // `endpoint`: its path, for the log. False: the client has asked for strictness, and has got its refusal.
  bool report(const http::Request& request, std::string_view endpoint, const std::vector<std::string>& names,
              http::Exchange& reply);

 private:
  void log_once(std::string line);

  Log log_;
  std::set<std::string> logged_;
};

}  // namespace hearsay::agent::consul
