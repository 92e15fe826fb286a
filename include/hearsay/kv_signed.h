// Parts of the shared configuration that only certain people may write, even if others have the cluster's key.
// Under the prefixes of KvConfig::signers, every member accepts a value only if one of these people has signed it.
//
// A signed value is an ordinary value that begins with a line about the signature. So it can be made where the
// private key is, copied anywhere, and written through any member:
//   hearsay kv sign app/limit 250 --key me.pem | hearsay kv put app/limit
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "hearsay/bytes.h"

namespace hearsay {

// The parts of a signed value, as views into it.
struct SignedValue {
  std::uint64_t time = 0;      // nanoseconds since 1970; the later of two signed values of a key wins
  std::string_view signer;     // the public key (Ed25519, 32 bytes) in base64
  std::string_view signature;  // 64 bytes, in base64
  bool deleted = false;        // the key is deleted
  std::string_view value;
};
// None: the value is not signed.
std::optional<SignedValue> read_signed(std::string_view value);

// The text to sign, and the signed value with its signature.
std::string text_to_sign(std::string_view key, const SignedValue& value);
std::string write_signed(const SignedValue& value);

// Checks an Ed25519 signature (RFC 8032). Provided by the driver, like encryption.
using VerifySignature = bool (*)(ByteView public_key, ByteView text, ByteView signature);

}  // namespace hearsay
