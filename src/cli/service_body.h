// Makes the body of a registration (agent/checks/definition.h) from options of `hearsay service register`, or from
// a file as Consul's clients write it.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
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
};
// Errors: invalid_argument.
Result<boost::json::object> service_body(const ServiceWords& words);

// The registrations in a file: {"Name": ...}, {"service": {...}} or {"services": [...]}. Each has an "id". Errors:
// invalid_argument.
Result<std::vector<boost::json::object>> read_service_file(std::string_view text);

}  // namespace hearsay::cli
