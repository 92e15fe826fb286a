// The things that a role can give a permission for.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace hearsay::base {

enum class Mode : std::uint8_t {
  read,
  write,  // also for reading secrets
};

enum class Resource : std::uint8_t {
  // These have names.
  service,
  kv,
  event,
  query,
  file,
  leader,
  state,
  rollout,
  // These have none.
  members,
  agent,
  everything,
  anything,  // every role has it
};
// As roles name them.
inline constexpr std::array<std::string_view, 11> kResourceWords{
    "service", "kv", "event", "query", "file", "leader", "state", "rollout", "members", "agent", "*"};

constexpr bool has_names(Resource resource) { return resource < Resource::members; }
constexpr const char* name_of(Mode mode) { return mode == Mode::read ? "read" : "write"; }
inline std::string name_of(Resource resource) {
  return resource == Resource::anything ? "" : std::string(kResourceWords[static_cast<std::size_t>(resource)]);
}

}  // namespace hearsay::base
