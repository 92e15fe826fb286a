// What requests about this agent's instances and checks need, on both HTTP APIs. Roles name services, and these
// requests name IDs.
#pragma once

#include "agent/access/role.h"
#include "agent/checks/local_services.h"

namespace hearsay::agent {

// An unknown ID needs any service, so that its client gets a 404 and registers again. An empty one stands for the
// whole member.
Needs needs_of_instance(const LocalServices& local, const std::string& id, Mode mode = Mode::write);
Needs needs_of_check(const LocalServices& local, const std::string& id);
// Its service, and that of the instance which it replaces.
Needs needs_of_registration(const LocalServices& local, const Result<ServiceDefinition>& service);

}  // namespace hearsay::agent
