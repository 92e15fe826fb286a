// Whose writes count in a cluster with identities (docs/decisions/0076).
//
// Each entry has a proof (proof.h), so any member can pass it on. A full writer, which is one that may write every
// key, is believed without proofs, and so is every member about its own permitted writes. Without identities, all
// members are full writers.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "membership/component/context.h"
#include "membership/trust/authorship.h"
#include "services/kv/taking.h"
#include "wire/kv.h"
#include "wire/kv_proof.h"

namespace hearsay::services::kv {

bool is_full_writer(const component::Context& context, MemberId member);
// The other full writers that are up: those of this node's zone, if it has any.
std::vector<MemberId> full_writers(const component::Context& context);

// ---- rumors ----

// The whole message for a write of this node, whose entries have their proofs.
Bytes signed_news(const component::Context& context, std::uint64_t before,
                  const std::vector<wire::KvRecord>& write);
// The proofs for the entries of a rumor; empty ones if it has none, but is permitted. None: it is refused.
std::optional<std::vector<std::string>> proofs_of_news(const component::Context& context, ByteView body,
                                                       const wire::KvNews& news);

// ---- comparisons ----

// To write the key; of a countersigner, to write every key.
trust::Right right_of_signer(const trust::Records& records, const wire::KvProof& proof, std::string_view key);

// What is known about a proof that fits its entry, before its signature is verified.
struct ProofFacts {
  trust::Right right = trust::Right::none;  // see right_of_signer
  bool is_countersigned = false;
  bool signer_is_writer = false;  // these two compare names, because a machine may have had several keys
  bool signer_is_sender = false;
  bool has_expired_early = false;  // the value was dropped, although by our clock it has time left
};
enum class ProofRefusal : std::uint8_t {
  missing,
  forbidden_to_sender,
  unknown_signer,
  wrong_name,
  not_permitted,
  lacks_witness,
  has_expired_early,
  wrong_signature,
};
// None: the proof counts if its signature fits.
std::optional<ProofRefusal> refusal_of(const ProofFacts& facts);

struct Sifted {
  std::optional<MemberRole> limited_to;  // the sender's role, unless it is a full writer
  NotTaken removed;
  std::string first_refusal{};  // of an entry that is needed here: a sentence, without the sender as its subject
};
// Whether this node knows that the sender is not revoked.
bool is_confirmed_sender(const component::Context& context, const component::Origin& origin);
// Removes the writes that the sender can neither prove nor vouch for, and the proofs that do not count.
Sifted sift(const component::Context& context, const component::Origin& origin, const Store& store,
            std::uint64_t now_ms, std::vector<wire::KvRecord>& records);

}  // namespace hearsay::services::kv
