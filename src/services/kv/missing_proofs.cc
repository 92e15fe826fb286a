#include "services/kv/missing_proofs.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "membership/trust/authorship.h"
#include "services/kv/proof.h"
#include "services/kv/witness.h"

namespace hearsay::services::kv {

using component::Context;

namespace {

// The writer's own proof may be on its way, and is worth more.
constexpr Duration kLateSigningDelay = std::chrono::seconds(1);
constexpr Duration kLateSigningPause = std::chrono::milliseconds(10);
// In one step.
constexpr std::size_t kLateLooksMax = 8192;
constexpr std::size_t kLateBytesMax = std::size_t{1} << 20;

bool lacks_proof(const trust::Keys& keys, const Entry& entry) {
  return !trust::can_have_rights(keys.records, wire::signer_of_kv_proof(entry.proof));
}

bool has_better_proof(const Context& context, const wire::KvRecord& record, const Entry& held) {
  const auto is_refused_from_here = [&](std::string_view proof) {
    return needs_witness(*context.keys, context.config.name, record.key, proof);
  };
  return lacks_proof(*context.keys, held) ||
         (is_refused_from_here(held.proof) && !is_refused_from_here(record.proof));
}

// Returns the bytes that it has signed; 0: this node may not sign this write.
std::size_t sign_late(const trust::Keys& keys, const wire::Record& own, Store& store, Store::Place place) {
  std::vector<wire::KvRecord> write;
  std::size_t bytes = 0;
  const bool is_full = trust::allows_all_keys(own.role);
  const bool is_writer = store.known.name(place->second.writer) == own.name;
  if (!is_full && !is_writer) return 0;
  for (const std::string_view key : store.together_with(place->first, place->second)) {
    if (!is_full && !trust::allows(own.role, trust::kv_subject(key))) return 0;
    const auto stored = store.entries().find(key);
    write.push_back(store.record_of(stored->first, stored->second));
    bytes += encoded_bytes(write.back());
  }
  // The writer's previous write is not known any more. This time says nothing about other writes.
  const std::uint64_t before = place->second.time - 1;
  // Only a limited member signs as the writer. A full one may have got the entry on another's word.
  const std::vector<std::string> proofs = WriteToSign(keys.crypto, write, before, is_full).sign(keys);
  for (std::size_t i = 0; i < write.size(); ++i) store.set_proof(write[i].key, proofs[i]);
  return bytes;
}

}  // namespace

bool has_all_proofs(const Context& context, const Store& store) {
  return context.keys != nullptr && std::ranges::all_of(store.provers(), [&](const auto& prover) {
           return prover.second.values == 0 || trust::can_have_rights(context.keys->records, prover.first);
         });
}

std::vector<std::uint64_t> ids_without_proof(const Context& context, const Store& store) {
  std::vector<std::uint64_t> ids;
  if (context.keys == nullptr || has_all_proofs(context, store)) return ids;
  std::set<std::pair<std::uint64_t, Known::Writer>> writes;
  store.tree().each(0, UINT64_MAX, [&](const HashTree::Item& item) {
    const Entry& entry = *store.find(*item.key);
    if (lacks_proof(*context.keys, entry) && (!entry.together || writes.insert({entry.time, entry.writer}).second))
      ids.push_back(item.id);
    return true;
  });
  return ids;
}

bool fill_in_proofs(const Context& context, Store& store, std::span<const wire::KvRecord> records) {
  bool has_filled = false;
  for (const wire::KvRecord& record : records) {
    const auto place = record.proof.empty() ? store.entries().end() : store.entries().find(record.key);
    if (place == store.entries().end() || !has_better_proof(context, record, place->second)) continue;
    const wire::KvRecord held = store.record_of(place->first, place->second);
    const auto fields = [](const wire::KvRecord& compared) {
      return std::tie(compared.time, compared.writer, compared.life, compared.deleted, compared.together,
                      compared.ends_ms, compared.value);
    };
    if (fields(held) != fields(record)) continue;
    store.set_proof(record.key, std::string(record.proof));
    has_filled = true;
  }
  return has_filled;
}

void LateSigning::plan(const Context& context, const Store& store) {
  if (context.keys == nullptr || due_ != kNever) return;
  const std::pair present(context.keys->version(), store.added_without_proof());
  if (std::exchange(reviewed_, present) == present) return;
  const bool is_needed = std::ranges::any_of(store.provers(), [&](const auto& prover) {
    return !trust::can_have_rights(context.keys->records, prover.first);
  });
  if (is_needed) due_ = context.after(kLateSigningDelay);
}

bool LateSigning::on_time(const Context& context, Store& store) {
  if (context.now.steady < due_) return false;
  const wire::Record* own = context.keys == nullptr ? nullptr : context.keys->own_certificate();
  auto place = own == nullptr ? store.entries().end() : store.entries().lower_bound(next_key_);
  std::size_t signatures = 0;
  std::size_t bytes = 0;
  for (std::size_t looks = 0; place != store.entries().end(); ++place, ++looks) {
    if (looks >= kLateLooksMax || signatures >= trust::kVerifiedAtOnce || bytes >= kLateBytesMax) {
      next_key_ = place->first;
      due_ = context.after(kLateSigningPause);
      return false;
    }
    const std::size_t signed_bytes =
        lacks_proof(*context.keys, place->second) ? sign_late(*context.keys, *own, store, place) : 0;
    if (signed_bytes == 0) continue;
    ++signatures;
    bytes += signed_bytes;
    has_signed_ = true;
  }
  next_key_.clear();
  due_ = kNever;
  plan(context, store);  // for what has changed during this pass
  return std::exchange(has_signed_, false);
}

}  // namespace hearsay::services::kv
