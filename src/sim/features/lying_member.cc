// A thief controls a running member with a limited role, and lies on its streams. In comparisons it offers
// forbidden writes (theft.cc notices them), and keeps back what it wrote with a wider role (kv.cc notices the
// loss). In tables it removes members that have failed.
#include <algorithm>
#include <map>
#include <set>

#include "hearsay/identity.h"
#include "hearsay/kv.h"
#include "sim/cluster/agents.h"
#include "sim/forgery/stream_forger.h"
#include "sim/forgery/thief.h"

namespace hearsay::sim {
namespace {

class LyingMember final : public Feature {
 public:
  explicit LyingMember(Agents& agents) : Feature(agents), rng_(base::Rng(agents.plan().seed).fork("liar")) {}

  void provide(Place place, Resources& resources) override {
    if (!agents_.plan().thief || !agents_.plan().limited_roles || place != liar_) return;
    resources.aead = &forger_;
    agents_.cluster().on_stream_write = [this](Place from, Place to, Bytes& bytes) {
      if (from == liar_ && is_lying_ && agents_.cluster().is_up(to))
        forger_.rewrite(bytes, [&](const wire::StreamMessage& message) { return lie_to(to, message); });
    };
  }

  void each_second() override {
    for (auto& [name, back_for] : removed_)
      back_for =
          is_alive_everywhere(name) || back_for > kNewsTravelsMax ? back_for + std::chrono::seconds(1) : Duration{};
    if (!agents_.plan().thief || !agents_.plan().limited_roles) return;
    if (!thief_ && agents_.runs(liar_) && agents_.node(liar_).read(ReadIdentities{}).required)
      thief_.emplace(crypto_, cipher_, nonces_, agents_.node(liar_).read(ReadIdentityFile{}));
    // The cluster needs some quiet to agree.
    is_lying_ = thief_ && agents_.clock() + std::chrono::seconds(30) <= agents_.plan().duration && !has_only_copy();
  }

  // A node that starts knows of no return yet, so an earlier leave is true news for it.
  void on_started(Place) override {
    for (auto& [name, back_for] : removed_) back_for = {};
  }

  void on_directory_replaced(Place, bool) override { is_lying_ = is_lying_ && !has_only_copy(); }

  // Also judges the removals that theft.cc forges.
  void on_notice(Place place, const Notice& notice) override {
    using What = MemberChange::What;
    using Source = Evidence::Source;
    const auto* change = notice.as<MemberChange>();
    if (change == nullptr || !agents_.plan().thief) return;
    if (change->what != What::leaving && change->what != What::left && change->what != What::forgotten) return;
    const Source source = change->evidence.source;
    if (source == Source::command || source == Source::own_timer || source == Source::moved)
      removed_[change->member.name] = {};
    const auto removal = removed_.find(change->member.name);
    if (removal == removed_.end() || removal->second > kNewsTravelsMax)
      agents_.found(place, "only a member itself, a timer or a permitted operator removes it", describe(notice));
  }

 private:
  // The news of a removal may travel for a while after its member has returned.
  static constexpr Duration kNewsTravelsMax = std::chrono::seconds(15);

  // Of a write that it would keep back. No design could save that one: the thief may just as well erase its disk.
  bool has_only_copy() {
    const auto withdrawn = agents_.withdrawn_keys.find(liar_);
    if (withdrawn == agents_.withdrawn_keys.end()) return false;
    const auto saved_at = [&](Place place) {
      const auto saved = agents_.disk(place).directory.kv.all();
      const auto entry = std::ranges::find(saved->entries, kOperatorKeys[withdrawn->second], &KeptKv::key);
      return entry == saved->entries.end() ? KvVersion{} : entry->version;
    };
    const KvVersion own = saved_at(liar_);
    for (Place place = 0; place < agents_.plan().nodes; ++place) {
      if (place != liar_ && saved_at(place) >= own) return false;
    }
    return own.writer == name_of(liar_);
  }

  bool is_alive_everywhere(const std::string& name) const {
    bool runs = false;
    for (Place place = 0; place < agents_.cluster().size(); ++place) {
      if (!agents_.cluster().is_up(place)) continue;
      const auto member = agents_.node(place).member(name);
      // The news may wait in the socket of a process that is paused.
      if (!agents_.runs(place) || !member || member->status != Status::alive) return false;
      runs = runs || member->is_self;
    }
    return runs;
  }

  std::optional<Bytes> lie_to(Place to, const wire::StreamMessage& message) {
    if (!std::holds_alternative<wire::PushPull>(message) && !std::holds_alternative<wire::User>(message))
      return std::nullopt;
    // It breaks the role that the receiver knows of. What that role allows is no lie.
    const std::vector<Identity> known = agents_.node(to).read(ReadIdentities{}).members;
    const auto own = std::ranges::find(known, name_of(liar_), &Identity::name);
    if (own == known.end() || own->role == MemberRole{}) return std::nullopt;
    // Its member cannot read the answer to a request that was changed, so most messages stay as they are.
    const bool adds_lies = rng_.chance(0.3);
    if (std::holds_alternative<wire::PushPull>(message))
      return adds_lies ? thief_->table_with_removals(message, failed_at(to)) : std::nullopt;
    // It gains nothing by keeping back what the receiver has, and would lose the countersignatures for it.
    if (!adds_lies && entries_hash_at(to) == entries_hash_at(liar_)) return std::nullopt;
    return thief_->comparison_with_lies(message, own->name, own->role, adds_lies ? "forbidden" : "",
                                        agents_.cluster().now().wall);
  }

  std::uint64_t entries_hash_at(Place place) const { return agents_.node(place).info().of<KvFigures>().hash; }

  std::set<std::string> failed_at(Place place) const {
    std::set<std::string> names;
    for (const Member& member : agents_.node(place).members()) {
      // It may say of itself that it has left.
      if (member.status == Status::failed && member.name != name_of(liar_)) names.insert(member.name);
    }
    return names;
  }

  const Place liar_ = liar_of(agents_.plan());
  base::Rng rng_;
  ToyIdentity crypto_;
  ToyAead cipher_;
  SeededNonces nonces_{rng_.fork("nonces")};
  StreamForger forger_{cipher_};
  std::optional<Thief> thief_;
  bool is_lying_ = false;
  std::map<std::string, Duration> removed_;  // for a good reason; and for how long all have had it back
};

}  // namespace

std::unique_ptr<Feature> lying_member_feature(Agents& agents) { return std::make_unique<LyingMember>(agents); }

}  // namespace hearsay::sim
