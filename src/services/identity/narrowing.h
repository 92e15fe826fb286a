// Fetches a member's writes before its role is narrowed. Afterwards its own word no longer counts for them, because
// it could have backdated them. A write that was acknowledged just before would otherwise be refused whenever the
// certificate is quicker than its rumor.
#pragma once

#include <vector>

#include "hearsay/identity.h"
#include "membership/trust/keys.h"
#include "services/service.h"

namespace hearsay::services::identity {

// A member that hangs, or that a thief controls, cannot hold up its restriction for longer.
inline constexpr Duration kFetchBeforeNarrowingMax = std::chrono::seconds(1);

class Narrowing {
 public:
  struct Waiting {
    CommandId id;
    Certify certify;
  };

  // True if the command has to wait: it takes a permission for keys from another member that is up.
  bool holds_back(component::Context& context, const trust::Records& records, CommandId id, const Certify& certify);
  Time next_deadline() const { return due_; }
  // Returns the commands that may be carried out now, in their order.
  std::vector<Waiting> on_time(component::Context& context, ServiceRegistry& services);

 private:
  struct Fetch {
    Waiting command;
    std::string member;
    Time until{};
    bool has_begun = false;
  };
  static bool is_over(component::Context& context, ServiceRegistry& services, Fetch& fetch);

  std::vector<Fetch> fetches_;  // only the first one runs
  Time due_ = kNever;
};

}  // namespace hearsay::services::identity
