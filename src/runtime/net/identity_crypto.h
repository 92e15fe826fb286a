// The cryptography of identities, with OpenSSL.
#pragma once

#include "hearsay/identity_driver.h"

namespace hearsay::net {

const IdentityCrypto& openssl_identity();

}  // namespace hearsay::net
