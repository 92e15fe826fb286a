// hearsay/c.h: invitations and revocations.
#include "hearsay/identity.h"
#include "runtime/c/copy.h"
#include "runtime/c/handle.h"

namespace hearsay::c {

extern "C" {

hearsay_code hearsay_invite(hearsay_host* host, const hearsay_invitation_options* options,
                            const hearsay_entry** invitation) {
  return call([&] {
    auto& result = cleared(invitation, "invitation");
    const hearsay_invitation_options& given = *required(options, "options");
    Invite invite{required(given.name, "name")};
    const bool is_full = given.role == nullptr || given.role == invite.role.name;
    if (is_full != (given.write == nullptr))
      throw_no_value({Errc::invalid_argument, "a limited role needs both a name and permissions",
                      "give role and write, or neither for the role full"});
    if (!is_full) invite.role = {given.role, texts_of(given.write)};
    if (given.uses != 0) invite.uses = given.uses;
    if (given.lasts_ms != 0) invite.lasts = from_ms(given.lasts_ms);
    const Invitation made = host_of(host).ask(invite, kCallPatience).value();
    Copy copy;
    result = copy.release(copy.entry(made.id, made.text));
  });
}

hearsay_code hearsay_join_by_invitation(hearsay_host* host, const char* invitation) {
  return call(
      [&] { host_of(host).ask(JoinByInvitation{required(invitation, "invitation")}, kCallPatience).value(); });
}

hearsay_code hearsay_revoke(hearsay_host* host, const char* member) {
  return call([&] { host_of(host).ask(Revoke{required(member, "member")}, kCallPatience).value(); });
}

}  // extern "C"

}  // namespace hearsay::c
