// A member that has lost a permission cannot bring its earlier writes with its own signature, because it could have
// backdated them. If the other copies are lost or away, these writes would stay with it alone.
//
// So it shows them to a full writer. That one countersigns those which it had already, and the member keeps these
// proofs in place of its own.
#pragma once

#include <deque>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "membership/trust/keys.h"
#include "services/kv/store.h"

namespace hearsay::services::kv {

// Whether others refuse this proof from `member`, only because it is that member's own.
bool needs_witness(const trust::Keys& keys, std::string_view member, std::string_view key, std::string_view proof);

std::vector<std::string> keys_that_need_witness(const trust::Keys& keys, std::string_view self, const Store& store);

// For an answer to `member`, if this node is a full writer. The records then point to the returned proofs.
// REQUIRES: they are from this node's store.
[[nodiscard]] std::deque<std::string> countersign_for(const trust::Keys& keys, std::string_view member,
                                                      std::span<wire::KvRecord> records);

}  // namespace hearsay::services::kv
