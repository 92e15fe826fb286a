// Whether this agent may present its keys, services and leaders as those of the cluster.
#pragma once

#include <functional>
#include <optional>
#include <string_view>

#include "hearsay/host.h"

namespace hearsay::agent {

struct Completeness {
  enum class Level {
    awaited,      // the first copy should come within moments
    partial,      // what it has is right, but what it lacks may exist
    overflowing,  // the same, but it has all that fits, and waiting does not help
    revoked,      // it gets no more updates
    whole,
  };
  Level level = Level::whole;
  std::string_view why{};  // empty if it is whole

  // Whether a write that depends on all keys must wait. A revoked member refuses it for a better reason.
  bool blocks_writes() const { return level != Level::whole && level != Level::revoked; }
};

// What an answer is made from. Keys and published values have a limit each. All but `members` need the first copy.
enum class SharedData { keys, published, both, neither, members };
using FindCompleteness = std::function<Completeness(SharedData)>;

class FirstCopy {
 public:
  // An earlier run with this data directory has had all of the cluster's data.
  void restore() { was_complete_ = true; }
  // AwaitReady has ended.
  void on_wait_ended() { is_awaited_ = false; }
  void on_notice(const Notice& notice);
  // Call it on the host's loop.
  Completeness completeness(const Host& host, SharedData data);

 private:
  bool is_revoked(const Host& host);
  Completeness of_members(const Host& host);
  Completeness of_first_copy(const Host& host);

  bool is_awaited_ = true;
  bool is_complete_ = false;
  bool was_complete_ = false;
  bool knows_its_cluster_ = false;
  std::optional<bool> is_revoked_;  // none: the identities have changed since it was looked up
};

}  // namespace hearsay::agent
