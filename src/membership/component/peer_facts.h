// What the transport must know of the member table.
#pragma once

#include "membership/table/member_table.h"
#include "membership/trust/keys.h"

namespace hearsay::component {

inline trust::Transport::Facts facts_of(const table::MemberTable& members, MemberId id) {
  const table::Row& row = members.row(id);
  return {members.meta(id), row.incarnation > 0,
          table::status_of(row) == Status::alive && !members.has_said_farewell(id)};
}

// Nothing is known if the table has this key's name only with another key.
inline trust::Transport::Facts facts_of(const table::MemberTable& members, const trust::Keys& keys,
                                        wire::KeyId key) {
  const wire::Record* certificate = keys.records.certificate(key);
  const MemberId id = certificate == nullptr ? MemberId{} : members.find(certificate->name);
  if (!id.valid() || keys.key_of(certificate->name, members.meta(id)) != key) return {};
  return facts_of(members, id);
}

}  // namespace hearsay::component
