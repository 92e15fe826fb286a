// Passes on the latest joins when this node shuts down (component/introductions.h).
#pragma once

#include "membership/component/context.h"

namespace hearsay::swim {

void introduce_newcomers(component::Context& context);

}  // namespace hearsay::swim
