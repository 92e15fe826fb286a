// The cryptography of identities, with OpenSSL.
#pragma once

#include "hearsay/identity_driver.h"

namespace hearsay::net {

const IdentityCrypto& openssl_identity();
// Why this machine's OpenSSL cannot serve for identities; none: it can.
std::optional<Error> check_openssl_identity();

}  // namespace hearsay::net
