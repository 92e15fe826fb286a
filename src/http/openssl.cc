#include "http/openssl.h"

#include <openssl/err.h>

#include "runtime/disk/file.h"

namespace hearsay::http {
namespace {

// What to do with a file in which OpenSSL finds no certificate, or no key.
std::string cure_for_pem(std::string_view text, bool wants_key) {
  const auto has = [&](std::string_view part) { return text.contains(part); };
  if (text.empty()) return "it is empty: copy it again";
  if (text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff")) return "it is in UTF-16: save it as UTF-8";
  if (text.starts_with("LS0tLS1CRUdJTi")) return "it is PEM in base64: decode it with `base64 -d`";
  if (!has("-----BEGIN")) {
    return std::string("it is not in PEM: `openssl ") + (wants_key ? "pkey" : "x509") +
           " -inform der` converts DER, and `openssl pkcs12 -nodes` a .pfx or .p12";
  }
  if (has("BEGIN PKCS7")) return "it is in PKCS #7: `openssl pkcs7 -print_certs` converts it";
  if (has("CERTIFICATE REQUEST")) return "it is a request: give the certificate that the authority made of it";
  if (wants_key && has("ENCRYPTED")) return "remove the passphrase with `openssl pkey`";
  if (!has(wants_key ? "PRIVATE KEY" : "CERTIFICATE")) return "are certificate and key swapped?";
  if (has(" -----BEGIN") || has("------BEGIN")) return "each -----BEGIN must be at the start of a line";
  return "copy it again, or make a new one";
}

}  // namespace

std::string last_words() {
  const char* reason = ERR_reason_error_string(ERR_peek_last_error());
  return reason == nullptr ? "of an unknown reason" : reason;
}

Result<TlsContext> make_tls_context(const SSL_METHOD* method) {
  ERR_clear_error();
  TlsContext context(SSL_CTX_new(method));
  if (!context) return fail(Errc::io, "no TLS here: " + last_words());
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  // Or OpenSSL would ask for a passphrase on the terminal.
  SSL_CTX_set_default_passwd_cb(context.get(), [](char*, int, int, void*) { return 0; });
  return context;
}

Error wrong_file(const std::string& path, bool wants_key) {
  const std::string what = wants_key ? "private key" : "certificate";
  const std::string words = last_words();
  // If the file cannot be read, the system's error says more.
  const auto text = disk::read_file(path);
  if (!text) return {Errc::invalid_config, text.error().cause, text.error().cure};
  return {Errc::invalid_config, path + " holds no " + what + " that can be used: " + words,
          cure_for_pem(*text, wants_key)};
}

Result<void, CertificateError> use_certificate(SSL_CTX& context, const std::string& cert_file,
                                               const std::string& key_file) {
  if (SSL_CTX_use_certificate_chain_file(&context, cert_file.c_str()) != 1)
    return Failure(CertificateError{wrong_file(cert_file, false)});
  const bool is_read = SSL_CTX_use_PrivateKey_file(&context, key_file.c_str(), SSL_FILETYPE_PEM) == 1;
  if (!is_read && ERR_GET_REASON(ERR_peek_last_error()) != X509_R_KEY_VALUES_MISMATCH)
    return Failure(CertificateError{.error = wrong_file(key_file, true), .is_about_key = true});
  // OpenSSL reads a key of another algorithm without an error.
  if (is_read && SSL_CTX_check_private_key(&context) == 1) return {};
  const Error mismatch{Errc::invalid_config, key_file + " is not the key of " + cert_file,
                       "give the two that belong together; in a chain, the own certificate comes first"};
  return Failure(CertificateError{.error = mismatch, .is_about_key = true});
}

}  // namespace hearsay::http
