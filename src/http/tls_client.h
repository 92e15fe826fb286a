// TLS for a client. It turns bytes into bytes: it has no socket and never waits for the server.
//
// Errors say which certificate is wrong, and why. Their code is invalid_config, because waiting does not help.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "hearsay/result.h"
#include "http/tls.h"

namespace hearsay::http {

struct TlsOptions {
  TlsFiles files{};
  bool verify = true;
  std::string server_name{};         // that the certificate must be for; empty: the host
  bool accepts_common_name = false;  // in a certificate without subjectAltName, as curl does
  std::string protocol{};            // offered to the server (ALPN), such as "h2"; empty: none
};

// Reading the authorities that this system trusts takes a tenth of a second, so they are kept for an hour.
// TlsClient::begin reads them if needed; an event loop lets another thread do that first.
bool has_system_authorities();
void read_system_authorities();

class TlsClient {
 public:
  // `host`: a name or an IP address.
  static Result<TlsClient> begin(const TlsOptions& options, const std::string& host);
  TlsClient(TlsClient&&) noexcept;
  TlsClient& operator=(TlsClient&&) noexcept;
  ~TlsClient();

  // Takes what the server sent; the first call, with no bytes, starts the handshake. Afterwards send take_output(),
  // after an error as well: it tells the server why.
  Result<void> put(std::string_view received);
  std::string take_output();
  // Returns true when the handshake has ended: from now on there may be text.
  bool is_open() const;
  // Returns true when the server has said that it sends no more.
  bool has_ended() const;
  void write(std::string_view text);
  std::string take_text();
  // The likely reason why the server closed the connection without an answer.
  Error explain_end() const;

 private:
  struct Impl;
  explicit TlsClient(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace hearsay::http
