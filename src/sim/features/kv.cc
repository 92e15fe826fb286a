// Operators write the shared configuration, sometimes with --wait. Checks "The key-value store" of
// docs/guarantees.md.
#include "hearsay/kv.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "sim/checkers/keys_in_doubt.h"
#include "sim/cluster/agents.h"
#include "sim/features/roles.h"

namespace hearsay::sim {

namespace {

class KvFeature final : public Feature {
 public:
  using Feature::Feature;

  bool act(const Fault& fault, base::Rng rng) override {
    if (fault.what != Fault::What::kv || !agents_.plan().data_dirs) return false;
    write(fault.place, rng);
    return true;
  }

  void on_started(Place place) override {
    Holder& member = members_[place];
    member.repairs = false;
    for (const Change& change : member.safe) {
      if (const auto wrong = loss_of(change, place); !wrong.empty())
        agents_.found(place, "a write that was answered or confirmed survives a restart", wrong);
    }
    const Versions history = history_of(place);
    for (const auto& value : std::exchange(member.history, {})) {
      if (!history.contains(value))
        agents_.found(place, "the history survives an orderly restart",
                      text_of(value.first, value.second) + " is lost");
    }
  }

  void on_ended(Place place, bool in_order) override {
    members_[place].ended = agents_.cluster().elapsed();
    KvDisk& disk = agents_.disk(place).directory.kv;
    if (in_order) {
      members_[place].history = history_of(place);
      if (const auto rest = agents_.node(place).read(ReadUnsavedKv{})) {
        disk.keep(*rest);
        if (agents_.cluster().on_disk) agents_.cluster().on_disk(place, rest.get());
      }
    }
    const auto kept = disk.all();  // has writes that were not answered
    for (const KeptKv& entry : kept->entries) {
      if (!entry.value || entry.ends_ms != 0) note_end(entry.key, entry.version);
    }
  }

  void on_directory_replaced(Place place, bool /*by_backup*/) override {
    members_[place] = {.directory_since = agents_.cluster().elapsed()};
  }

  void on_notice(Place place, const Notice& notice) override {
    in_doubt_.on_notice(agents_.config(place), notice);
    const auto* part = std::get_if<PartOfAnswer>(&notice.body);
    const auto wait = part == nullptr ? waits_.end() : waits_.find(part->id.value);
    const auto* reply = wait == waits_.end() ? nullptr : std::any_cast<QueryReply>(&part->part);
    if (reply == nullptr || reply->is_ack) return;
    for (Place holder = 0; holder < agents_.cluster().size(); ++holder) {
      Holder& member = members_[holder];
      if (name_of(holder) != reply->from || member.directory_since >= wait->second.began) continue;
      for (const Change& change : wait->second.changes) member.safe.push_back({change.key, change.version});
    }
  }

  void on_input(Place place) override {
    if (written_ == 0) return;
    if (version_at(place, kKeys[0]) != version_at(place, kKeys[1]))
      agents_.found(place, "the changes of one write become visible together", "pair/a and pair/b differ");
  }

  void each_second() override {
    if (written_ == 0) return;
    std::vector<Place> running;
    for (Place place = 0; place < agents_.cluster().size(); ++place) {
      if (agents_.runs(place)) running.push_back(place);
    }
    for (const Place place : running) repair_if_outdated(place, running);
    const bool is_quiet = agents_.clock() >= agents_.plan().duration;
    seconds_apart_ = is_quiet && have_met_and_differ(running) ? seconds_apart_ + 1 : 0;
    if (seconds_apart_ == kSecondsApartMax)
      agents_.found(running.front(), "members agree on the shared configuration soon", "they still differ");
  }

  std::string disagreement(const std::vector<Place>& together) override {
    for (const Place holder : together) {
      for (const Change& change : members_[holder].safe) {
        for (const Place place : together) {
          if (const auto wrong = loss_of(change, place); !wrong.empty())
            return name_of(place) + ": " + wrong + ", although " + name_of(holder) + " had it on its disk";
        }
      }
    }
    return {};
  }

 private:
  static constexpr const auto& kKeys = kOperatorKeys;
  static constexpr int kSecondsOutdated = 10;
  static constexpr int kSecondsApartMax = 120;

  using Versions = std::set<std::pair<std::string, KvVersion>>;
  struct Change {
    std::string key;
    KvVersion version;
    std::optional<KvEntry> replaced{};  // what its writer had
  };
  struct Holder {
    Duration directory_since{};
    Duration ended{};            // its last run
    std::vector<Change> safe{};  // it has said that these are on its disk
    Versions history{};          // at its orderly end
    int seconds_outdated = 0;
    bool repairs = false;
  };
  struct Wait {
    Duration began{};
    std::vector<Change> changes;
  };

  static std::string text_of(const std::string& key, const KvVersion& version) {
    return key + " of " + to_string(version);
  }

  std::optional<KvVersion> version_at(Place place, const std::string& key) const {
    const auto entry = agents_.node(place).read(ReadKv{key});
    return entry ? std::optional(entry->version) : std::nullopt;
  }

  Versions history_of(Place place) const {
    Versions values;
    for (const char* key : kKeys) {
      for (const KvUpdate& update : agents_.node(place).read(ReadKvHistory{key})) {
        if (update.value) values.emplace(key, update.version);
      }
    }
    return values;
  }

  void note_end(const std::string& key, const KvVersion& version) { ends_[key] = std::max(ends_[key], version); }

  // What is wrong if this node should have the change; empty: nothing.
  std::string loss_of(const Change& change, Place place) {
    const auto held = version_at(place, change.key);
    if (change.replaced && held == change.replaced->version)
      return in_doubt_.has(change.key) ? "" : text_of(change.key, *held) + " has come back";
    if (held && *held >= change.version) return {};
    // After a deletion is forgotten, an older write that its writer never saw may still arrive.
    const bool may_be_forgotten = agents_.cluster().elapsed() >= agents_.plan().config.kv.tombstone_age;
    if (ends_[change.key] >= change.version && (!held || may_be_forgotten)) return {};
    return text_of(change.key, change.version) + " is lost";
  }

  void write(Place place, base::Rng& rng) {
    std::size_t picked = rng.bounded(kKeys.size());
    while (!may_write(agents_.plan(), agents_.withdrawn_keys, place, picked)) picked = (picked + 1) % kKeys.size();
    const std::vector<std::string> keys =
        picked < 2 ? std::vector<std::string>{kKeys[0], kKeys[1]} : std::vector<std::string>{kKeys[picked]};
    KvChange change;
    if (!version_at(place, keys.front()) || rng.chance(0.6)) {
      change.value = std::to_string(++written_);
      if (rng.chance(0.1)) change.value->resize(rng.bounded(16384), 'v');
      if (rng.chance(0.1)) change.ttl = std::chrono::seconds(1 + static_cast<std::int64_t>(rng.bounded(60)));
    }
    std::vector<KvChange> asked;
    std::vector<Change> changes;
    for (const std::string& key : keys) {
      change.key = key;
      asked.push_back(change);
      changes.push_back({key, {}, agents_.node(place).read(ReadKv{key})});
    }
    const bool ends = !change.value || change.ttl != Duration{};
    const bool waits = rng.chance(0.5);
    agents_.say(place, (change.value ? "writes " : "deletes ") + keys.front());
    agents_.ask(place, WriteKv{std::move(asked)}, [this, place, changes, ends, waits](const CommandDone& done) {
      if (const auto* version = std::any_cast<KvVersion>(&done.answer))
        on_written(place, changes, *version, ends, waits);
      if (done.error && done.error->code != Errc::not_found) agents_.on_refused(place, *done.error);
    });
  }

  void on_written(Place place, std::vector<Change> changes, const KvVersion& version, bool ends, bool waits) {
    for (Change& change : changes) {
      change.version = version;
      if (change.replaced && change.replaced->version >= version)
        agents_.found(place, "a write is later than what its writer had seen", text_of(change.key, version));
      if (ends) note_end(change.key, version);
      members_[place].safe.push_back(change);
    }
    if (waits) waits_[agents_.ask(place, FindKvHolders{version}).value] = {agents_.cluster().elapsed(), changes};
  }

  // If this node keeps a value for a while that a running member has replaced or deleted, an operator runs `kv
  // repair` with that member. One comparison must remove the value.
  void repair_if_outdated(Place place, const std::vector<Place>& running) {
    Holder& member = members_[place];
    for (const Place writer : running) {
      for (const Change& change : members_[writer].safe) {
        if (in_doubt_.has(change.key)) continue;
        if (!change.replaced || change.replaced->ends || version_at(place, change.key) != change.replaced->version)
          continue;
        if (++member.seconds_outdated >= kSecondsOutdated && !member.repairs) repair(place, writer, change);
        return;
      }
    }
    member.seconds_outdated = 0;
  }

  void repair(Place place, Place writer, const Change& change) {
    members_[place].repairs = true;
    members_[place].seconds_outdated = 0;
    const Duration began = agents_.cluster().elapsed();
    agents_.ask(place, RepairKv{name_of(writer)}, [this, place, writer, change, began](const CommandDone& done) {
      members_[place].repairs = false;
      if (done.error || members_[writer].directory_since >= began || members_[writer].ended >= began) return;
      // The repair itself may have put the key in doubt, which the operator is then told.
      if (version_at(place, change.key) == change.replaced->version && !in_doubt_.has(change.key)) {
        agents_.found(
            place, "a deleted key does not come back",
            text_of(change.key, change.replaced->version) + " stays after a repair with " + name_of(writer));
      }
    });
  }

  bool have_met_and_differ(const std::vector<Place>& running) const {
    const auto sees = [&](Place first, Place second) {
      const auto seen = agents_.node(first).member(name_of(second));
      return seen && seen->status == Status::alive && !seen->unreachable_since;
    };
    std::map<Place, std::uint64_t> hashes;
    for (const Place place : running) {
      const std::uint64_t hash = agents_.node(place).info().of<KvFigures>().hash;
      for (const auto& [other, its] : hashes) {
        if (its != hash && sees(place, other) && sees(other, place)) return true;
      }
      hashes[place] = hash;
    }
    return false;
  }

  std::map<Place, Holder> members_;
  std::map<std::string, KvVersion> ends_;  // by key: the latest deletion, or value with a time to live
  std::map<std::uint64_t, Wait> waits_;    // by command
  KeysInDoubt in_doubt_;
  std::uint64_t written_ = 0;
  int seconds_apart_ = 0;
};

}  // namespace

std::unique_ptr<Feature> kv_feature(Agents& agents) { return std::make_unique<KvFeature>(agents); }

}  // namespace hearsay::sim
