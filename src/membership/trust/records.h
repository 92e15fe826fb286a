// All records of a cluster, and the identities that follow from them by the rules (rules.h).
#pragma once

#include <algorithm>
#include <map>
#include <set>

#include "membership/trust/digests.h"
#include "membership/trust/rules.h"
#include "membership/trust/signed_text.h"

namespace hearsay::trust {

// Restrictions have more room, and owners have no limit. All records fit into one message on a stream.
inline constexpr std::size_t kCertificateBytesMax = std::size_t{10} << 20;
inline constexpr std::size_t kRecordBytesMax = std::size_t{18} << 20;

// A key that has, or had, a certificate.
struct Holder {
  enum class Standing : std::uint8_t { valid, revoked, retired };
  Entries certificates;
  const Entry* best = nullptr;  // gives its name and keys
  Record certificate;           // `best`, with what all current certificates allow
  Standing standing = Standing::revoked;
  std::optional<Effect> appointment;  // none: it never was an admitter
  bool is_valid() const { return standing == Standing::valid; }
  bool is_ephemeral() const {
    return std::ranges::any_of(certificates, [](const Entry* entry) { return entry->record.is_ephemeral; });
  }
};

class Records {
 public:
  Records() = default;
  Records(const IdentityCrypto& crypto, ByteView root);
  Records(Records&&) = default;
  Records& operator=(Records&&) = default;

  // ---- changing them ----

  Result<const Entry*, Refusal> add(ByteView bytes, Source source);
  // Adds records unchecked: those from our disk, or from the admitter that we have chosen to trust. False: some are
  // unreadable.
  bool load(std::span<const ByteView> records);
  // True if a retirement has come since the last drop_obsolete().
  bool has_obsolete() const { return has_obsolete_; }
  // Frees the records without an effect, except the certificates of `own`. Pointers to them become invalid.
  void drop_obsolete(KeyId own);

  // An identity has changed.
  struct Change {
    KeyId key = 0;
    IdentityKey by{};  // the issuer of the record that caused it
    bool is_new = false;
  };
  const std::vector<Change>& changes() const { return changes_; }
  void clear_changes() { changes_.clear(); }
  // Rises with every change of the records.
  std::uint32_t version() const { return version_; }

  // ---- what they say ----

  ByteView root() const { return root_; }
  const IdentityKey& cluster() const { return cluster_; }
  const Entry* requirement() const { return requirement_; }
  // The present ones.
  std::vector<IdentityKey> owners() const;
  bool was_owner(const IdentityKey& key) const { return owners_.contains(key); }
  const std::map<KeyId, Holder>& holders() const { return holders_; }
  const Holder* holder(KeyId key) const;
  // The holders whose role is not "*", also those that are not valid.
  const std::set<KeyId>& limited() const { return limited_; }
  // Null: the key is unknown, or not valid.
  const Record* certificate(KeyId key) const;
  // The valid keys. Two admitters may have given away the same name.
  std::vector<KeyId> keys_of(std::string_view name) const;
  // Those of a member or an invitation, and the removals of an owner.
  Entries revocations_of(KeyId subject) const;
  // Why this certificate is not valid, as a record for its holder. Null: none says so.
  const Entry* reason_against(const Record& certificate) const;

  // Null: it is unknown.
  const Entry* invitation(KeyId id) const;
  std::vector<KeyId> invitations() const;
  // The certificates that were given for it, as far as they are not retired.
  Entries admitted_by(KeyId invitation) const;
  std::uint32_t uses_of(KeyId invitation) const;
  // Of this admitter's retirements, the one that reaches furthest; null: none.
  const wire::Retirement* retirement_of(const IdentityKey& admitter) const;
  // The highest number that it is known to have given.
  std::uint64_t last_number_of(const IdentityKey& admitter) const;

  // ---- passing them on ----

  // By their sequence numbers.
  const std::map<std::uint64_t, Entry>& log() const { return log_; }
  std::uint64_t last_sequence() const { return last_sequence_; }
  // The record whose hash begins with this.
  const Entry* find(std::uint64_t id) const;
  // The record, after all that somebody needs in order to accept it. Its issuer's appointment is the last but one.
  std::vector<ByteView> with_proofs(const Entry& entry, std::size_t most) const;
  // Equal on nodes that pass on the same records.
  std::uint32_t digest() const { return digests_.present(); }
  bool has_had(std::uint32_t digest) const;
  std::vector<std::uint64_t> some_digests() const;
  // What a node may lack whose some_digests() are these.
  std::vector<ByteView> since(std::span<const std::uint64_t> digests) const;
  std::vector<ByteView> all_passed_on() const { return passed_on_after(0, false); }
  // Of all records.
  std::size_t bytes() const { return bytes_; }

 private:
  template <class Key>
  using Index = std::multimap<Key, const Entry*>;

  Result<Entry, Refusal> read(ByteView bytes) const;
  std::optional<Refusal> refusal_for(const Entry& entry, Source source) const;
  bool is_first_owner(const IdentityKey& key) const;
  bool suits_old_release(const Entry& entry) const;
  const Entry& insert(Entry entry);

  // ---- records_assess.cc ----
  Circumstances circumstances_of(const Entry& entry) const;
  bool is_retired(const Record& record) const;
  bool lacks_basis(const Record& record) const;
  void assess(const Entry& entry);
  void assess_owners();
  void assess_records_of(KeyId key, Holder& holder);
  // `cause`: the record that has just come, if any.
  void update_holder(KeyId key, const Entry* cause);
  void assess_all(const Entry* cause);
  // Assesses only what this new record can change.
  void assess_after(const Entry& added);
  void count_in_digests(const Entry& entry, bool is_added);

  const Entry* appointment_record(const IdentityKey& issuer) const;
  void add_proofs(const Entry& entry, std::set<IdentityKey>& seen, std::vector<ByteView>& out) const;
  std::vector<ByteView> passed_on_after(std::uint64_t sequence, bool for_old_release) const;

  const IdentityCrypto* crypto_ = nullptr;
  Bytes root_;
  IdentityKey cluster_{};
  std::vector<IdentityKey> first_owners_;

  std::map<std::uint64_t, Entry> log_;
  std::uint64_t last_sequence_ = 0;
  std::uint32_t version_ = 0;
  std::size_t bytes_ = 0;
  bool has_obsolete_ = false;
  std::map<IdentityKey, const Entry*> by_hash_;
  const Entry* requirement_ = nullptr;
  // These are by their subjects.
  Index<KeyId> revocations_;
  Index<KeyId> invitations_;
  Index<IdentityKey> retirements_;
  Index<IdentityKey> additions_;
  Index<KeyId> admitted_;  // certificates, by their invitation
  std::map<IdentityKey, std::uint64_t> last_numbers_;

  std::map<IdentityKey, Effect> owners_;  // also former ones, each with the effect of its appointment
  std::map<KeyId, Holder> holders_;
  std::set<KeyId> limited_;
  std::set<std::pair<std::string_view, KeyId>> by_name_;
  std::vector<Change> changes_;
  Digests digests_;
  Digests old_digests_;  // as release 0.4 computes them
};

// The entries of an index that have this key.
template <class Key>
Entries entries_at(const std::multimap<Key, const Entry*>& index, const Key& key) {
  Entries entries;
  for (auto [at, end] = index.equal_range(key); at != end; ++at) entries.push_back(at->second);
  return entries;
}

}  // namespace hearsay::trust
