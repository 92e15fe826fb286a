// Passes on the latest joins when this node shuts down.
//
// A seed may be the only member that knows of a newcomer, and its rumors end with its process. The others would
// then shut down without a farewell to the newcomer, and without handing their writes over to it. A leave needs
// none of this, because it gossips for seconds.
#pragma once

#include "membership/component/context.h"

namespace hearsay::swim {

void introduce_newcomers(component::Context& context);

}  // namespace hearsay::swim
