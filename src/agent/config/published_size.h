// Consul has no limit for the notes of checks, but here they are published, and so they share the room of the
// services. If the services of a file do not fit, their notes give way.
#pragma once

#include "agent/checks/definition.h"

namespace hearsay::agent {

// The least that an agent publishes for this service. A running one may add checks of its own.
ServiceInstance least_published(const ServiceDefinition& service);
// Keeps the notes that say why a check is unusable. False: there were no others.
bool drop_notes(ServiceDefinition& service);

}  // namespace hearsay::agent
