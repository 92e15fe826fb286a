#include "http/certificate.h"

#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>

#include "http/openssl.h"

namespace hearsay::http {
namespace {

WallTime wall_time_of(const ASN1_TIME* time) {
  std::tm date{};
  ASN1_TIME_to_tm(time, &date);
  // Certificates that never expire name the year 9999, which WallTime cannot hold.
  constexpr auto kLatest = std::chrono::floor<std::chrono::seconds>(WallTime::duration::max());
  return WallTime(std::clamp(std::chrono::seconds(::timegm(&date)), std::chrono::seconds(0), kLatest));
}

}  // namespace

Result<Certificate, CertificateError> Certificate::read(const std::string& cert_file, const std::string& key_file) {
  auto made = make_tls_context(TLS_server_method());
  if (!made) return Failure(CertificateError{made.error()});
  if (auto used = use_certificate(**made, cert_file, key_file); !used) return Failure(used.error());
  // Clients resume sessions with tickets, which take no memory here.
  SSL_CTX_set_session_cache_mode(made->get(), SSL_SESS_CACHE_OFF);
  return Certificate(*std::move(made));
}

bool Certificate::is_for(std::string_view host_name) const {
  return !host_name.empty() &&
         X509_check_host(SSL_CTX_get0_certificate(context()), host_name.data(), host_name.size(), 0, nullptr) == 1;
}

WallTime Certificate::expires() const {
  WallTime earliest = wall_time_of(X509_get0_notAfter(SSL_CTX_get0_certificate(context())));
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context(), &chain);
  for (int i = 0; i < sk_X509_num(chain); ++i)
    earliest = std::min(earliest, wall_time_of(X509_get0_notAfter(sk_X509_value(chain, i))));
  return earliest;
}

std::string Certificate::flaw(WallTime now) const {
  X509* own = SSL_CTX_get0_certificate(context());
  if (wall_time_of(X509_get0_notAfter(own)) < now) return "has expired";
  if (expires() < now) return "is followed by an intermediate one that has expired";
  if (wall_time_of(X509_get0_notBefore(own)) > now) return "is not valid yet by the clock of this machine";
  if ((X509_get_extended_key_usage(own) & XKU_SSL_SERVER) == 0) return "is not for servers (serverAuth)";
  if (X509_get_ext_by_NID(own, NID_subject_alt_name, -1) < 0) return "has no alternative names (subjectAltName)";
  return "";
}

bool Certificate::operator==(const Certificate& other) const {
  return X509_cmp(SSL_CTX_get0_certificate(context()), SSL_CTX_get0_certificate(other.context())) == 0;
}

}  // namespace hearsay::http
