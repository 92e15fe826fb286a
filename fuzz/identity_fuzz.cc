// Records, messages and invitations of identities: each has only one encoding, so a signature fits only one
// meaning.
#include "fuzz/fuzz.h"
#include "wire/identity.h"

using namespace hearsay;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Bytes bytes = fuzz::exact({data, size});
  const auto begins_with = [&](const Bytes& again) { return as_text(bytes).starts_with(as_text(again)); };
  if (const auto record = wire::decode_record(bytes)) REQUIRE(begins_with(unsigned_bytes(*record)));
  if (const auto application = wire::decode_application(bytes)) REQUIRE(begins_with(unsigned_bytes(*application)));
  if (const auto message = wire::decode_identity_message(bytes)) {
    Bytes again;
    base::ByteWriter out(again);
    encode(out, *message);
    REQUIRE(begins_with(again));
  }
  if (const auto invitation = wire::read_invitation(as_text(bytes))) REQUIRE(invitation->admitter.valid());
  return 0;
}
