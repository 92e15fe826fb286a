// What the TLS client and the TLS server both need of OpenSSL. Private to src/http.
#pragma once

#include <openssl/ssl.h>

#include <memory>
#include <string>

#include "hearsay/result.h"
#include "http/certificate.h"

namespace hearsay::http {

template <auto release>
struct Release {
  template <class Thing>
  void operator()(Thing* thing) const {
    release(thing);
  }
};
using TlsContext = std::unique_ptr<SSL_CTX, Release<&SSL_CTX_free>>;

// OpenSSL's text for the last failure on this thread.
std::string last_words();

// For TLS 1.2 and later.
Result<TlsContext> make_tls_context(const SSL_METHOD* method);

// Why OpenSSL has just failed to read a certificate, or a private key, from this file.
Error wrong_file(const std::string& path, bool wants_key);

// Reads our certificate and its key.
Result<void, CertificateError> use_certificate(SSL_CTX& context, const std::string& cert_file,
                                               const std::string& key_file);

}  // namespace hearsay::http
