// Who watches which keys. A change looks up the prefixes of its key, so watches of other prefixes cost nothing.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "services/kv/store.h"
#include "services/service.h"

namespace hearsay::services::kv {

class Watches {
 public:
  void add(component::Context& context, const Store& store, CommandId command, const WatchKv& watch);
  bool withdraw(CommandId command);
  // Reports keys that were changed together.
  void tell(component::Context& context, const Store& store, const std::vector<std::string>& keys) const;
  std::size_t size() const { return by_command_.size(); }

 private:
  struct Watched {
    std::string prefix;
    bool whole = false;
    auto operator<=>(const Watched&) const = default;
  };
  std::map<Watched, std::set<std::uint64_t>> by_prefix_;  // their commands
  std::map<std::size_t, std::size_t> lengths_;            // lengths of the watched prefixes, and how many have each
  std::map<std::uint64_t, Watched> by_command_;
};

}  // namespace hearsay::services::kv
