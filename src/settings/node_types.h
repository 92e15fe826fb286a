// Types that only one setting of a node has.
#pragma once

#include "hearsay/config.h"
#include "settings/setting.h"

namespace hearsay::settings {

Field networks(std::vector<Cidr>& place);
Field admission_rules(std::vector<AdmissionRule>& place);
Field signers(std::vector<KvSigners>& place);
Field prefixes(Texts& place);

}  // namespace hearsay::settings
