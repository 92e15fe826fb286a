#include "services/kv/authors.h"

#include <algorithm>
#include <span>
#include <utility>

#include "services/kv/answering.h"
#include "services/kv/proof.h"
#include "services/kv/siblings.h"

namespace hearsay::services::kv {

using component::Context;

namespace {

// Honest messages have about kPieceProofsAim signatures. A few writes may have more than one.
constexpr std::size_t kSignaturesMax = 2 * kPieceProofsAim;

// Verifies the proofs of one message. The entries of a write share their signature, which is verified once.
class ProofVerifier {
 public:
  ProofVerifier(const trust::Keys& keys, const wire::Record& sender, std::uint64_t now_ms)
      : keys_(keys), sender_(sender), now_ms_(now_ms) {}

  // None: it is proven.
  std::optional<ProofRefusal> check(const wire::KvRecord& record) {
    const auto proof = wire::decode_kv_proof(record.proof);
    if (!proof) return ProofRefusal::missing;
    const trust::Holder* signer = keys_.records.holder(proof->signer);
    if (signer == nullptr) return ProofRefusal::unknown_signer;
    if (const auto refusal = refusal_of(facts_about(record, *proof, signer->certificate))) return refusal;
    if (!has_fitting_signature(record, *proof, signer->certificate)) return ProofRefusal::wrong_signature;
    return std::nullopt;
  }

 private:
  bool has_fitting_signature(const wire::KvRecord& record, const wire::KvProof& proof, const wire::Record& signer) {
    auto text = signed_text_of(keys_.crypto, record, proof);
    if (!text) return false;
    Checked next{proof.signer, proof.signature, *std::move(text)};
    if (next == last_) return last_fits_;
    if (++signatures_ > kSignaturesMax) return false;
    last_ = std::move(next);
    last_fits_ = keys_.crypto.verify(signer.subject.signing,
                                     text_for(trust::Purpose::kv_write, keys_.records.cluster(), last_.text),
                                     last_.signature);
    return last_fits_;
  }

  struct Checked {
    wire::KeyId signer = 0;
    Signature signature{};
    Bytes text;
    bool operator==(const Checked&) const = default;
  };

  ProofFacts facts_about(const wire::KvRecord& record, const wire::KvProof& proof,
                         const wire::Record& signer) const {
    return {.right = right_of_signer(keys_.records, proof, record.key),
            .is_countersigned = proof.is_countersigned,
            .signer_is_writer = signer.name == record.writer,
            .signer_is_sender = signer.name == sender_.name,
            .has_expired_early =
                record.deleted && proof.expiry && !may_have_expired(record.time, proof.expiry->ends_ms, now_ms_)};
  }

  const trust::Keys& keys_;
  const wire::Record& sender_;
  std::uint64_t now_ms_;
  Checked last_;
  bool last_fits_ = false;
  std::size_t signatures_ = 0;
};

bool is_own_permitted_write(const wire::Record& sender, Records write) {
  return write.front().writer == sender.name && std::ranges::all_of(write, [&](const wire::KvRecord& record) {
           return trust::allows(sender.role, trust::kv_subject(record.key));
         });
}

const char* cause_of(ProofRefusal refusal) {
  switch (refusal) {
    case ProofRefusal::missing:
      return "it has no signature, because it is from release 0.4 or from before identities";
    case ProofRefusal::forbidden_to_sender:
      return "its writer's role forbids it, and no signature shows that it was ever permitted";
    case ProofRefusal::unknown_signer:
      return "its signer is unknown here, or retired";
    case ProofRefusal::not_permitted:
      return "its signer had no permission for it, or was revoked as stolen";
    case ProofRefusal::lacks_witness:
      return "its writer has lost the permission, and could have backdated it";
    case ProofRefusal::has_expired_early:
      return "it has expired there, but not by the clock of this member";
    case ProofRefusal::wrong_name:
    case ProofRefusal::wrong_signature:
      break;
  }
  return "its signature does not fit";
}

struct RefusedEntry {
  const wire::KvRecord* record = nullptr;
  ProofRefusal why = ProofRefusal::missing;
};

std::string refusal_text(const RefusedEntry& refused, std::size_t entries_of_write) {
  const wire::KvRecord& record = *refused.record;
  const char* others = entries_of_write > 1 ? ", with the other keys of that write" : "";
  return std::string(record.deleted ? "has a deletion of " : "has a write of ") +
         std::string(key_of_people(record.key)) + " by " + std::string(record.writer) +
         " that this member refuses" + others + ": " + cause_of(refused.why);
}

// None: the write is accepted.
std::optional<RefusedEntry> sift_write(ProofVerifier& verifier, const wire::Record& sender, bool is_full,
                                       std::span<wire::KvRecord> write) {
  std::optional<RefusedEntry> refused;
  for (wire::KvRecord& record : write) {
    const auto refusal = verifier.check(record);
    if (!refusal) continue;
    record.proof = {};
    refused = {&record, *refusal};
  }
  const bool is_vouched = is_full || is_own_permitted_write(sender, write);
  // The other entries of the write have probably been replaced. But the sender may also keep them back.
  const bool is_partial =
      !before_if_whole(write) && (!is_vouched || std::ranges::any_of(write, &wire::KvRecord::is_partial));
  for (wire::KvRecord& record : write) record.is_partial = is_partial;
  if (is_vouched) return std::nullopt;
  // Its own write would need no signature if its role allowed it.
  if (refused && refused->why == ProofRefusal::missing && write.front().writer == sender.name)
    refused->why = ProofRefusal::forbidden_to_sender;
  return refused;
}

}  // namespace

bool is_full_writer(const Context& context, MemberId member) {
  if (context.keys == nullptr) return true;
  const wire::Record* certificate = context.keys->records.certificate(context.key_of(member));
  return certificate != nullptr && trust::allows_all_keys(certificate->role);
}

std::vector<MemberId> full_writers(const Context& context) {
  const table::MemberTable& members = context.members;
  std::vector<MemberId> found;
  for (const auto some : {members.nearby(), members.order()}) {
    for (const MemberId id : some) {
      if (!members.is_self(id) && table::is_up(members.row(id).verdict) && !members.is_unreachable(id) &&
          is_full_writer(context, id))
        found.push_back(id);
    }
    if (!found.empty()) break;
  }
  return found;
}

// ---- rumors ----

Bytes signed_news(const Context& context, std::uint64_t before, const std::vector<wire::KvRecord>& write) {
  constexpr std::size_t kTypeBytes = 3;
  const auto proof = wire::decode_kv_proof(write.front().proof);
  Bytes message;
  base::ByteWriter out(message);
  encode(out, wire::KvNews{before, write, proof ? ByteView(proof->signature) : ByteView()});
  // Release 0.4 knows only this second signature.
  if (context.keys != nullptr)
    out.raw(context.keys->prove(trust::Purpose::kv, ByteView(message).subspan(kTypeBytes)));
  return message;
}

std::optional<std::vector<std::string>> proofs_of_news(const Context& context, ByteView body,
                                                       const wire::KvNews& news) {
  std::vector<std::string> proofs(news.records.size());
  if (context.keys == nullptr) return proofs;
  trust::Keys& keys = *context.keys;
  const std::size_t end = body.size() - std::min(body.size(), wire::kProofBytes);
  const std::string_view writer = news.records.front().writer;
  const wire::Record* author = nullptr;
  if (news.signature.empty()) {
    author = keys.author(trust::Purpose::kv, body.first(end), body.subspan(end), writer);
  } else {
    Bytes signature = to_bytes(body.subspan(end, sizeof(wire::KeyId)));
    base::ByteWriter(signature).raw(news.signature);
    const WriteToSign write(keys.crypto, news.records, news.before);
    author = keys.author(trust::Purpose::kv_write, write.text(), signature, writer);
    proofs = write.proofs(signature);
  }
  const auto is_permitted = [&](const wire::KvRecord& record) {
    return keys.permits(*author, trust::kv_subject(record.key));
  };
  if (author == nullptr || !keys.is_confirmed(context.now.steady, *author) ||
      !std::ranges::all_of(news.records, is_permitted))
    return std::nullopt;
  return proofs;
}

// ---- comparisons ----

trust::Right right_of_signer(const trust::Records& records, const wire::KvProof& proof, std::string_view key) {
  const auto subject = proof.is_countersigned ? std::nullopt : std::optional(trust::kv_subject(key));
  return trust::right_of(records, proof.signer, subject);
}

std::optional<ProofRefusal> refusal_of(const ProofFacts& facts) {
  if (!facts.is_countersigned && !facts.signer_is_writer) return ProofRefusal::wrong_name;
  if (facts.right == trust::Right::none) return ProofRefusal::not_permitted;
  // It could have signed this just now, with any date. Another member has got it only while it was permitted.
  if (facts.right == trust::Right::former && facts.signer_is_sender) return ProofRefusal::lacks_witness;
  if (facts.has_expired_early) return ProofRefusal::has_expired_early;
  return std::nullopt;
}

bool is_confirmed_sender(const Context& context, const component::Origin& origin) {
  return context.keys == nullptr ||
         (origin.sender != nullptr && context.keys->is_confirmed(context.now.steady, *origin.sender));
}

Sifted sift(const Context& context, const component::Origin& origin, const Store& store, std::uint64_t now_ms,
            std::vector<wire::KvRecord>& records) {
  if (context.keys == nullptr) {  // this node cannot verify yet, and fetches the proofs when it can
    for (wire::KvRecord& record : records) record.proof = {};
    return {};
  }
  Sifted sifted;
  if (origin.sender == nullptr || !trust::allows_all_keys(origin.sender->role))
    sifted.limited_to = origin.sender == nullptr ? MemberRole{"none", {}} : origin.sender->role;
  if (!is_confirmed_sender(context, origin)) {
    records.clear();
    return sifted;
  }
  ProofVerifier verifier(*context.keys, *origin.sender, now_ms);
  std::vector<wire::KvRecord> kept;
  for (std::span<wire::KvRecord> rest = records; !rest.empty();) {
    const auto write = rest.first(size_of_first_write(rest));
    rest = rest.subspan(write.size());
    const auto refusal = sift_write(verifier, *origin.sender, !sifted.limited_to, write);
    if (!refusal) {
      kept.insert(kept.end(), write.begin(), write.end());
      continue;
    }
    const bool is_needed = store.would_change(write);
    for (const wire::KvRecord& record : write)
      (is_needed ? sifted.removed.refused : sifted.removed.outranked).push_back(record.key);
    if (is_needed) ++context.keys->unproven;
    if (is_needed && sifted.first_refusal.empty()) sifted.first_refusal = refusal_text(*refusal, write.size());
  }
  records = std::move(kept);
  return sifted;
}

}  // namespace hearsay::services::kv
