// Finds out from a few bytes whether an exchange of tables would bring two nodes anything.
#pragma once

#include <optional>

#include "membership/component/context.h"
#include "wire/extension.h"

namespace hearsay::swim {

// None while a member is suspect, because an accusation by another node counts; or if too many have failed.
std::optional<wire::TableSummary> summarize(const component::Context& context, component::UserState& user_state);

// Our own summary, if the encoded one of a peer shows that an exchange would bring that peer nothing.
std::optional<wire::TableSummary> agree(component::Context& context, component::UserState& user_state,
                                        ByteView summary);

}  // namespace hearsay::swim
