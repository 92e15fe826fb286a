// What a caller needs for a route. agent/access decides who has it.
#pragma once

#include "base/resource.h"

namespace hearsay::api {

using base::Mode;
using base::name_of;
using base::Resource;

// Of a resource with names, a request needs those in its fields with kSubject or kSubjectPrefix, or else all.
struct Permission {
  Mode mode;
  Resource resource;
};

}  // namespace hearsay::api
