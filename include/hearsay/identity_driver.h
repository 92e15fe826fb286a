// What a driver provides so that its node can have an identity (identity.h). A Host with a data directory does all
// of this.
#pragma once

#include <array>
#include <optional>
#include <string>

#include "hearsay/bytes.h"
#include "hearsay/service.h"

namespace hearsay {

using IdentityKey = std::array<std::uint8_t, 32>;
using Signature = std::array<std::uint8_t, 64>;

// Pure functions, which any thread may call.
class IdentityCrypto {
 public:
  virtual ~IdentityCrypto() = default;
  // Ed25519 (RFC 8032). No signature is valid for a key of small order.
  virtual IdentityKey signing_key(const IdentityKey& secret) const = 0;
  virtual Signature sign(const IdentityKey& secret, ByteView text) const = 0;
  virtual bool verify(const IdentityKey& key, ByteView text, ByteView signature) const = 0;
  // X25519 (RFC 7748), then two keys from HKDF-SHA-256 (RFC 5869) with this info. None: `key` is of small order.
  using Agreed = std::array<IdentityKey, 2>;
  virtual IdentityKey exchange_key(const IdentityKey& secret) const = 0;
  virtual std::optional<Agreed> agree(const IdentityKey& secret, const IdentityKey& key, ByteView info) const = 0;
  // SHA-256.
  virtual IdentityKey hash(ByteView bytes) const = 0;

  // HPKE (RFC 9180) in its mode "auth", with X25519 and HKDF-SHA-256, for export only. The two keys are exported
  // with an empty context, and with one zero byte. None: a key is of small order. A member whose driver lacks these
  // functions has no forward secrecy, and passes for one of release 0.4.
  struct KeyPair {
    IdentityKey secret{};
    IdentityKey key{};
  };
  struct SessionStart {
    IdentityKey encapsulated{};
    Agreed keys{};
  };
  virtual bool has_sessions() const { return false; }
  virtual std::optional<SessionStart> start_session(const KeyPair& /*sender*/, const IdentityKey& /*new_secret*/,
                                                    const IdentityKey& /*receiver*/, ByteView /*info*/) const {
    return std::nullopt;
  }
  virtual std::optional<Agreed> accept_session(const KeyPair& /*receiver*/, const IdentityKey& /*encapsulated*/,
                                               const IdentityKey& /*sender*/, ByteView /*info*/) const {
    return std::nullopt;
  }
};

// A notice: replace what is saved by the answer to ReadIdentityFile, sync it, and answer with IdentitySaved. The
// next run gets it as Resources::saved_identity.
struct SaveIdentity {
  static constexpr std::string_view kKind = "save_identity";
  void fields(Fields& /*to*/) const {}
  std::string line() const { return "saving the identity"; }
};
// The answer contains the node's private keys.
struct ReadIdentityFile {
  static constexpr bool kIsQuestion = true;
  using Answer = Bytes;
};
// Takes the place of Config::invitation, for example because its file has changed.
struct UseInvitation {
  struct Answer {};
  std::string invitation;
};
struct IdentitySaved {
  struct Answer {};
  std::string fault{};  // empty: it is on the disk
};

}  // namespace hearsay
