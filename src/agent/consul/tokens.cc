#include "agent/consul/tokens.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "agent/access/access.h"

namespace hearsay::agent::consul {

std::vector<http::Request> credentials_of(const http::Request& request) {
  // The server asks before it has split the target, too.
  std::string path;
  http::Fields query;
  http::split_target(request.target, path, query);
  std::vector<std::string_view> in_query;
  for (auto& [name, value] : query) {
    // Consul's tokens never need encoding, so scripts leave the plus of ours as it is. No token has a space.
    std::ranges::replace(value, ' ', '+');
    if (name == "token" && !value.empty()) in_query.push_back(value);
  }

  std::string_view as_released = request.field("x-consul-token").value_or("");
  if (as_released.empty()) as_released = bearer_token_of(request);
  if (as_released.empty() && !in_query.empty()) as_released = in_query.back();

  std::vector<http::Request> credentials;
  const auto add = [&](std::string_view token) {
    credentials.emplace_back().method = request.method;
    if (!token.empty()) credentials.back().fields = {{"authorization", "Bearer " + std::string(token)}};
  };
  add(as_released);
  if (!in_query.empty() && in_query.front() != as_released) add(in_query.front());
  return credentials;
}

}  // namespace hearsay::agent::consul
