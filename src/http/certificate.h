// A server's TLS certificate with its private key, read from PEM files. It never changes: a renewal makes a new
// one.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "hearsay/result.h"
#include "hearsay/time.h"

struct ssl_ctx_st;

namespace hearsay::http {

struct CertificateError {
  Error error;
  bool is_about_key = false;  // otherwise about the file of the certificate
};

class Certificate {
 public:
  // Errors: invalid_config.
  static Result<Certificate, CertificateError> read(const std::string& cert_file, const std::string& key_file);

  bool is_for(std::string_view host_name) const;
  // The earliest end of all certificates in the chain.
  WallTime expires() const;
  // Why clients will refuse it, such as "has expired"; empty: no reason is known.
  std::string flaw(WallTime now) const;
  bool operator==(const Certificate& other) const;
  // OpenSSL's context for connections.
  ssl_ctx_st* context() const { return context_.get(); }

 private:
  explicit Certificate(std::shared_ptr<ssl_ctx_st> context) : context_(std::move(context)) {}
  std::shared_ptr<ssl_ctx_st> context_;
};

}  // namespace hearsay::http
