#include "services/rollout/permission.h"

#include <vector>

namespace hearsay::services::rollout {

Permission permission_of(const component::Context& context, const std::string& name, const std::string& prefix) {
  if (context.keys == nullptr) return Permission::allowed;
  const trust::Records& records = context.keys->records;
  const MemberId id = context.members.find(name);
  Permission permission = Permission::unknown;
  for (const wire::KeyId key : id.valid() ? std::vector{context.key_of(id)} : records.keys_of(name)) {
    const wire::Record* certificate = records.certificate(key);
    if (certificate == nullptr) continue;
    if (trust::allows(certificate->role, {trust::Resource::rollout, prefix})) return Permission::allowed;
    permission = Permission::barred;
  }
  return permission;
}

}  // namespace hearsay::services::rollout
