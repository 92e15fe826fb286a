// The settings of a node. runtime/host/member_settings and agent/config/settings add their rows to these.
#pragma once

#include "hearsay/config.h"
#include "settings/setting.h"

namespace hearsay::settings {

Settings node_settings(Config& c);

}  // namespace hearsay::settings
