// All certificates and revocations of a cluster, and what follows from them.
//
// Records are only added. A key that is revoked here stays revoked, whatever becomes of the admitter that did it.
// The revocation of an admitter lists its records that stay valid. Its others are void: they are neither accepted
// nor passed on, and certify nobody.
#pragma once

#include <deque>
#include <map>
#include <set>

#include "wire/identity.h"

namespace hearsay::trust {

using wire::KeyId;
using wire::Record;

// It is part of every signed text, so that no signature fits another kind of message.
enum class Purpose : std::uint8_t {
  record = 1,
  application,
  facts,
  state,
  event,
  query,
  kv,
  leader,
  pair,
  invitation
};
Bytes text_for(Purpose purpose, const IdentityKey& cluster, ByteView bytes);

// Revocations have a little more room, and owners have no limit. All records fit into one message on a stream.
inline constexpr std::size_t kCertificateBytesMax = std::size_t{10} << 20;
inline constexpr std::size_t kRecordBytesMax = std::size_t{18} << 20;

class Records {
 public:
  struct Entry {
    Record record;
    Bytes bytes;
    IdentityKey hash;
    bool is_void = false;
  };
  struct Holder {
    std::vector<const Entry*> certificates;
    const Entry* best = nullptr;
    bool is_revoked = false;
    bool is_valid() const { return !is_revoked && !best->is_void; }
  };

  Records() = default;
  Records(const IdentityCrypto& crypto, ByteView root);
  Records(Records&&) = default;
  Records& operator=(Records&&) = default;

  enum class Added : std::uint8_t { added, known, refused };
  // `is_verified`: it comes from our disk, or from the admitter that we have chosen to trust.
  Added add(ByteView bytes, bool is_verified = false);

  ByteView root() const { return root_; }
  const IdentityKey& cluster() const { return cluster_; }
  const std::vector<IdentityKey>& owners() const { return owners_; }
  const Entry* requirement() const { return requirement_; }
  const std::deque<Entry>& log() const { return log_; }
  const std::map<KeyId, Holder>& holders() const { return holders_; }
  // Null: the key is unknown or revoked.
  const Record* certificate(KeyId key) const;
  // The valid keys. Two admitters may have given away the same name.
  std::vector<KeyId> keys_of(std::string_view name) const;
  const Entry* revocation(const IdentityKey& key) const;
  // The place in the log of the record whose hash begins with this.
  std::optional<std::size_t> find(std::uint64_t id) const;
  std::uint32_t uses_of(std::uint64_t invitation) const;
  // The record, after the certificate of its issuer.
  std::vector<ByteView> chain(const Entry& entry) const;
  // An unsigned revocation that keeps all that the key is known to have signed.
  Record revocation_for(const IdentityKey& key) const;

  // Equal on nodes that pass on the same records.
  std::uint32_t digest() const { return digests_.back(); }
  bool has_had(std::uint32_t digest) const { return digest == digests_.back() || sizes_.contains(digest); }
  std::vector<std::uint64_t> some_digests() const;
  // What a node may lack that has had these digests.
  std::vector<ByteView> since(std::span<const std::uint64_t> digests) const;
  // Of all records.
  std::size_t bytes() const { return bytes_; }

 private:
  bool may_sign(const Entry& entry) const;
  void certify(const Entry& entry);
  void revoke(const Entry& entry);
  void choose_best(KeyId key);

  const IdentityCrypto* crypto_ = nullptr;
  Bytes root_;
  IdentityKey cluster_{};
  std::vector<IdentityKey> owners_;
  std::deque<Entry> log_;
  std::size_t bytes_ = 0;
  const Entry* requirement_ = nullptr;
  std::map<IdentityKey, std::size_t> by_hash_;
  std::map<KeyId, Holder> holders_;
  std::set<std::pair<std::string_view, KeyId>> by_name_;
  std::multimap<IdentityKey, const Entry*> revocations_;
  std::map<std::uint64_t, std::uint32_t> uses_;
  std::vector<std::uint32_t> digests_{0};       // for each size of the log
  std::map<std::uint64_t, std::size_t> sizes_;  // the reverse
};

}  // namespace hearsay::trust
