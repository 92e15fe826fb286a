// TLS for a client. It turns bytes into bytes: it has no socket and never waits.
//
// The server's certificate is verified, and must be for the host that was dialled. Errors say which certificate is
// wrong, and why. Their code is invalid_config, because waiting does not help.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "hearsay/result.h"

namespace hearsay::http {

// PEM files. They are read again for each connection, so a renewed certificate is used at once.
struct TlsFiles {
  std::string ca_file;    // the authorities that sign servers' certificates; empty: those of this system
  std::string cert_file;  // our certificate and the intermediate ones; empty: none
  std::string key_file;
  std::string ca_setting = "ca_file";  // what errors call the setting or option for ca_file

  bool operator==(const TlsFiles&) const = default;
};

class TlsClient {
 public:
  // `host`: a name or an IP address.
  static Result<TlsClient> begin(const TlsFiles& files, const std::string& host);
  TlsClient(TlsClient&&) noexcept;
  TlsClient& operator=(TlsClient&&) noexcept;
  ~TlsClient();

  // Takes what the server sent. Afterwards send take_output(), after an error as well: it tells the server why.
  Result<void> put(std::string_view received);
  std::string take_output();
  // Returns true when the handshake has ended: from now on there may be text.
  bool is_open() const;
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
