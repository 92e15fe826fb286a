#include "services/rollout/ledger.h"

#include <algorithm>

#include "hearsay/kv_signed.h"
#include "services/kv/questions.h"
#include "services/rollout/first_version.h"
#include "services/rollout/late_ends.h"
#include "services/rollout/plan.h"
#include "services/rollout/untried_groups.h"
#include "services/rollout_keys.h"

namespace hearsay::services::rollout {
namespace {

// Without its members, which may be many.
Plan head_of_plan(const KvEntry& plan) {
  const std::size_t members = plan.value.find("\nmember");
  return decode<Plan>(members == std::string::npos ? plan.value : plan.value.substr(0, members + 1));
}

std::uint64_t began_ms_of(const KvEntry& plan) {
  const std::uint64_t written = unix_ms_of(plan.version.written());
  const std::uint64_t began = head_of_plan(plan).began_ms;
  return began == 0 ? written : std::min(began, written);
}

std::vector<WriteKv> split_into_writes(std::vector<KvChange> changes) {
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

std::string stored_orders(Orders orders) {
  for (const std::string& name : orders.skipped) orders.departed.erase(name);
  orders.skipped.insert(orders.departed.begin(), orders.departed.end());
  return encode(std::move(orders));
}

std::set<std::string> still_untried(const GoodVersion& good, const std::set<std::string>& tried) {
  std::set<std::string> names = good.untried_groups;
  for (const std::string& name : tried) names.erase(name);
  return names;
}

// The skips that an order adds. None: it is another order.
std::optional<Orders> new_skips(const Orders& before, const Orders& after) {
  Orders added{.skipped = after.skipped, .left_out = after.left_out};
  for (const std::string& name : before.skipped) added.skipped.erase(name);
  for (const std::string& name : before.left_out) added.left_out.erase(name);
  return added.skipped.empty() && added.left_out.empty() ? std::nullopt : std::optional(std::move(added));
}

// See Orders::departed.
std::set<std::string> departed_for_old_members(const Facts& facts, const Run& run, const Plan& plan) {
  const bool has_old_member = std::ranges::any_of(facts.members, [](const auto& member) {
    return member.second.is_known() && member.second.report.format < kReportFormat;
  });
  const std::string trial = run.trial();
  std::set<std::string> departed;
  for (const std::string& name : plan.gone) {
    const bool seems_crashed = has_old_member && facts.member(name).phase_in(trial) != Phase::waiting;
    if (seems_crashed || run.orders.departed.contains(name)) departed.insert(name);
  }
  return departed;
}

}  // namespace

std::string prefix_of_run(std::string_view key) {
  if (!is_rollout_key(key)) return {};
  const std::size_t end = key.find("///");
  if (end < kRolloutKeyPrefix.size()) return {};
  const std::string_view rest = key.substr(end);
  if (!rest.starts_with("///plan/") && !rest.starts_with("///halt/") && !rest.starts_with("///end/")) return {};
  return std::string(key.substr(0, end + 1).substr(kRolloutKeyPrefix.size()));
}

bool Ledger::has_key(std::string_view name) const {
  return name.starts_with(prefix_) || (is_rollout_key(name) && name.starts_with(key("")));
}

bool Ledger::has_keys_under(const std::string& folder) const {
  return !read(ListKv{.prefix = folder, .most = 1, .values = false}).empty();
}

bool Ledger::has_open_run() const {
  if (has_keys_under(key("halt/"))) return true;
  const std::string folder = key("plan/");
  const std::vector<KvEntry> all = read(ListKv{.prefix = folder, .values = false});
  const auto latest = std::ranges::max_element(all, {}, &KvEntry::version);
  return latest != all.end() && !read(ReadKv{key("end/" + latest->key.substr(folder.size()))});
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
  for (auto page = read(ListKv{prefix}); !page.empty() && values.error.empty();
       page = read(ListKv{prefix, page.back().key})) {
    for (KvEntry& entry : page) {
      if (prefix == prefix_) bytes += entry.value.size();
      if (entry.key.size() - prefix.size() > name_max)
        values.error = "a key is too long for a rollout: " + entry.key;
      values.latest = std::max(values.latest, entry.version);
      values.all.emplace_hint(values.all.end(), entry.key.substr(prefix.size()), std::move(entry.value));
    }
    if (bytes > kRolloutBytesMax || values.all.size() > kRolloutKeysMax)
      values.error = "the prefix has more than " + std::to_string(kRolloutKeysMax) + " keys or " +
                     std::to_string(kRolloutBytesMax >> 20) + " MiB";
  }
  return values;
}

Ledger::Values Ledger::good() const {
  Values values;
  for (auto& [name, value] : values_under(key("good/")).all) {
    unescape_copy(value);
    const auto parts = read_signed(value);
    const std::string plain(parts ? parts->value : value);
    const auto now = read(ReadKv{prefix_ + name});
    if ((now && now->value == plain) || read(kv::IsPermitted{prefix_ + name, value})) values.all[name] = plain;
  }
  return values;
}

bool Ledger::overlaps_any_rollout() const {
  for (std::size_t slash = prefix_.find('/'); slash != std::string::npos; slash = prefix_.find('/', slash + 1)) {
    if (has_keys_under(records_folder_of(prefix_.substr(0, slash + 1)))) return true;
  }
  return has_keys_under(std::string(kRolloutKeyPrefix) + prefix_);
}

ReadRolloutVersion::Answer Ledger::last_good() const {
  const auto last = record<GoodVersion>("last");
  for (const auto source : {&Ledger::present, &Ledger::good}) {
    Values values = (this->*source)();
    const bool is_good = last ? values.version() == last->version : !overlaps_any_rollout();
    if (is_good && !values.all.empty() && values.error.empty()) return std::move(values.all);
  }
  return std::nullopt;
}

std::set<std::string> Ledger::groups_in(const char* folder) const {
  std::set<std::string> groups;
  for (const KvEntry& entry : read(ListKv{key(folder)})) groups.merge(decode<GroupList>(entry.value).groups);
  return groups;
}

std::vector<LateEnd> Ledger::late_ends_in(const std::string& trial) const {
  std::vector<LateEnd> ends;
  for (const KvEntry& entry : read(ListKv{key(kLateEndsFolder)})) {
    auto end = decode<LateEnd>(entry.value);
    end.recorded_at = entry.version.written();
    if (end.trial == trial) ends.push_back(std::move(end));
  }
  return ends;
}

ReadUntriedGroups::Answer Ledger::untried_groups() const {
  const GoodVersion good = record<GoodVersion>("last").value_or(GoodVersion{});
  const auto plan = read(ReadKv{key("plan/" + good.run)});
  return {{std::from_range, still_untried(good, groups_in(kTriedGroupsFolder))},
          plan ? head_of_plan(*plan).stages : ""};
}

// Of two concurrent writes of the orders, one is lost. So each skip, halt and abort has a key of its own, too.
void Ledger::read_run(Run& run) const {
  run.orders = record<Orders>("orders/" + run.id).value_or(Orders{});
  for (const std::string& name : run.orders.departed) run.orders.skipped.erase(name);
  for (const KvEntry& entry : read(ListKv{key("orders/" + run.id + ".")})) {
    auto skip = decode<Orders>(entry.value);
    run.orders.skipped.merge(skip.skipped);
    run.orders.left_out.merge(skip.left_out);
  }
  for (const std::string& name : run.orders.recalled) run.orders.skipped.erase(name);
  // Release 0.4 only has "end/".
  std::vector<End> ends{record<End>("end/" + run.id).value_or(End{})};
  for (const KvEntry& entry : read(ListKv{key("halt/" + run.id + ".")})) ends.push_back(decode<End>(entry.value));
  // The orders may arrive later than the end of their attempt, or lose to a concurrent write.
  for (const End& end : ends) run.orders.attempt = std::max(run.orders.attempt, end.attempt);
  run.halt.reset();
  for (const End& end : ends) {
    const bool aborts = end.is_abort_in_force(run.orders);
    if (aborts) run.orders.is_aborted = true;
    if (aborts || (end.attempt == run.orders.attempt && !end.failure.empty())) run.halt = end;
  }
}

bool Ledger::was_written_since_orders(const Run& run) const {
  const KvVersion ordered = read(ReadKv{key("orders/" + run.id)}).value_or(KvEntry{}).version;
  const auto is_later = [&](const KvPasts::Past& past) {
    return !past.values.empty() && past.values.front().version > ordered;
  };
  for (ListKvHistory question{ordered.written(), prefix_};;) {
    const KvPasts page = read(question);
    if (std::ranges::any_of(page.keys, is_later)) return true;
    if (!page.after) return false;
    question.after = *page.after;
  }
}

// A version gets another run if news of a good version arrives late, for example after a partition. That is neither
// an order nor a new version, so its halt stands.
std::optional<End> Ledger::halt_of_other_run(const Run& run, const KvVersion& written) const {
  if (run.orders.attempt > 0) return std::nullopt;
  const std::string folder = key("halt/");
  for (const KvEntry& entry : read(ListKv{folder})) {
    if (entry.version < written || decode<End>(entry.value).version != run.version) continue;
    Run other{.id = entry.key.substr(folder.size(), entry.key.rfind('.') - folder.size())};
    read_run(other);
    if (other.halt) return other.halt;
  }
  return std::nullopt;
}

void Ledger::read_other_runs(Run& run, const KvVersion& written) const {
  run.other_trials.clear();
  run.other_order.clear();
  if (run.orders.attempt > 0) return;
  const std::string folder = key("plan/");
  KvVersion latest = written;
  for (const KvEntry& entry : read(ListKv{.prefix = folder, .values = false})) {
    Run other{.id = entry.key.substr(folder.size())};
    if (entry.version < written || other.id == run.id) continue;
    Plan plan = record<Plan>("plan/" + other.id).value_or(Plan{});
    if (plan.version != run.version) continue;
    read_run(other);
    run.other_trials.insert(other.trial());
    if (entry.version < latest) continue;
    latest = entry.version;
    run.other_order = std::move(plan.order);
  }
  // Wiped members may have taken it for a first version, which has no plan.
  Run first = first_run_of(run.version);
  read_run(first);
  if (first.id != run.id && !first.halt && first.orders.attempt == 0) run.other_trials.insert(first.trial());
}

// A run that was replaced before its end has only a plan, and a first version that was halted has only an end.
bool Ledger::has_run_besides(const Run& run) const {
  for (const std::string& folder : {key("plan/"), key("end/")}) {
    for (const KvEntry& entry : read(ListKv{.prefix = folder, .most = 2, .values = false})) {
      if (entry.key != folder + run.id) return true;
    }
  }
  return false;
}

bool Ledger::has_only_deletions_since(const std::string& good_version) const {
  const Values copy = good();
  return copy.version() == good_version && std::ranges::includes(copy.all, present().all);
}

void Ledger::read_records(Facts& facts, const KvVersion& written) const {
  const GoodVersion good = record<GoodVersion>("last").value_or(GoodVersion{});
  facts.good = {good.version, good.run};
  facts.present.id = id_of({facts.present.version, good.run});
  facts.once_good.clear();
  facts.has_other_run = has_run_besides(facts.present);
  for (const KvEntry& entry : read(ListKv{key("end/")})) {
    if (const End end = decode<End>(entry.value); end.failure.empty()) facts.once_good.insert(end.version);
  }
  facts.suspect_groups = groups_in(kSuspectGroupsFolder);
  facts.tried_groups = groups_in(kTriedGroupsFolder);
  facts.untried_groups = still_untried(good, facts.tried_groups);
  for (Run* run : {&facts.good, &facts.present}) {
    run->plan = record<Plan>("plan/" + run->id);
    read_run(*run);
    // The same values get the same run again, but `resume --all` was meant for one urgent write.
    if (run->orders.is_at_once && was_written_since_orders(*run)) run->orders.is_at_once = false;
    if (!run->halt && run->version == facts.present.version) run->halt = halt_of_other_run(*run, written);
  }
  facts.late_ends = late_ends_in(facts.good.trial());
  facts.good_hurried_at.reset();
  if (const auto orders = read(ReadKv{key("orders/" + good.run)}); orders && facts.good.orders.is_at_once)
    facts.good_hurried_at = orders->version.written();
  if (!facts.present.halt && !facts.is_present_good()) facts.present.halt = record<End>(kRestoringRecord);
  read_other_runs(facts.present, written);
  const bool has_no_places = facts.present.plan && facts.present.plan->order.empty();
  facts.only_deletes = has_no_places && has_only_deletions_since(facts.good.version);
}

std::vector<KvEntry> Ledger::plans() const {
  std::vector<KvEntry> all = read(ListKv{key("plan/")});
  for (KvEntry& plan : all) plan.key.erase(0, key("plan/").size());
  std::ranges::sort(all, std::greater(), &KvEntry::version);
  return all;
}

std::vector<Rollout::Past> Ledger::history(const Facts& facts, const Rollout& present) const {
  std::vector<Rollout::Past> history;
  for (const KvEntry& entry : plans()) {
    Run run{.id = entry.key};
    read_run(run);
    Rollout::Past past{head_of_plan(entry).version, WallTime(std::chrono::milliseconds(began_ms_of(entry)))};
    if (const auto end = run.halt ? run.halt : record<End>("end/" + run.id)) {
      // The version had passed all stages, and the crash of a late member does not make it a bad one.
      const bool is_late_silence = end->stage == 0 && end->is_by_silence;
      past.state = end->failure.empty() || is_late_silence ? Rollout::State::done : Rollout::State::halted;
      past.reason = (is_late_silence ? "later halted for late members: " : "") + end->failure;
    }
    // The record for release 0.4 keeps a late member's halt after an operator has ended it.
    if (run.id == facts.good.id && !run.halt) past = {past.version, past.began, Rollout::State::done, ""};
    if (run.orders.is_aborted) past.state = Rollout::State::aborted;
    if (run.id == facts.present.id) past = {past.version, past.began, present.state, present.reason};
    history.push_back(std::move(past));
  }
  return history;
}

KvChange Ledger::plan_change(const Run& run, Plan plan) const {
  const auto before = read(ReadKv{key("plan/" + run.id)});
  if (before) plan.began_ms = began_ms_of(*before);
  return {key("plan/" + run.id), encode(std::move(plan))};
}

std::vector<KvChange> Ledger::delete_old_runs(const Facts& facts) const {
  std::vector<KvChange> changes;
  const auto all = plans();
  for (std::size_t place = kRunsKept - 1; place < all.size(); ++place) {
    if (all[place].key == facts.good.id) continue;  // late members still follow it
    for (const char* kind : {"plan/", "orders/", "end/", "halt/"}) delete_folder(kind + all[place].key, changes);
  }
  return changes;
}

std::vector<KvChange> Ledger::copy_present() const {
  std::vector<KvChange> changes;
  auto copies = values_under(key("good/")).all;
  for (const auto& entry : present().all) {
    std::string value = read(ReadKvSiblings{prefix_ + entry.first, true}).at(0).value;
    escape_copy(value);
    if (const auto copy = copies.extract(entry.first); copy.empty() || copy.mapped() != value)
      changes.push_back({key("good/" + entry.first), std::move(value)});
  }
  for (const auto& entry : copies) changes.push_back({key("good/" + entry.first)});
  return changes;
}

KvChange Ledger::addition_to(const char* folder, const std::string& record) const {
  return {key(folder + id_of({record})), record};
}

void Ledger::add_groups(const char* folder, const std::set<std::string>& groups,
                        std::vector<KvChange>& changes) const {
  if (!groups.empty()) changes.push_back(addition_to(folder, encode(GroupList{groups})));
}

void Ledger::delete_folder(const std::string& folder, std::vector<KvChange>& changes) const {
  for (const KvEntry& entry : read(ListKv{.prefix = key(folder), .values = false})) changes.push_back({entry.key});
}

std::vector<WriteKv> Ledger::writes_for(const Facts& facts, const Run& run, const Verdict& verdict) const {
  std::vector<KvChange> changes;
  switch (verdict.due) {
    case Verdict::Due::nothing:
      break;
    case Verdict::Due::plan: {
      if (!run.plan) changes = delete_old_runs(facts);
      Plan plan = run.plan ? revise_plan(facts) : make_plan(facts);
      Orders orders = run.orders;
      orders.departed = departed_for_old_members(facts, run, plan);
      if (orders.departed != run.orders.departed)
        changes.push_back({key("orders/" + run.id), stored_orders(orders)});
      changes.push_back(plan_change(run, std::move(plan)));
      break;
    }
    case Verdict::Due::halt:
      changes = {{key("halt/" + run.trial()), encode(verdict.failure)},
                 {key("end/" + run.id), encode(verdict.failure)}};
      add_groups(kSuspectGroupsFolder, verdict.failure.suspect_groups, changes);
      break;
    case Verdict::Due::good:
      changes = copy_present();
      if (facts.good.version == run.version) break;  // only the copy needs a repair
      if (run.plan) {
        // The result names members and groups from the plan.
        if (Plan plan = revise_plan(facts); plan != run.plan) changes.push_back(plan_change(run, std::move(plan)));
        changes.push_back(
            {key("end/" + run.id), encode(End{run.orders.attempt, verdict.rollout.stage, "", run.version})});
      }
      delete_folder(kSuspectGroupsFolder, changes);  // their changes have passed now, or were taken back
      changes.push_back(
          {key("last"), encode(GoodVersion{run.version, run.id, groups_left_untried(facts, verdict.queue)})});
      delete_folder(kTriedGroupsFolder, changes);
      delete_folder(kLateEndsFolder, changes);
      break;
    case Verdict::Due::late_turns:
      // Not in "last", because that write could replace the record of a newer version.
      add_groups(kTriedGroupsFolder, newly_tried_groups(facts, verdict.queue), changes);
      for (const LateEnd& end : unrecorded_late_ends(facts))
        changes.push_back(addition_to(kLateEndsFolder, encode(end)));
      break;
  }
  return split_into_writes(std::move(changes));
}

WriteKv Ledger::write_for(const Run& before, const Run& after) const {
  std::vector<KvChange> changes{{key("orders/" + after.id), stored_orders(after.orders)}};
  if (after.plan && after.plan != before.plan) changes.push_back(plan_change(after, *after.plan));
  if (const auto skips = new_skips(before.orders, after.orders)) {
    const std::string text = encode(*skips);
    changes.push_back({key("orders/" + after.id + "." + id_of({text})), text});
  }
  // Also if it is repeated, because only a write with a halt gets the reserve of a full disk.
  if (after.halt && after.orders.is_aborted) {
    add_groups(kSuspectGroupsFolder, after.halt->suspect_groups, changes);
    End abort = *after.halt;
    abort.attempt = after.orders.attempt;
    abort.is_abort = true;
    changes.push_back({key("halt/" + after.trial() + "-abort"), encode(std::move(abort))});
  }
  return {std::move(changes)};
}

}  // namespace hearsay::services::rollout
