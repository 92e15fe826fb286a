// Once all nodes have joined, the first one moves the cluster to identities. All other features then run on them.
// Visitors come by an invitation.
#include <algorithm>

#include "base/base64.h"
#include "sim/cluster/agents.h"
#include "sim/driver/toy_identity.h"
#include "sim/features/feature.h"
#include "sim/features/roles.h"

namespace hearsay::sim {
namespace {

class Adopted final : public Feature {
 public:
  using Feature::Feature;

  void configure(Place place, Config& config) override {
    if (!agents_.plan().identities) return;
    config.crypto.keys = {Bytes(16, 1)};
    config.crypto.require_forward_secrecy = base::Rng(agents_.plan().seed).fork("strict").chance(0.5);
    if (agents_.is_visitor(place)) config.invitation = invitation_;
  }

  void on_notice(Place place, const Notice& notice) override {
    if (notice.as<SaveIdentity>() != nullptr) {
      const auto store = [this, place, file = agents_.node(place).read(ReadIdentityFile{})] {
        agents_.disk(place).directory.identity = file;
      };
      agents_.disk(place).write("identity", store, [this, place] { agents_.ask(place, IdentitySaved{}); });
    }
    if (place == 0 && agents_.plan().identities && !has_begun_ && notice.as<MemberChange>() != nullptr &&
        agents_.node(0).members().size() == agents_.plan().nodes) {
      has_begun_ = true;
      init({});
    }
  }

  // An operator would invite it again. Here it keeps its key, so that the other features can be judged as usual.
  void on_ended(Place place, bool) override { files_[place] = agents_.disk(place).directory.identity; }
  void on_directory_replaced(Place place, bool) override {
    if (!agents_.is_visitor(place)) agents_.disk(place).directory.identity = files_[place];
  }

  std::string disagreement(const std::vector<Place>& together) override {
    const auto is_closed = [this](Place place) { return agents_.node(place).read(ReadIdentities{}).required; };
    const bool agree = std::ranges::all_of(together, is_closed) || std::ranges::none_of(together, is_closed);
    return agree ? "" : "only some members require identities";
  }

 private:
  void init(Bytes signature) {
    const ToyIdentity crypto;
    agents_.ask(0, InitIdentities{{base::to_base64(crypto.signing_key(kToyOwner)), std::move(signature)}},
                [this, crypto](const CommandDone& done) {
                  const Bytes text = answer_in<InitIdentities>(done.answer).to_sign;
                  text.empty() ? adopt() : init(to_bytes(crypto.sign(kToyOwner, text)));
                });
  }

  // Repeated only until the faults begin.
  void adopt() {
    agents_.ask(0, AdoptMembers{}, [this](const CommandDone&) {
      if (agents_.clock() > Duration{}) return;
      agents_.ask(0, RequireIdentities{}, [this](const CommandDone& done) {
        if (done.error) return agents_.later(0, std::chrono::milliseconds(100), [this] { adopt(); });
        if (agents_.plan().limited_roles) limit_roles();
        if (has_fault(agents_.plan(), Fault::What::churn)) invite_visitors();
      });
    });
  }

  void limit_roles() {
    for (Place place = 1; place < agents_.plan().nodes; ++place) {
      agents_.ask(0, Certify{name_of(place), limited_role_of(agents_.plan(), {}, place)},
                  [this](const CommandDone& done) {
                    if (done.error) agents_.on_refused(0, *done.error);
                  });
    }
  }

  // A visitor that returns with an empty disk takes its name back.
  void invite_visitors() {
    Invite invite{.name = "n*", .uses = 1000, .lasts = std::chrono::days(30), .replace = true};
    if (agents_.plan().limited_roles) invite.role = {"visitor", {"kv:visits/*"}};
    agents_.ask(0, invite, [this](const CommandDone& done) {
      if (done.error) return agents_.on_refused(0, *done.error);
      invitation_ = answer_in<Invite>(done.answer).text;
    });
  }

  bool has_begun_ = false;
  std::string invitation_;
  std::map<Place, std::optional<Bytes>> files_;
};

}  // namespace

std::unique_ptr<Feature> identity_feature(Agents& agents) { return std::make_unique<Adopted>(agents); }

}  // namespace hearsay::sim
