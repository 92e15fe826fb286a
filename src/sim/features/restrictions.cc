// Owners revoke members, change their roles and replace each other, on any node and through all faults. The members
// do not run, so other features are not disturbed. Checks that restrictions only accumulate (docs/guarantees.md).
#include <algorithm>
#include <map>

#include "base/base64.h"
#include "hearsay/identity.h"
#include "membership/engine/secrets.h"
#include "sim/cluster/agents.h"
#include "sim/forgery/thief.h"

namespace hearsay::sim {
namespace {

constexpr std::uint8_t kAbsentMembers = 6;
constexpr std::uint8_t kOwnerKeys = 5;
// None for keys, because an admitter waits with retiring a writer for longer than most plans last.
constexpr const char* kPermissions[] = {"event:a", "event:b", "agent"};
// Stands for the membership itself, which a revocation takes away.
constexpr const char* kMembership = "its identity";

class Restrictions final : public Feature {
 public:
  explicit Restrictions(Agents& agents)
      : Feature(agents), rng_(base::Rng(agents.plan().seed).fork("restrictions")) {}

  // So that revoked members are retired, and their revocations dropped.
  void configure(Place, Config& config) override {
    if (is_drawn()) config.limits.past_identities_max = 2;
  }

  void each_second() override {
    if (!is_drawn() || (!has_begun_ && !begin())) return;
    for (const Restriction& restriction : restrictions_) {
      if (agents_.runs(restriction.place) && is_lifted(restriction, restriction.place))
        agents_.found(restriction.place, "a restriction stays", restriction.member + " has " + restriction.taken);
    }
    // The cluster needs some quiet to agree.
    if (agents_.clock() + std::chrono::seconds(30) > agents_.plan().duration) return;
    if (const Place place = rng_.bounded(agents_.plan().nodes); agents_.runs(place) && rng_.chance(0.3))
      change(place);
  }

  // The backup is from before all changes. What only this node knew is lost with its disk.
  void on_directory_replaced(Place place, bool) override {
    if (!has_begun_ || agents_.is_visitor(place)) return;
    agents_.set_identity_back(place, backups_[place]);
    std::erase_if(restrictions_, [&](const Restriction& restriction) { return restriction.place == place; });
  }

  std::string disagreement(const std::vector<Place>& together) override {
    if (!has_begun_) return {};
    for (const Place place : together) {
      if (view_of(place) != view_of(together.front()))
        return name_of(place) + " has other identities than " + name_of(together.front());
    }
    return {};
  }

 private:
  // An operator was told on this node that the member has lost something.
  struct Restriction {
    Place place = 0;
    std::string member;
    std::string taken;
  };

  bool is_drawn() const { return agents_.plan().identities && !agents_.plan().thief; }
  static std::string absent_member(std::uint64_t number) { return "absent-" + std::to_string(number); }
  static IdentityKey owner_secret(std::uint64_t number) {
    return number == 0 ? kToyOwner : IdentityKey{static_cast<std::uint8_t>(number), 0, 0, 1};
  }
  std::string public_key(const IdentityKey& secret) const { return base::to_base64(crypto_.signing_key(secret)); }

  // The first admitter certifies the absent members.
  bool begin() {
    backups_.clear();
    for (Place place = 0; place < agents_.plan().nodes; ++place) {
      if (!agents_.runs(place) || !agents_.node(place).read(ReadIdentities{}).required) return false;
      backups_.push_back(agents_.node(place).read(ReadIdentityFile{}));
    }
    Thief admitter(crypto_, aead_, nonces_, backups_[0]);
    const MemberRole role{"first", {std::begin(kPermissions), std::end(kPermissions)}};
    for (std::uint8_t number = 0; number < kAbsentMembers; ++number) {
      const Bytes news = admitter.certificate({{number, 0, 0, 2}, {number}}, absent_member(number), role);
      agents_.cluster().intrude(1, address_of(0),
                                admitter.seal(name_of(1), agents_.node(1).read(engine::ReadLinkKey{}), news));
    }
    // A retirement needs an admitter that has given a number.
    agents_.ask(0, Invite{"nobody"});
    return has_begun_ = true;
  }

  std::optional<Identity> identity_at(Place place, const std::string& member) const {
    const std::vector<Identity> all = agents_.node(place).read(ReadIdentities{}).members;
    const auto found = std::ranges::find(all, member, &Identity::name);
    return found == all.end() || found->revoked ? std::nullopt : std::optional(*found);
  }
  bool has(Place place, const std::string& member, const std::string& what) const {
    const auto identity = identity_at(place, member);
    const auto grants = [&](const std::string& permission) { return permission == "*" || permission == what; };
    return identity && (what == kMembership || std::ranges::any_of(identity->role.write, grants));
  }
  bool is_lifted(const Restriction& restriction, Place place) const {
    return has(place, restriction.member, restriction.taken);
  }
  std::string view_of(Place place) const {
    const Identities all = agents_.node(place).read(ReadIdentities{});
    std::string view;
    for (const std::string& owner : all.owners) view += owner;
    for (const Identity& identity : all.members) {
      if (identity.revoked) continue;
      view += " " + identity.name;
      for (const std::string& permission : identity.role.write) view += "," + permission;
    }
    return view;
  }

  void change(Place place) {
    const IdentityKey owner = owner_secret(rng_.bounded(kOwnerKeys));
    const std::string other_owner = public_key(owner_secret(rng_.bounded(kOwnerKeys)));
    const std::string member = absent_member(rng_.bounded(kAbsentMembers));
    // Mostly one of the present owners, as this node sees them.
    const auto owners = agents_.node(place).read(ReadIdentities{}).owners;
    const IdentityKey signer = std::ranges::count(owners, public_key(owner)) > 0 ? owner : kToyOwner;
    if (const double draw = rng_.unit(); draw < 0.2) {
      sign(place, signer, ChangeOwner{ChangeOwner::Action::add, other_owner}, "adds an owner", {}, {});
    } else if (draw < 0.35) {
      sign(place, signer, ChangeOwner{ChangeOwner::Action::remove, other_owner}, "removes an owner", {}, {});
    } else if (draw < 0.55) {
      sign(place, signer, Revoke{member}, "revokes " + member, {{place, member, kMembership}}, {});
    } else {
      give_role(place, signer, member);
    }
  }

  void give_role(Place place, const IdentityKey& signer, const std::string& member) {
    MemberRole role{"drawn", {}};
    std::vector<Restriction> taken;
    std::vector<Restriction> given_back;
    std::string text = "allows " + member + " only";
    for (const std::string permission : kPermissions) {
      const bool is_given = rng_.chance(0.6);
      if (is_given) role.write.push_back(permission);
      if (is_given) text += " " + permission;
      // Only an operator who sees that a permission is missing can mean to give it back.
      if (is_given != has(place, member, permission))
        (is_given ? given_back : taken).push_back({place, member, permission});
    }
    // Every other owner runs a program for release 0.4, which brings no nonce.
    const std::uint64_t nonce = ++roles_given_ % 2 == 0 ? roles_given_ : 0;
    sign(place, signer, Certify{.member = member, .role = role, .nonce = nonce}, text, std::move(taken),
         given_back);
  }

  template <class Command>
  void sign(Place place, const IdentityKey& signer, Command command, const std::string& text,
            std::vector<Restriction> taken, const std::vector<Restriction>& given_back) {
    // Already now, because the change may take effect even if the node crashes before it answers.
    for (const Restriction& given : given_back) {
      ++times_given_[{given.member, given.taken}];
      std::erase_if(restrictions_, [&](const Restriction& held) {
        return held.member == given.member && held.taken == given.taken;
      });
    }
    const auto on_saved = [this, place, text, taken, before = times_given_](const CommandDone& done) mutable {
      if (done.error) return;
      agents_.say(place, text);
      for (const Restriction& restriction : taken) {
        const std::pair key(restriction.member, restriction.taken);
        if (times_given_[key] == before[key]) restrictions_.push_back(restriction);
      }
    };
    command.owner = {public_key(signer)};
    agents_.ask(place, command, [=, this](const CommandDone& done) mutable {
      const Bytes to_sign = done.error ? Bytes() : answer_in<Command>(done.answer).to_sign;
      if (to_sign.empty()) return;
      command.owner.signature = to_bytes(crypto_.sign(signer, to_sign));
      agents_.ask(place, command, on_saved);
    });
  }

  base::Rng rng_;
  ToyIdentity crypto_;
  ToyAead aead_;
  SeededNonces nonces_{rng_.fork("nonces")};
  bool has_begun_ = false;
  std::vector<Bytes> backups_;
  std::vector<Restriction> restrictions_;
  std::map<std::pair<std::string, std::string>, unsigned> times_given_;  // by member and permission
  std::uint64_t roles_given_ = 0;
};

}  // namespace

std::unique_ptr<Feature> restriction_feature(Agents& agents) { return std::make_unique<Restrictions>(agents); }

}  // namespace hearsay::sim
