#include "services/kv/witness.h"

#include <algorithm>

#include "services/kv/authors.h"
#include "services/kv/proof.h"
#include "services/kv/taking.h"

namespace hearsay::services::kv {
namespace {

// A quick test, which spares nearly all members a look at their entries.
bool may_have_lost_permission(const trust::Records& records, wire::KeyId signer, std::string_view member) {
  const trust::Holder* holder = records.holder(signer);
  return holder != nullptr && holder->certificate.name == member &&
         (!holder->is_valid() || holder->certificates.size() > 1);
}

}  // namespace

bool needs_witness(const trust::Keys& keys, std::string_view member, std::string_view key, std::string_view proof) {
  if (!may_have_lost_permission(keys.records, wire::signer_of_kv_proof(proof), member)) return false;
  const auto decoded = wire::decode_kv_proof(proof);
  return decoded && right_of_signer(keys.records, *decoded, key) == trust::Right::former;
}

std::vector<std::string> keys_that_need_witness(const trust::Keys& keys, std::string_view self,
                                                const Store& store) {
  const wire::Record* own = keys.own_certificate();
  const auto is_concerned = [&](const auto& prover) {
    return may_have_lost_permission(keys.records, prover.first, self);
  };
  if (own == nullptr || trust::allows_all_keys(own->role) || std::ranges::none_of(store.provers(), is_concerned))
    return {};
  std::vector<std::string> found;
  for (const auto& [key, entry] : store.entries()) {
    if (needs_witness(keys, self, key, entry.proof)) found.push_back(key);
  }
  return found;
}

std::deque<std::string> countersign_for(const trust::Keys& keys, std::string_view member,
                                        std::span<wire::KvRecord> records) {
  std::deque<std::string> proofs;
  const wire::Record* own = keys.own_certificate();
  if (own == nullptr || !trust::allows_all_keys(own->role)) return proofs;
  const auto is_needed = [&](const wire::KvRecord& record) {
    return needs_witness(keys, member, record.key, record.proof);
  };
  while (!records.empty()) {
    const auto write = records.first(size_of_first_write(records));
    records = records.subspan(write.size());
    if (std::ranges::none_of(write, is_needed)) continue;
    // This time of a previous write says nothing about other writes.
    std::vector<std::string> made = WriteToSign(keys.crypto, write, write.front().time - 1, true).sign(keys);
    for (std::size_t i = 0; i < write.size(); ++i) write[i].proof = proofs.emplace_back(std::move(made[i]));
  }
  return proofs;
}

}  // namespace hearsay::services::kv
