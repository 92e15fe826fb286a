// A thief has a key with a limited role, and reads all datagrams. It lies with that key until long after an owner
// has revoked it. Checks "Identities and access" of docs/guarantees.md. The other features find the harm that its
// lies do to them.
#include <algorithm>
#include <map>
#include <set>

#include "base/base64.h"
#include "hearsay/catalogue.h"
#include "hearsay/events.h"
#include "hearsay/identity.h"
#include "hearsay/leader.h"
#include "hearsay/state.h"
#include "membership/engine/secrets.h"
#include "sim/cluster/agents.h"
#include "sim/forgery/thief.h"

namespace hearsay::sim {
namespace {

constexpr const char* kStolen = "stolen";
constexpr trust::SecretKeys kStolenKeys{{7}, {8}};
constexpr std::size_t kSeenMax = 256;

// The messages of any datagram between two members. A real thief could read only those of its own.
Thief::Messages overhear(ByteView datagram) {
  struct Eavesdropper final : wire::PairKeys {
    bool seal(const wire::Seal&, ByteView, Bytes&) override { return false; }
    wire::Decoded<wire::Sealer> open(ByteView bytes, wire::Binding, Bytes& plain) override {
      return wire::decode_pair_frame(bytes).map([&](const wire::PairFrame& frame) {
        plain = ToyAead::read_without_key(frame.nonce, frame.sealed);
        return wire::Sealer{};
      });
    }
  } eavesdropper;
  wire::Envelope envelope;
  envelope.pairs = &eavesdropper;
  envelope.pairs_only = true;
  wire::OpenedDatagram opened;
  Thief::Messages messages;
  if (!wire::open_datagram(envelope, datagram, opened)) return messages;
  for (const ByteView message : opened.messages) messages.push_back(to_bytes(message));
  return messages;
}

class Theft final : public Feature {
 public:
  explicit Theft(Agents& agents) : Feature(agents), rng_(base::Rng(agents.plan().seed).fork("theft")) {}

  void each_second() override {
    if (!agents_.plan().thief || (!thief_ && !steal())) return;
    for (Place place = 0; place < agents_.plan().nodes; ++place) {
      if (agents_.runs(place)) check(place);
    }
    // The cluster needs some quiet to agree.
    if (agents_.clock() + std::chrono::seconds(30) > agents_.plan().duration) {
      is_over_ = true;
      return;
    }
    const Place to = anyone();
    if (agents_.runs(to)) lie_to(to);
    if (agents_.runs(to) && rng_.chance(0.03)) revoke(to, {});
  }

  void on_datagram(Place from, Place to, ByteView bytes) override {
    if (!thief_ || is_over_) return;
    for (Bytes& message : overhear(bytes)) {
      send(from, mask_of(to), Thief::twisted(mask_of(to), message));
      if (seen_.size() < kSeenMax)
        seen_.emplace_back(from, std::move(message));
      else
        seen_[rng_.bounded(kSeenMax)] = {from, std::move(message)};
    }
  }

  void on_notice(Place place, const Notice& notice) override {
    if (const auto wiped = keys_since_wipe_.find(place);
        wiped != keys_since_wipe_.end() && notice.as<IdentityChanged>() != nullptr)
      wiped->second = agents_.node(place).read(ReadIdentities{}).own_key;
    if (!thief_) return;
    const auto* event = notice.as<UserEvent>();
    const auto* query = notice.as<QueryAsked>();
    const auto* kv = notice.as<KvChanged>();
    const auto* service = notice.as<ServiceChanged>();
    const auto* leader = notice.as<LeaderChanged>();
    const auto* member = notice.as<MemberChange>();
    if (member != nullptr && member->what == MemberChange::What::joined)
      forgotten_.erase({place, member->member.name});
    if (member != nullptr && member->what == MemberChange::What::forgotten &&
        member->evidence.source == Evidence::Source::own_timer)
      forgotten_.emplace(place, member->member.name);
    const auto is_forged = [](const std::string& name) { return name == "own" || name == "forbidden"; };
    if ((event != nullptr && is_forged(event->name)) || (query != nullptr && is_forged(query->name)) ||
        (kv != nullptr && std::ranges::any_of(kv->keys, is_forged)) ||
        (service != nullptr && is_forged(service->service)) ||
        (leader != nullptr && leader->leader.epoch >= Thief::kEpoch) ||
        (member != nullptr && member->member.tags.contains("forged")))
      agents_.found(place, "nobody accepts a forgery", describe(notice));
  }

  // The backup is from before the theft.
  void on_directory_replaced(Place place, bool) override {
    if (agents_.is_visitor(place)) keys_since_wipe_[place].clear();
    if (!thief_ || agents_.is_visitor(place)) return;
    agents_.set_identity_back(place, backups_[place]);
    saved_.erase(place);
  }

  std::string disagreement(const std::vector<Place>& together) override {
    if (!thief_) return {};
    const auto knows = [this](Place place) { return is_revoked_at(place); };
    const bool agree = std::ranges::all_of(together, knows) || std::ranges::none_of(together, knows);
    return agree ? "" : "only some members know of the revocation";
  }

 private:
  Place anyone() { return rng_.bounded(agents_.plan().nodes); }
  static Thief::Mask mask_of(Place place) { return {name_of(place), address_of(place)}; }

  bool steal() {
    backups_.clear();
    for (Place place = 0; place < agents_.plan().nodes; ++place) {
      if (!agents_.runs(place) || !agents_.node(place).read(ReadIdentities{}).required) return false;
      backups_.push_back(agents_.node(place).read(ReadIdentityFile{}));
    }
    thief_.emplace(crypto_, aead_, nonces_, backups_[0]);
    // Without a permission that release 0.4 lacks, the role would count as one of that release, and have `agent`.
    const Bytes admission = thief_->certificate(
        kStolenKeys, kStolen, {"own", {"event:own", "query:own", "kv:own", "leader:own", "rollout:own"}});
    const Bytes sealed = thief_->seal(name_of(1), agents_.node(1).read(engine::ReadLinkKey{}), admission);
    agents_.cluster().intrude(1, address_of(0), sealed);
    // The admitter's key is only borrowed for this. n1 must not keep sending to n0 in a session that n0 lacks.
    if (const auto link_key = agents_.node(0).read(engine::ReadLinkKey{}); link_key && !sealed.empty())
      agents_.cluster().intrude(1, address_of(0), thief_->refusal_of(sealed, *link_key));
    thief_->keys.set_own(kStolenKeys);
    return true;
  }

  // From its own address or the mask's, directly or as if through a gateway.
  void send(Place to, const Thief::Mask& as, const Thief::Messages& messages) {
    if (!agents_.runs(to)) return;
    for (const Bytes& bytes : messages) {
      const Bytes message = rng_.chance(0.3) ? Thief::relayed(as, name_of(to), bytes) : bytes;
      agents_.cluster().intrude(to, rng_.chance(0.5) ? as.address : self_.address,
                                thief_->seal(name_of(to), agents_.node(to).read(engine::ReadLinkKey{}), message));
    }
  }

  void lie_to(Place to) {
    const Thief::Mask other = mask_of(anyone());
    const WallTime now = agents_.cluster().now().wall;
    send(to, self_, thief_->writes(self_, "forbidden", now));
    send(to, other, thief_->writes(other, "forbidden", now));
    send(to, other, thief_->facts(other));
    send(to, self_, {thief_->certificate({{9}, {9}}, "invented"), thief_->revocation(other.name)});
    // Of a member that is up, a forged leave counts as an accusation, and a thief can make those.
    if (const auto victim = agents_.node(to).member(name_of(anyone())); victim && victim->status == Status::failed)
      send(to, other, thief_->removal(*victim, agents_.node(to).info().lamport));
    for (int left = 0; left < 4 && !seen_.empty(); ++left) {
      const auto& [from, message] = seen_[rng_.bounded(seen_.size())];
      if (is_revoked_at(to) || !revives_forgotten_member(to, message)) send(to, mask_of(from), {message});
    }
    if (!is_revoked_at(to)) return;
    send(to, self_, thief_->writes(self_, "own", now));
    send(to, self_, thief_->facts(self_));
  }

  // A key that is still valid can do that (SECURITY.md): the node has nothing left that shows the message to be
  // old.
  bool revives_forgotten_member(Place place, ByteView message) const {
    const auto decoded = wire::decode_datagram_message(message);
    const auto* alive = decoded ? std::get_if<wire::Alive>(&*decoded) : nullptr;
    return alive != nullptr && forgotten_.contains({place, std::string(alive->node)});
  }

  void revoke(Place place, Bytes signature) {
    const OwnerSignature owner{base::to_base64(crypto_.signing_key(kToyOwner)), std::move(signature)};
    agents_.ask(place, Revoke{kStolen, owner}, [this, place](const CommandDone& done) {
      if (done.error) return;
      const Bytes text = answer_in<Revoke>(done.answer).to_sign;
      if (!text.empty()) return revoke(place, to_bytes(crypto_.sign(kToyOwner, text)));
      agents_.say(place, "has revoked the stolen key");
      saved_.insert(place);
    });
  }

  bool is_revoked_at(Place place) const {
    return std::ranges::any_of(agents_.node(place).read(ReadIdentities{}).members, [](const Identity& identity) {
      return identity.revoked && identity.name == kStolen;
    });
  }

  // A visitor that returns with an empty disk has a new key, and its admitter revokes the old one.
  bool has_been_replaced(const Identity& identity) const {
    return std::ranges::any_of(keys_since_wipe_, [&](const auto& visitor) {
      return name_of(visitor.first) == identity.name && visitor.second != identity.key;
    });
  }

  void check(Place place) {
    for (const Identity& identity : agents_.node(place).read(ReadIdentities{}).members) {
      if (identity.name == "invented" ||
          (identity.revoked && identity.name != kStolen && !has_been_replaced(identity)))
        agents_.found(place, "only admitters and owners admit and revoke", identity.name);
    }
    if (saved_.contains(place) && !is_revoked_at(place)) agents_.found(place, "a revocation stays", kStolen);
  }

  base::Rng rng_;
  ToyIdentity crypto_;
  ToyAead aead_;
  SeededNonces nonces_{rng_.fork("nonces")};
  const Thief::Mask self_{kStolen, address_of(kClusterNodesMax)};
  std::optional<Thief> thief_;
  std::vector<Bytes> backups_;
  std::vector<std::pair<Place, Bytes>> seen_;          // messages, with their senders
  std::set<Place> saved_;                              // they have the revocation on their disks
  std::map<Place, std::string> keys_since_wipe_;       // of visitors that have lost a disk; empty: it has none yet
  std::set<std::pair<Place, std::string>> forgotten_;  // by whom, and who
  bool is_over_ = false;
};

}  // namespace

std::unique_ptr<Feature> theft_feature(Agents& agents) { return std::make_unique<Theft>(agents); }

}  // namespace hearsay::sim
