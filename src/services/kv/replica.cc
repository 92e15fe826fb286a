#include "services/kv/replica.h"

#include <algorithm>

#include "base/hash.h"
#include "base/listed.h"
#include "membership/trust/authorship.h"
#include "services/kv/missing_proofs.h"

namespace hearsay::services::kv {

using component::Context;

namespace {

constexpr std::size_t kAncientKeysNamed = 10;

std::uint64_t hash_of(std::string_view name) {
  base::Hasher hasher;
  hasher.add(name);
  return hasher.value();
}

}  // namespace

Time Replica::next_end(const Context& context) const {
  const std::uint64_t ends = store.next_end_ms();
  if (ends == 0) return kNever;
  const std::uint64_t now = now_ms(context);
  return ends <= now ? context.now.steady
                     : context.after(std::chrono::milliseconds(std::min<std::uint64_t>(ends - now, 3'600'000)));
}

void Replica::on_identities_changed(const Context& context) {
  if (context.keys == nullptr) return;
  const trust::Records& records = context.keys->records;
  const auto is_limited = [&](wire::KeyId key) {
    return records.limited().contains(key) && !trust::allows_all_keys(records.holder(key)->certificate.role);
  };
  const bool has_limited = std::ranges::any_of(records.limited(), is_limited);
  store.keep_old_deletions(has_limited);
  // Of two members, each has nobody else to ask.
  const bool may_have_narrowed = has_limited && records.holders().size() > 2;
  store.second_opinion.set_narrowed(
      may_have_narrowed ? trust::narrowed_writers(records) : SecondOpinion::Narrowed(),
      context.after(context.config.serf.forget_after));
}

void Replica::look_for_missing_members(Context& context) {
  SecondOpinion& opinion = store.second_opinion;
  if (context.keys == nullptr || !opinion.awaits_missing_members(context.now.steady, store.known)) {
    missing_members = {};
  } else if (missing_members.are_all_back(context)) {
    opinion.on_all_back(context.now.steady);
  }
}

std::vector<std::string> Replica::expire(const Context& context) {
  std::vector<std::string> ended;
  store.expire(now_ms(context), ended);
  return ended;
}

void Replica::forget_clock(std::string_view member) { clock.forget(hash_of(member)); }

void Replica::on_clock(Context& context, const wire::KvView& theirs) {
  clock.compare(hash_of(theirs.sender), theirs.clock_ms, context.now);
  store.believe_until(clock.latest_of_most(context.now));
  warnings.on_view(context, clock, theirs);
}

void Replica::witness(const Context& context, const std::vector<wire::KvRecord>& records) {
  for (const wire::KvRecord& record : records) {
    if (record.time <= clock.latest(context.now)) clock.witness(record.time);
  }
}

void Replica::restore(const Context& context, const KvToKeep& kept) {
  store.history.restore(kept.former);
  for (const KeptKv& entry : kept.entries) {
    store.restore(entry);
    clock.witness(entry.version.time);
  }
  expire(context);  // what has ended while this node was down
  store.known.merge(kept.known, UINT64_MAX);
  store.known.raise_horizon(kept.horizon.value_or(0));
  // What waited for a second opinion is not saved, but a member that ends must still hear that it has arrived.
  for (const KeptKv& saved : kept.entries) {
    const Entry* entry = store.find(saved.key);
    if (entry != nullptr && store.second_opinion.is_awaited_for(saved.version.writer, store.known))
      store.make_known(*entry);
  }
  for (const KnownKv& known : kept.known)
    clock.witness(std::max(known.until, known.later.empty() ? 0 : known.later.back().time));
}

void Replica::forget_past_writers(Context& context) {
  store.known.trim(context.config.kv.past_writers_max);
  const std::vector<std::string> keys = store.take_ancient();
  if (keys.empty()) return;
  context.out.notify(
      {context.now,
       Warning{"a member has brought keys that are older than all deletions that the cluster "
               "remembers (kv.past_writers_max); they are kept, so delete them again if they had been deleted: " +
               base::listed(keys, kAncientKeysNamed)}});
}

void Replica::tell_view(Context& context, MemberId to, bool hurry, bool asks) const {
  wire::KvView view{self, store.tree().all().hash, store.known.hash(), hurry, now_ms(context)};
  view.entries = store.tree().all().count;
  view.asks = asks;
  view.settings = shared_settings.to_send();
  view.behind = newcomer.is_behind();
  view.has_all_proofs = has_all_proofs(context, store);
  context.out.send_bare(component::peer_of(context.members, to), view);
}

}  // namespace hearsay::services::kv
