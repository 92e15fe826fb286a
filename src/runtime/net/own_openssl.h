// Our own OpenSSL library context. It reads no configuration file, so that neither the machine's openssl.cnf nor an
// embedding program changes which algorithms we get (docs/decisions/0003). Any thread may use it.
#pragma once

#include <openssl/types.h>

#include <memory>

namespace hearsay::net {

// Null if OpenSSL has no memory. Its functions then take the default context, and report errors as usual.
OSSL_LIB_CTX* own_openssl();
// From that context. Null: it is not available.
const EVP_MD* own_sha256();

// Owns an object of OpenSSL, such as Owned<EVP_PKEY, EVP_PKEY_free>.
template <auto free>
struct CallFree {
  template <class T>
  void operator()(T* object) const {
    free(object);
  }
};
template <class T, auto free>
using Owned = std::unique_ptr<T, CallFree<free>>;

}  // namespace hearsay::net
