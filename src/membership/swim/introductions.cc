#include "membership/swim/introductions.h"

#include "membership/component/introductions.h"

namespace hearsay::swim {

void introduce_newcomers(component::Context& context) {
  const table::MemberTable& members = context.members;
  const auto [newcomers, listeners] = component::pick_introductions(context);
  for (const MemberId newcomer : newcomers) {
    const table::Row& row = members.row(newcomer);
    const wire::Alive alive{Incarnation{row.incarnation}, members.name(newcomer),
                            members.addr(newcomer),       row.port,
                            members.meta(newcomer),       row.versions};
    for (const MemberId peer : listeners) {
      if (peer != newcomer) context.out.send_bare(component::peer_of(members, peer), alive);
    }
  }
}

}  // namespace hearsay::swim
