// The text of an invitation: "hs1-...", or "hs2-...-hs1-..." if it names further places. Release 0.4 skips what
// comes before "hs1-", so it can use both.
#pragma once

#include <string>
#include <vector>

#include "wire/identity.h"

namespace hearsay::wire {

struct InvitationSecret {
  Address admitter;  // that has made it
  IdentityKey exchange{};
  std::array<std::uint8_t, 16> secret{};
  std::vector<std::string> places{};  // "HOST:PORT" of other members, of at most 255 bytes each
};
std::string invitation_text(const InvitationSecret& invitation);
// Skips what comes before the text, as well as quotes and line breaks. Errors: invalid_argument.
Result<InvitationSecret> read_invitation(std::string_view text);

}  // namespace hearsay::wire
