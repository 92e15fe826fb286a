#include "services/rollout/ledger.h"

#include <algorithm>

#include "base/hash.h"
#include "hearsay/kv_signed.h"
#include "services/kv/questions.h"

namespace hearsay::services::rollout {
namespace {

// It stands before a signed value in the copy, where the signature does not fit the key.
constexpr char kEscape = '=';

}  // namespace

std::string Ledger::Values::version() const {
  base::Hasher hasher;
  for (const auto& [name, value] : all) {
    hasher.add(name);
    hasher.add(value);
  }
  return all.empty() ? "" : digits_of(hasher.value());
}

template <class Record>
std::optional<Record> Ledger::record(const std::string& rest) const {
  const auto entry = read(ReadKv{key(rest)});
  return entry ? std::optional(decode<Record>(entry->value)) : std::nullopt;
}

Ledger::Values Ledger::values_under(const std::string& prefix) const {
  Values values;
  std::size_t bytes = 0;
  const std::size_t name_max = kKvKeyBytesMax - key("good/").size();
  for (auto page = read(ListKv{prefix}); !page.empty() && values.fault.empty();
       page = read(ListKv{prefix, page.back().key})) {
    for (KvEntry& entry : page) {
      if (prefix == prefix_) bytes += entry.value.size();
      if (entry.key.size() - prefix.size() > name_max)
        values.fault = "a key is too long for a rollout: " + entry.key;
      values.latest = std::max(values.latest, entry.version);
      values.all.emplace_hint(values.all.end(), entry.key.substr(prefix.size()), std::move(entry.value));
    }
    if (bytes > kRolloutBytesMax || values.all.size() > kRolloutKeysMax)
      values.fault = "the prefix has more than " + std::to_string(kRolloutKeysMax) + " keys or " +
                     std::to_string(kRolloutBytesMax >> 20) + " MiB";
  }
  return values;
}

Ledger::Values Ledger::good() const {
  Values values;
  for (auto& [name, value] : values_under(key("good/")).all) {
    if (value.starts_with(kEscape)) value.erase(0, 1);
    const auto parts = read_signed(value);
    const std::string plain(parts ? parts->value : value);
    const auto now = read(ReadKv{prefix_ + name});
    if ((now && now->value == plain) || read(kv::IsPermitted{prefix_ + name, value})) values.all[name] = plain;
  }
  return values;
}

void Ledger::read_records(Facts& facts) const {
  facts.good = record<Good>("last").value_or(Good{});
  const std::string run = facts.run();
  facts.plan = record<Plan>("plan/" + run);
  facts.orders = record<Orders>("orders/" + run).value_or(Orders{});
  facts.end = record<End>("end/" + run);
}

std::vector<KvEntry> Ledger::plans() const {
  std::vector<KvEntry> all = read(ListKv{key("plan/")});
  for (KvEntry& one : all) one.key.erase(0, key("plan/").size());
  std::ranges::sort(all, std::greater(), &KvEntry::version);
  return all;
}

std::vector<Rollout::Past> Ledger::history(const Facts& facts, const Rollout& present) const {
  std::vector<Rollout::Past> history;
  for (const KvEntry& plan : plans()) {
    Rollout::Past past{decode<Plan>(plan.value.substr(0, plan.value.find("\nmember") + 1)).version,
                       plan.version.written()};
    if (const auto end = record<End>("end/" + plan.key)) {
      past.state = end->failure.empty() ? Rollout::State::done : Rollout::State::halted;
      past.reason = end->failure;
    }
    if (record<Orders>("orders/" + plan.key).value_or(Orders{}).is_aborted) past.state = Rollout::State::aborted;
    if (plan.key == facts.run() && past.state != present.state)
      past = {past.version, past.began, present.state, present.reason};
    history.push_back(std::move(past));
  }
  return history;
}

std::vector<KvChange> Ledger::copy_present() const {
  std::vector<KvChange> changes;
  auto copies = values_under(key("good/")).all;
  for (const auto& entry : present().all) {
    std::string value = read(ReadKvSiblings{prefix_ + entry.first, true}).at(0).value;
    if (value.starts_with(kEscape) || read_signed(value)) value.insert(value.begin(), kEscape);
    if (const auto copy = copies.extract(entry.first); copy.empty() || copy.mapped() != value)
      changes.push_back({key("good/" + entry.first), std::move(value)});
  }
  for (const auto& entry : copies) changes.push_back({key("good/" + entry.first)});
  return changes;
}

std::vector<WriteKv> Ledger::writes_for(const Facts& facts, const Verdict& verdict) const {
  const std::string run = facts.run();
  End end{facts.orders.attempt, verdict.rollout.stage};
  std::vector<KvChange> changes;
  if (verdict.due == Verdict::Due::plan) {
    changes.push_back({.key = key("plan/" + run), .value = encode(make_plan(facts)), .if_version = ""});
    const auto old = plans();
    for (std::size_t place = kRunsKept - 1; place < old.size(); ++place) {
      for (const char* kind : {"plan/", "orders/", "end/"}) {
        if (const auto entry = read(ReadKv{key(kind + old[place].key)})) changes.push_back({entry->key});
      }
    }
  } else if (verdict.due == Verdict::Due::halt) {
    end.failure = verdict.rollout.reason;
    changes.push_back({key("end/" + run), encode(end)});
  } else {
    changes = copy_present();
    if (facts.plan) changes.push_back({key("end/" + run), encode(end)});
    if (facts.good.version != facts.version) changes.push_back({key("last"), encode(Good{facts.version, run})});
  }
  std::vector<WriteKv> writes;
  std::size_t bytes = 0;
  for (KvChange& change : changes) {
    const std::size_t size = change.key.size() + (change.value ? change.value->size() : 0);
    if (writes.empty() || writes.back().changes.size() == kKvChangesMax || bytes + size > kKvWriteBytesMax) {
      writes.emplace_back();
      bytes = 0;
    }
    bytes += size;
    writes.back().changes.push_back(std::move(change));
  }
  return writes;
}

}  // namespace hearsay::services::rollout
