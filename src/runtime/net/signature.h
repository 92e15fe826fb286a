// Ed25519 signatures (RFC 8032) with OpenSSL.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "hearsay/bytes.h"
#include "hearsay/result.h"

namespace hearsay::net {

// For Config::kv.verify. Also false if the signature cannot be checked.
bool verify_ed25519(ByteView public_key, ByteView text, ByteView signature);
// Empty if it fails.
Bytes sign_ed25519(ByteView private_key, ByteView text);

// A new private key in PEM, encrypted unless the passphrase is empty. Errors: io.
Result<std::string> make_signing_key(std::string_view passphrase);

// Signs with a private key from a file as `openssl genpkey -algorithm ed25519` writes it.
class Signer {
 public:
  using AskPassphrase = std::function<Result<std::string>()>;
  // `ask` is called only for an encrypted key. Errors: io; invalid_argument (no such key, or no fitting
  // passphrase); those of `ask`.
  static Result<Signer> load(const std::string& path, const AskPassphrase& ask = nullptr);
  const Bytes& public_key() const { return public_key_; }
  Bytes sign(ByteView text) const { return sign_ed25519(private_key_, text); }
  // The signed form of a key's value (hearsay/kv_signed.h), with the present time. No value: a deletion. Errors:
  // io.
  Result<std::string> sign_value(std::string_view key, std::optional<std::string_view> value) const;

 private:
  Signer(Bytes private_key, Bytes public_key)
      : private_key_(std::move(private_key)), public_key_(std::move(public_key)) {}
  Bytes private_key_;
  Bytes public_key_;
};

}  // namespace hearsay::net
