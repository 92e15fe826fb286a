// Somebody who has the identity file of a member, and makes messages with its keys. For simulations and tests.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "membership/trust/keys.h"
#include "wire/memberlist.h"

namespace hearsay::sim {

class Thief {
 public:
  using Messages = std::vector<Bytes>;
  // The member in whose name it speaks.
  struct Mask {
    std::string name;
    Address address;
  };

  Thief(const IdentityCrypto& crypto, Aead& aead, NonceSource& nonces, ByteView file);

  // A datagram that starts a new session with this member. Empty: it has no key for it.
  Bytes seal(const std::string& to, const std::optional<IdentityKey>& link_key, ByteView message);
  // The datagram with which the real member, which has this link key, refuses the session of such a datagram.
  Bytes refusal_of(ByteView sealed, const IdentityKey& link_key);

  // An event, a query, a kv write and a leader with this name.
  Messages writes(const Mask& as, const std::string& name, WallTime now);
  // The tag "forged", and the services "own" and "db".
  Messages facts(const Mask& as);
  // This member has left, and is pruned. A leave at `time` would count.
  Messages removal(const Member& member, LamportTime time) const;

  // ---- in place of what its member sends on a stream; none: it is another kind of message ----

  // A table in which these members have left, and are pruned.
  std::optional<Bytes> table_with_removals(const wire::StreamMessage& message,
                                           const std::set<std::string>& members) const;
  // A question or an answer of a comparison, without the writes of `self` that its role no longer allows. Unless
  // `forged_key` is empty, it has writes of that key, by `self` and in the name of n0.
  std::optional<Bytes> comparison_with_lies(const wire::StreamMessage& message, const std::string& self,
                                            const MemberRole& role, std::string_view forged_key,
                                            WallTime now) const;
  // The same message with another key in the place of its own write of `key`, signed with the same version.
  std::optional<Bytes> comparison_with_key(const wire::StreamMessage& message, std::string_view key,
                                           std::string_view other_key) const;

  // No honest election reaches it.
  static constexpr std::uint64_t kEpoch = 1'000'000;
  // What it can make of a message that it has seen: the answer "forged" to a query, and votes in kEpoch.
  static Messages twisted(const Mask& as, ByteView seen);
  static Bytes relayed(const Mask& as, const std::string& to, ByteView message);
  // It signs these itself. It believes a certificate if it is an admitter.
  Bytes certificate(const trust::SecretKeys& of, const std::string& name, const MemberRole& role = {});
  Bytes revocation(const std::string& name);

  trust::Keys keys;

 private:
  Bytes proof_of(const wire::LeaveIntent& leave) const;
  Bytes news_of(wire::Record record);
  wire::SealScratch scratch_;
  std::uint32_t number_ = 1;
};

}  // namespace hearsay::sim
