// This node's own keys: it signs with them, and checks what others have signed.
#pragma once

#include <set>

#include "hearsay/aead.h"
#include "membership/trust/permissions.h"
#include "membership/trust/records.h"
#include "membership/trust/transport.h"

namespace hearsay::trust {

// After a start or a pause, a node waits at most this long for a second member to confirm its records.
inline constexpr Duration kConfirmationWait = std::chrono::seconds(5);

// The time to read what has waited in the sockets during a pause.
inline constexpr Duration kBacklogTime = std::chrono::milliseconds(200);

// How many signatures one input may verify, so that probes are answered in time. They take about 6 ms.
inline constexpr std::size_t kVerifiedAtOnce = 32;

struct SecretKeys {
  IdentityKey signing{};
  IdentityKey exchange{};
};

// None: it is not signed with its own key.
std::optional<wire::CertificateRequest> read_application(const IdentityCrypto& crypto, ByteView bytes);

class Keys {
 public:
  Keys(const IdentityCrypto& its_crypto, Aead& its_aead, NonceSource& its_random)
      : crypto(its_crypto), aead(its_aead), random(its_random) {}
  Keys(const Keys&) = delete;  // the transport points to it
  Keys& operator=(const Keys&) = delete;

  // ---- our identity ----
  void make_own();
  void set_own(const SecretKeys& secrets);
  // Forgets all records, unless they have this root.
  void set_root(ByteView root);
  KeyId own_id() const { return wire::key_id(own_.signing); }
  const wire::PublicKeys& own() const { return own_; }
  const SecretKeys& secrets() const { return secrets_; }
  const Record* own_certificate() const { return records.certificate(own_id()); }
  bool is_required() const { return records.requirement() != nullptr; }
  // Changes whenever the keys or records do.
  std::uint64_t version() const { return resets_ << 32 | records.version(); }
  // Signs the record as an admitter, and adds it.
  Result<const Entry*, Refusal> issue(Record record);
  // As Records::drop_obsolete, and frees the pair keys of those members.
  void drop_obsolete();
  Bytes application(const std::string& name) const;
  // The key that has signed these facts, or else any key with the name; 0: none.
  KeyId key_of(std::string_view name, ByteView meta) const;

  // ---- what others pass on ----
  Bytes prove(Purpose purpose, ByteView bytes) const;
  // The certificate of the author, who must have this name if one is given. Null, and counted: it is not proven.
  const Record* author(Purpose purpose, ByteView bytes, ByteView proof, std::optional<std::string_view> name = {});
  // The same for a proof that was verified before.
  const Record* author(ByteView proof) const;
  // Whether a member of this name has signed it that was once allowed to write it, even if it no longer is.
  bool was_permitted(Purpose purpose, ByteView bytes, ByteView proof, std::string_view name,
                     const Subject& subject) const;
  // Counts a refusal.
  bool permits(const Record& author, const Subject& subject);
  Bytes signed_meta(const Address& address, ByteView tags);
  bool proves_facts(std::string_view name, const Address& address, ByteView meta);
  // Verifies them ahead of their use. False: that was done before.
  bool prepare_facts(std::string_view name, const Address& address, ByteView meta);
  void forget_prepared() { prepared_.clear(); }

  // ---- after an absence ----
  // This node may have missed a revocation. The packets that it reads within `stale` may be from before that.
  void doubt_records(Time now, Duration stale = {}) {
    fresh_from_ = later(now, stale);
    doubt_until_ = later(now, kConfirmationWait);
    confirmer_ = 0;
  }
  // This member knows no record that we lack.
  void confirm_records(Time now, KeyId by);
  // False while nobody but the author itself has said that it is not revoked.
  bool is_confirmed(Time now, const Record& author) const;

  const IdentityCrypto& crypto;
  Aead& aead;
  NonceSource& random;
  Records records;
  // The permanent members that this node has seen leave. Their identities stay valid, but nobody waits for them.
  std::set<KeyId> departed;
  Transport transport{*this};
  std::uint64_t unproven = 0;
  std::uint64_t forbidden = 0;

 private:
  Bytes with_signature(Purpose purpose, const IdentityKey& cluster, Bytes bytes) const;

  SecretKeys secrets_;
  wire::PublicKeys own_;
  std::uint64_t resets_ = 0;
  std::set<std::string, std::less<>> prepared_;
  Time doubt_until_{};
  Time fresh_from_{};
  KeyId confirmer_ = 0;
};

}  // namespace hearsay::trust
