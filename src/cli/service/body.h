// Makes the body of a registration (agent/checks/definition.h) from options of `hearsay service register`.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "hearsay/result.h"

namespace hearsay::cli {

struct ServiceWords {
  std::string name;
  std::string id;  // empty: the name
  std::string address;
  std::uint64_t port = 0;
  std::vector<std::string> tags;
  std::vector<std::string> meta;    // KEY=VALUE
  std::vector<std::string> checks;  // http://..., https://..., tcp://HOST:PORT, grpc://HOST:PORT[/SERVICE]
  std::optional<std::string> ttl;
  std::optional<std::string> interval;
  std::optional<std::string> timeout;
  std::optional<std::uint64_t> weight;
  bool operator==(const ServiceWords&) const = default;
};
// Errors: invalid_argument.
Result<boost::json::object> service_body(const ServiceWords& words);

}  // namespace hearsay::cli
