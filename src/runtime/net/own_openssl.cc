#include "runtime/net/own_openssl.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>

namespace hearsay::net {

// Neither is ever freed, because a host may outlive static objects. A context without a configuration loads the
// built-in provider by itself.
OSSL_LIB_CTX* own_openssl() {
  static OSSL_LIB_CTX* const library = OSSL_LIB_CTX_new();
  return library;
}

const EVP_MD* own_sha256() {
  static const EVP_MD* const sha256 = EVP_MD_fetch(own_openssl(), "SHA256", nullptr);
  return sha256;
}

}  // namespace hearsay::net
