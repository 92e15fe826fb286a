#include "http/tls_client.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <mutex>
#include <utility>
#include <vector>

#include "base/listed.h"
#include "hearsay/address.h"
#include "http/json.h"
#include "http/openssl.h"

namespace hearsay::http {
namespace {

Failure<Error> error_of_setting(const std::string& key, const Error& error) {
  return fail(error.code, key + ": " + error.cause, error.cure);
}

using Session = std::unique_ptr<SSL, Release<&SSL_free>>;
using Names = std::unique_ptr<GENERAL_NAMES, Release<&GENERAL_NAMES_free>>;

Failure<Error> wrong(std::string cause, std::string cure) {
  return fail(Errc::invalid_config, std::move(cause), std::move(cure));
}

// A context with the authorities that this system trusts.
struct SystemTrust {
  static constexpr std::chrono::hours kLifetime{1};
  // Never freed: other threads may still use it at the exit.
  static SystemTrust& instance() {
    static auto* const kTrust = new SystemTrust;
    return *kTrust;
  }
  static std::string chosen_file() {
    const char* const chosen = std::getenv(X509_get_default_cert_file_env());
    return chosen == nullptr ? "" : chosen;
  }

  std::mutex mutex;
  TlsContext context;
  std::string file;  // chosen_file() when it was read
  std::chrono::steady_clock::time_point until;
};

// Null: OpenSSL does not work here.
TlsContext system_context() {
  read_system_authorities();
  SystemTrust& trust = SystemTrust::instance();
  const std::lock_guard lock(trust.mutex);
  if (trust.context) SSL_CTX_up_ref(trust.context.get());
  return TlsContext(trust.context.get());
}

Result<TlsContext> context_of(const TlsFiles& files) {
  TlsContext shared = files.ca_file.empty() ? system_context() : nullptr;
  if (shared && files.cert_file.empty()) return shared;
  auto context = make_tls_context(TLS_client_method());
  if (!context) return context;
  if (shared) {
    SSL_CTX_set1_cert_store(context->get(), SSL_CTX_get_cert_store(shared.get()));
  } else if (SSL_CTX_load_verify_locations(context->get(), files.ca_file.c_str(), nullptr) != 1) {
    return error_of_setting(files.ca_setting, wrong_file(files.ca_file, false));
  }
  if (files.cert_file.empty()) return context;
  if (auto used = use_certificate(**context, files.cert_file, files.key_file); !used)
    return error_of_setting(used.error().is_about_key ? "key_file" : "cert_file", used.error().error);
  return context;
}

// The names and addresses that a certificate is for: "etcd1.example, 10.0.0.1".
std::string subjects_of(X509* certificate) {
  const Names names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> texts;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type != GEN_DNS && name->type != GEN_IPADD) continue;
    const ASN1_STRING* value = name->type == GEN_DNS ? name->d.dNSName : name->d.iPAddress;
    const auto bytes = static_cast<std::size_t>(ASN1_STRING_length(value));
    std::string text(reinterpret_cast<const char*>(ASN1_STRING_get0_data(value)), bytes);
    if (name->type == GEN_IPADD) {
      char ip[INET6_ADDRSTRLEN] = {};
      if (bytes != 4 && bytes != 16) continue;
      ::inet_ntop(bytes == 4 ? AF_INET : AF_INET6, text.data(), ip, sizeof ip);
      text = ip;
    }
    const bool is_ip_as_name = name->type == GEN_DNS && parse_address(text, 0);
    texts.push_back(clean_text(text) + (is_ip_as_name ? " as a DNS name" : ""));
  }
  return texts.empty() ? "no name at all (it lacks subjectAltName)" : base::listed(texts);
}

}  // namespace

bool has_system_authorities() {
  SystemTrust& trust = SystemTrust::instance();
  const std::lock_guard lock(trust.mutex);
  return trust.context && std::chrono::steady_clock::now() < trust.until &&
         trust.file == SystemTrust::chosen_file();
}

void read_system_authorities() {
  if (has_system_authorities()) return;
  auto context = make_tls_context(TLS_client_method());
  if (!context) return;
  SSL_CTX_set_default_verify_paths(context->get());
  SystemTrust& trust = SystemTrust::instance();
  const std::lock_guard lock(trust.mutex);
  trust.context.swap(*context);
  trust.file = SystemTrust::chosen_file();
  trust.until = std::chrono::steady_clock::now() + SystemTrust::kLifetime;
}

struct TlsClient::Impl {
  // OpenSSL calls it for each certificate of the chain, and for each error. It keeps the names of a wrong one.
  static int on_certificate(int is_good, X509_STORE_CTX* store);
  Result<void> advance();
  // Why the handshake failed.
  Error last_error() const;
  Error certificate_error() const;
  // The server does not accept our certificate, or wants one. Its alert may be lost when it closes the connection,
  // so the text is the same with and without: a log shows it once.
  Error refusal() const;

  TlsFiles files;
  std::string host;
  TlsContext context;
  Session session;
  BIO* received = nullptr;  // both belong to the session
  BIO* output = nullptr;
  std::string text;
  std::string subjects;  // of a certificate for another host
  bool began = false;    // the server has said something
};

int TlsClient::Impl::on_certificate(int is_good, X509_STORE_CTX* store) {
  const int error = X509_STORE_CTX_get_error(store);
  if (is_good == 0 && (error == X509_V_ERR_HOSTNAME_MISMATCH || error == X509_V_ERR_IP_ADDRESS_MISMATCH)) {
    const auto* session =
        static_cast<const SSL*>(X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()));
    static_cast<Impl*>(SSL_get_app_data(session))->subjects = subjects_of(X509_STORE_CTX_get0_cert(store));
  }
  return is_good;
}

Error TlsClient::Impl::certificate_error() const {
  const long error = SSL_get_verify_result(session.get());
  const auto because = [](std::string cause, std::string cure) {
    return Error{Errc::invalid_config, std::move(cause), std::move(cure)};
  };
  switch (error) {
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return because("its certificate is for " + subjects + ", and not for " + host,
                     "dial it by a name or an address that stands there, or give it another certificate");
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return because(std::string("its ") + X509_verify_cert_error_string(error),
                     "renew it, or set the clock of this machine");
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
      return because("its certificate is signed by nobody whom " +
                         (files.ca_file.empty() ? "this system trusts" : files.ca_file + " names"),
                     files.ca_file.empty() ? "give the certificate of its authority as " + files.ca_setting
                                           : "put the certificate of its authority there, and intermediate ones "
                                             "into the server's certificate file");
    default:
      return because(std::string("its certificate is not good: ") + X509_verify_cert_error_string(error),
                     "give it another one");
  }
}

Error TlsClient::Impl::refusal() const {
  return {Errc::invalid_config, "it ends the connection without an answer",
          files.cert_file.empty() ? "if it wants certificates of its clients, give cert_file and key_file"
                                  : "look at its log: its authority may not have signed cert_file for clients"};
}

Error TlsClient::Impl::last_error() const {
  const bool verifies = SSL_get_verify_mode(session.get()) != SSL_VERIFY_NONE;
  if (verifies && SSL_get_verify_result(session.get()) != X509_V_OK) return certificate_error();
  const int reason = ERR_GET_REASON(ERR_peek_last_error());
  // From this number on, the reason is an alert that the server sent.
  switch (reason - SSL_AD_REASON_OFFSET) {
    case SSL_AD_HANDSHAKE_FAILURE:
    case SSL_AD_BAD_CERTIFICATE:
    case SSL_AD_UNSUPPORTED_CERTIFICATE:
    case SSL_AD_CERTIFICATE_REVOKED:
    case SSL_AD_CERTIFICATE_EXPIRED:
    case SSL_AD_CERTIFICATE_UNKNOWN:
    case SSL_AD_UNKNOWN_CA:
    case SSL_AD_CERTIFICATE_REQUIRED:
      return refusal();
    default:
      break;
  }
  if (reason == SSL_R_WRONG_VERSION_NUMBER)
    return {Errc::invalid_config, "it does not speak TLS", "write http:// in place of https://"};
  return {Errc::invalid_config, "TLS fails: " + last_words(), "its log may say more"};
}

Result<void> TlsClient::Impl::advance() {
  ERR_clear_error();
  char chunk[16384];
  for (;;) {
    // This does the handshake, too.
    const int got = SSL_read(session.get(), chunk, sizeof chunk);
    if (got > 0) {
      text.append(chunk, static_cast<std::size_t>(got));
      continue;
    }
    const int error = SSL_get_error(session.get(), got);
    if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_ZERO_RETURN) return {};
    return Failure(last_error());
  }
}

TlsClient::TlsClient(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
TlsClient::TlsClient(TlsClient&&) noexcept = default;
TlsClient& TlsClient::operator=(TlsClient&&) noexcept = default;
TlsClient::~TlsClient() = default;

Result<TlsClient> TlsClient::begin(const TlsOptions& options, const std::string& host) {
  auto context = context_of(options.files);
  if (!context) return Failure(context.error());
  auto impl = std::make_unique<Impl>();
  impl->files = options.files;
  const std::string& name = options.server_name.empty() ? host : options.server_name;
  impl->host = name.substr(0, name.find('%'));  // a zone means something on this machine only
  if (impl->host.ends_with('.')) impl->host.pop_back();
  impl->context = std::move(*context);
  impl->session.reset(SSL_new(impl->context.get()));
  impl->received = BIO_new(BIO_s_mem());
  impl->output = BIO_new(BIO_s_mem());
  SSL* session = impl->session.get();
  SSL_set_bio(session, impl->received, impl->output);
  SSL_set_app_data(session, impl.get());
  SSL_set_mode(session, SSL_MODE_RELEASE_BUFFERS);
  SSL_set_verify(session, options.verify ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, &Impl::on_certificate);
  if (!options.accepts_common_name)
    SSL_set_hostflags(session, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT | X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(session), impl->host.c_str()) != 1) {
    if (SSL_set1_host(session, impl->host.c_str()) != 1)
      return wrong("\"" + name + "\" is no name that a certificate can be for", "give a name or an IP address");
    SSL_ctrl(session, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, impl->host.data());
  }
  if (!options.protocol.empty()) {
    const std::string offer = static_cast<char>(options.protocol.size()) + options.protocol;
    SSL_set_alpn_protos(session, as_bytes(offer).data(), static_cast<unsigned>(offer.size()));
  }
  SSL_set_connect_state(session);
  return TlsClient(std::move(impl));
}

Result<void> TlsClient::put(std::string_view received) {
  impl_->began = impl_->began || !received.empty();
  if (!received.empty()) BIO_write(impl_->received, received.data(), static_cast<int>(received.size()));
  return impl_->advance();
}

std::string TlsClient::take_output() {
  std::string output;
  char chunk[4096];
  for (int got = BIO_read(impl_->output, chunk, sizeof chunk); got > 0;
       got = BIO_read(impl_->output, chunk, sizeof chunk))
    output.append(chunk, static_cast<std::size_t>(got));
  return output;
}

bool TlsClient::is_open() const { return SSL_is_init_finished(impl_->session.get()) != 0; }

bool TlsClient::has_ended() const { return (SSL_get_shutdown(impl_->session.get()) & SSL_RECEIVED_SHUTDOWN) != 0; }

void TlsClient::write(std::string_view text) {
  // The output is in memory, so this takes all of the text.
  SSL_write(impl_->session.get(), text.data(), static_cast<int>(text.size()));
}

std::string TlsClient::take_text() { return std::exchange(impl_->text, {}); }

Error TlsClient::explain_end() const {
  if (impl_->began) return impl_->refusal();
  return {Errc::invalid_config, "it ends the connection when it is spoken to in TLS",
          "if it speaks plaintext, write http:// in place of https://"};
}

}  // namespace hearsay::http
