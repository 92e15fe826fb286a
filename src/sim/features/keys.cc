// Operators rotate, install, use and remove keys, often two of them at once. Checks "Rotation of a shared key" of
// docs/guarantees.md: a known member keeps the keys that it needs, unless a command has named it; and a rotation
// can always be finished.
//
// Members that were named, or that nobody knew, get a keyring file from the operator as soon as they need it.
// Keyring files are kept apart from the data directory, so they survive its loss.
#include <algorithm>
#include <map>
#include <set>

#include "hearsay/keys.h"
#include "membership/engine/secrets.h"
#include "sim/cluster/agents.h"

namespace hearsay::sim {
namespace {

class KeyChanges final : public Feature {
 public:
  explicit KeyChanges(Agents& agents) : Feature(agents) {
    base::Rng rng = base::Rng(agents.plan().seed).fork("keys");
    if (!has_fault(agents.plan(), Fault::What::keys)) return;
    first_ = {make_key(rng)};
    if (rng.chance(0.4)) first_.push_back(make_key(rng));
  }

  void configure(Place, Config& config) override {
    if (!first_.empty()) config.crypto.keys = first_;
  }

  void on_ended(Place place, bool) override {
    if (first_.empty()) return;
    commands_.erase(place);
    files_[place] = on_disk(place);
    // As in on_notice, a member that waits for its keyring is already known to be locked out.
    if (files_[place] != in_memory(place) && !given_.contains(place)) on_change(place, Keyring(files_[place]));
    // Its reload has not succeeded, and it may have overwritten the file, so the operator copies that again.
    if (const auto given = given_.extract(place)) write_file(place, given.mapped());
  }

  void on_directory_replaced(Place place, bool) override {
    if (files_.contains(place)) write_file(place, files_[place]);
  }

  bool act(const Fault& fault, base::Rng rng) override {
    if (fault.what != Fault::What::keys) return false;
    const Keyring held = keys_of(fault.place);
    const Bytes& key = held[rng.bounded(held.size())];
    Order order{KeyAction::install, key};
    Order rival{KeyAction::install, make_key(rng), true};
    if (const double draw = rng.unit(); draw < 0.5) {
      order = {KeyAction::install, draw < 0.4 ? make_key(rng) : key, true};
    } else if (draw < 0.65) {
      order.key = make_key(rng);
    } else {
      order = {draw < 0.85 ? KeyAction::use : KeyAction::remove, held.back()};
      rival = {draw < 0.85 ? KeyAction::remove : KeyAction::use, held.back()};
    }
    order.force = rng.chance(0.2);
    give(fault.place, order);
    const Place other = rng.bounded(agents_.plan().nodes);
    if (rng.chance(0.5) && agents_.runs(other))
      agents_.later(other, rng.within(std::chrono::milliseconds(500)),
                    [this, other, rival] { give(other, rival); });
    return true;
  }

  void on_notice(Place place, const Notice& notice) override {
    if (const auto* named = notice.as<MembersLeftOut>()) {
      for (const LeftOutMember& member : named->members) {
        protected_.erase(member.name);
        named_.insert(member.name);
      }
    }
    if (const auto* change = notice.as<MemberChange>()) follow_end(place, change->member);
    const auto* changed = notice.as<KeysChanged>();
    if (changed != nullptr && changed->action != KeyAction::install && !given_.contains(place))
      on_change(place, in_memory(place));
  }

  std::string disagreement(const std::vector<Place>& together) override {
    // Finishing a rotation takes time after the end of the plan.
    if (first_.empty() || together.empty() || agents_.plan().patience == Duration{}) return {};
    const Keyring only{keys_of(together.front()).front()};
    const auto other = std::ranges::find_if(together, [&](Place place) { return keys_of(place) != only; });
    if (other == together.end()) return {};
    if (commands_.empty()) start(together.front(), {KeyAction::install, only.front(), true, true});
    return "the rotation of keys cannot be finished on " + name_of(*other);
  }

 private:
  using Keyring = std::vector<Bytes>;
  using Names = std::set<std::string>;
  struct Order {
    KeyAction action = KeyAction::install;
    Bytes key;
    bool rotates = false;
    bool force = false;
  };

  static Bytes make_key(base::Rng& rng) {
    Bytes key(16);
    for (auto& byte : key) byte = static_cast<std::uint8_t>(rng.next());
    return key;
  }
  static bool can_talk(const Keyring& first, const Keyring& second) {
    return std::ranges::count(first, second.front()) != 0 && std::ranges::count(second, first.front()) != 0;
  }

  bool is_up(Place place) { return place < agents_.cluster().size() && agents_.cluster().is_up(place); }
  Keyring in_memory(Place place) const { return agents_.node(place).read(engine::ReadSecrets{}).keys; }
  Keyring on_disk(Place place) {
    const auto& saved = agents_.disk(place).directory.keys;
    return saved ? saved->keys : first_;
  }
  Keyring keys_of(Place place) {
    if (given_.contains(place)) return given_[place];
    return is_up(place) ? in_memory(place) : on_disk(place);
  }

  // An ephemeral agent has said that it will never return. So it needs no key once it has left, or once its process
  // has ended and others have given its place away.
  void follow_end(Place observer, const Member& member) {
    if (member.is_self) gone_for_good_.erase(observer);
    if (member.status != Status::left) return;
    for (Place place = 0; place < agents_.cluster().size(); ++place) {
      if (name_of(place) == member.name && agents_.config(place).ephemeral && (member.is_self || !is_up(place)))
        gone_for_good_.insert(place);
    }
  }

  // The other members that this node lists and that have not left, and those that it misses since its start.
  void add_known(Place place, Names& names) const {
    for (const Member& member : agents_.node(place).members()) {
      if (!member.is_self && member.status != Status::left) names.insert(member.name);
    }
    for (const FormerMember& member : agents_.node(place).info().missed) names.insert(member.name);
  }
  // This member, those that it knows, those that they know, and so on. One that a command has named as left out
  // has told it nothing.
  Names known_through(const std::string& member) {
    Names names{member};
    for (std::size_t before = 0; before != names.size();) {
      before = names.size();
      for (Place place = 0; place < agents_.cluster().size(); ++place) {
        if (is_up(place) && names.contains(name_of(place)) && !named_.contains(name_of(place)))
          add_known(place, names);
      }
    }
    return names;
  }
  void protect_only(const Names& names) {
    std::erase_if(protected_, [&](const std::string& name) { return !names.contains(name); });
  }
  Names known_to_any() {
    Names names;
    for (Place place = 0; place < agents_.cluster().size(); ++place) {
      if (is_up(place)) add_known(place, names);
    }
    return names;
  }

  // The operator keeps to the manual's limits: a forced command runs alone, and no agent is asked that belongs to
  // another cluster than some running one, as after the loss of its data directory. No design can do without these:
  // force means to go on without answers, also of a rival, and two clusters exchange no message at all.
  void give(Place place, const Order& order) {
    if (!commands_.empty() && (order.force || is_forced_)) return;
    Names reached{name_of(place)};
    add_known(place, reached);
    for (Place other = 0; other < agents_.cluster().size(); ++other) {
      if (is_up(other) && reached.contains(name_of(other))) add_known(other, reached);
    }
    for (Place other = 0; other < agents_.cluster().size(); ++other) {
      if (is_up(other) && !reached.contains(name_of(other))) return;
    }
    start(place, order);
  }

  void start(Place place, const Order& order) {
    // A forced command cannot learn what the members know that it leaves out.
    Names known = order.force ? Names() : known_to_any();
    add_known(place, known);
    known.insert(name_of(place));
    if (commands_.empty()) {
      protected_ = known;
      named_.clear();
    }
    commander_ = place;
    protect_only(known);
    is_forced_ = order.force;
    commands_.insert(place);
    agents_.say(place, std::string("is told to ") + (order.rotates ? "rotate to" : name_of(order.action)) +
                           " the key " + key_fingerprint(order.key) + (order.force ? ", by force" : ""));
    const auto make = [&](CommandId id) -> Command {
      if (order.rotates) return Ask(id, RotateKeys{order.key, order.force});
      return ManageKeys{id, order.action, order.key, order.force};
    };
    agents_.command(place, make, [this, place](const CommandDone&) { commands_.erase(commands_.find(place)); });
  }

  // This member has begun to use a key, or has removed one.
  void on_change(Place changed, const Keyring& keys) {
    // A member that was left out may still act on an old query. The others do not follow it.
    if (changed != commander_ && named_.contains(name_of(changed))) {
      if (!can_talk(keys, keys_of(commander_))) hand_over(changed, keys_of(commander_));
      return;
    }
    // An agent that was pruned while it was cut off may know further members. No design could name those: no
    // message from them or about them reaches anybody whom the command can ask.
    Names known = known_through(name_of(commander_));
    known.merge(known_through(name_of(changed)));
    protect_only(known);
    for (Place place = 0; place < nodes_in_all(agents_.plan()); ++place) {
      if (place == changed || can_talk(keys, keys_of(place))) continue;
      if (protected_.contains(name_of(place)) && !gone_for_good_.contains(place)) {
        agents_.found(place, "no member is locked out without being named",
                      "it cannot talk to " + name_of(changed) + " any more");
        continue;
      }
      hand_over(place, keys);
    }
  }

  void hand_over(Place place, const Keyring& keys) {
    write_file(place, keys);
    if (!is_up(place)) return;
    given_[place] = keys;
    agents_.later(place, {}, [this, place] { reload(place); });
  }

  void write_file(Place place, Keyring keys) {
    agents_.disk(place).directory.keys = saving::SavedKeys{keys, first_};
    files_[place] = std::move(keys);
  }

  // A node refuses it while it leaves, or saves a change of its own. That change overwrites the file, so the
  // operator copies the file again for each attempt.
  void reload(Place place) {
    if (!given_.contains(place)) return;
    write_file(place, given_[place]);
    agents_.ask(place, TakeKeys{given_[place]}, [this, place](const CommandDone&) {
      if (!given_.contains(place)) return;
      if (given_[place] == in_memory(place)) return void(given_.erase(place));
      agents_.later(place, std::chrono::seconds(1), [this, place] { reload(place); });
    });
  }

  Keyring first_;                   // what all agents are configured with; empty: the plan has no keys
  std::map<Place, Keyring> files_;  // of agents that have ended, or were given one
  std::map<Place, Keyring> given_;  // to running agents that have not reloaded it yet
  std::multiset<Place> commands_;   // where key commands run
  bool is_forced_ = false;          // the latest of them
  Place commander_ = 0;             // where it was given
  Names named_;                     // by these commands
  Names protected_;                 // known since these commands began, and not named by them
  std::set<Place> gone_for_good_;   // see follow_end
};

}  // namespace

std::unique_ptr<Feature> key_feature(Agents& agents) { return std::make_unique<KeyChanges>(agents); }

}  // namespace hearsay::sim
