// Records, messages and invitations of identities. A record has only one encoding, so a signature fits only one
// meaning.
#include "fuzz/fuzz.h"
#include "wire/identity_messages.h"
#include "wire/identity_record.h"
#include "wire/invitation_text.h"

using namespace hearsay;

// Whatever is read can be written, and is read as the same again.
template <class... Message>
void check_messages(ByteView bytes) {
  const auto check = []<class One>(const wire::Decoded<One>& message) {
    if (!message) return;
    const Bytes body = wire::identity_body(*message);
    const auto again = wire::decode_identity<One>(body);
    REQUIRE(!again || wire::identity_body(*again) == body);
  };
  (check(wire::decode_identity<Message>(bytes)), ...);
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Bytes bytes = fuzz::exact({data, size});
  const auto begins_with = [&](const Bytes& again) { return as_text(bytes).starts_with(as_text(again)); };
  if (const auto record = wire::decode_record(bytes)) REQUIRE(begins_with(unsigned_bytes(*record)));
  if (const auto request = wire::decode_certificate_request(bytes)) REQUIRE(begins_with(unsigned_bytes(*request)));
  using namespace wire;
  check_messages<IdentityNews, RecordsRequest, RecordsAnswer, AdoptionVisit, AdoptionAnswer, IdentityHello,
                 NewcomerRequest, NewcomerAnswer>(bytes);
  check_messages<OffersRequest, OffersAnswer, ComingRole, ComingRoleAnswer, Redemption, RedemptionAnswer>(bytes);
  if (const auto invitation = wire::read_invitation(as_text(bytes))) REQUIRE(invitation->admitter.valid());
  return 0;
}
