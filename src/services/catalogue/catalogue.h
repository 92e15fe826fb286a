// The catalogue of services (hearsay/catalogue.h). Instances travel with the published values of their members
// (services/state), and this service keeps an index of them.
//
// When an instance goes out of service, the news is sent at once to some members, and they do the same, so that all
// know within milliseconds. When the machine of a member refuses the first connection, its instances are left out
// for a moment, although the membership still waits for a quick restart. A member that returns after a failure
// may no longer have its instances, so they stay out until its values arrive, at most for the same moment.
// catalogue/absences decides about the instances of a member that restarts in order. A node that
// hands a member's values to a newcomer also tells it if that member is paused, has stopped, or refuses.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/rng.h"
#include "hearsay/catalogue.h"
#include "services/catalogue/absences.h"
#include "services/catalogue/index.h"
#include "services/service.h"

namespace hearsay::services {

inline constexpr std::size_t kLossToldAtOnce = 6;
// Between two such messages, and between two notices for the same reason.
inline constexpr Duration kLossPause = std::chrono::milliseconds(25);
inline constexpr Duration kChangesPause = std::chrono::milliseconds(50);
// How long the instances of a member are left out after the first refusal. By then it has failed, or is back.
inline constexpr Duration kDoubted = std::chrono::seconds(2);
// The same where too few members may be left to confirm the crash.
inline constexpr Duration kUnconfirmedMax = std::chrono::seconds(12);

class Catalogue final : public Service {
 public:
  Catalogue(const Config& config, base::Rng rng) : self_(config.name), rng_(rng) {}

  void on_command(Context& context, CommandId id, const RegisterService& command);
  void on_command(Context& context, CommandId id, const DeregisterService& command);
  void on_command(Context& context, CommandId id, const PublishMemberChecks& command);
  std::vector<FoundInstance> read(const FindInstances& question, Time now) const;
  std::shared_ptr<const ServiceView> read(const ReadService& question, Time /*now*/) const {
    return index_.view(question.service);
  }
  ServiceList read(const ListServices& /*question*/, Time /*now*/) const { return index_.list(); }
  std::vector<FoundInstance> read(const ReadInstances& question, Time /*now*/) const {
    return index_.instances_of(question.member);
  }
  MemberFacts read(const ReadMemberFacts& question, Time /*now*/) const { return index_.facts_of(question.member); }
  std::uint64_t read(const ReadCatalogueVersion& /*question*/, Time /*now*/) const { return index_.version(); }

  void meet(ServiceRegistry& registry) override {
    registry_ = &registry;
    absences_.meet(registry);
  }
  ServiceRegistry::Reply on_own_query(Context& context, std::string_view asker, std::uint64_t ticket,
                                      std::string_view name, ByteView payload) override;
  void on_first_values(Context& context, std::string_view member, MemberId peer) override;
  void on_published(Context& context, std::string_view member, const std::vector<std::string>& keys) override;
  void on_zone_changed(Context& context) override;
  void on_outcome(Context& context, const component::Outcome& outcome) override;
  void on_connect_end(Context& context, StreamId stream, component::StreamEnd how) override;
  void on_identities_changed(Context& context) override;
  void on_time(Context& context) override;
  Time next_deadline() const override;
  void fill(NodeInfo& info) const override;
  void hash(component::HashArchive& archive) override {
    archive(index_, absences_, rng_, tell_, notice_);
    for (auto& doubt : doubts_) archive(doubt);
  }

 private:
  // Why the instances of a member are left out although it has not failed.
  struct Doubt {
    enum class Cause : std::uint8_t { refused, paused, returned, suspected, replaced };
    Cause cause = Cause::refused;
    Time since{};
    Time review{};
    bool awaits_new_run = false;  // a far member has returned with another run, whose values have not come yet
    template <class Archive>
    void fields(Archive& archive) {
      archive(cause, since, review);
    }
  };

  void begin_doubt(const Context& context, std::string_view member, Doubt::Cause cause);
  // Whether the member is still silent, so that its instances stay out after Doubt::review.
  static bool lasts(const Context& context, MemberId id, const Doubt& doubt);
  static bool lasts_in_own_zone(const Context& context, MemberId id, const Doubt& doubt);
  static bool lasts_in_other_zone(const Context& context, MemberId id, const Doubt& doubt);
  static bool is_unanswered(const table::Row& row, const Doubt& doubt);
  static bool is_worth_telling(const Context& context, MemberId id, const Doubt& doubt);
  void maybe_ask(Context& context, MemberId id, const Doubt& doubt);
  void doubt_returned(Context& context, const component::Outcome& joined);
  void doubt_former_owners(Context& context, const component::Outcome& joined);
  void on_accepted(Context& context, const component::Outcome& outcome);
  // Reads these keys again, of a member in the table.
  void update(Context& context, const std::string& member, const std::vector<std::string>& keys);
  bool admit_instance(Context& context, const std::string& member, const wire::Record* certificate,
                      const std::string& instance_id, const std::string& service) const;
  // What the table says about a member, together with what the member says itself.
  catalogue::Standing standing_of(const Context& context, MemberId id, MemberFacts facts) const;
  void review(Context& context, MemberId id);
  // Brings the index in line with absences_.
  void review_absences(Context& context);
  // Tells the application and other members what has changed.
  void spread(Context& context);
  void tell_at_once(Context& context);
  void tell_application(Context& context);

  const std::string self_;
  base::Rng rng_;
  ServiceRegistry* registry_ = nullptr;
  bool has_applied_roles_ = false;  // since identities are required
  catalogue::Index index_;
  catalogue::Absences absences_{index_};
  std::map<std::string, Doubt, std::less<>> doubts_;  // by member
  // The run tags of far members that are down, while their instances are those of that run.
  std::map<std::string, std::string, std::less<>> ended_runs_;
  std::set<std::string> changed_;  // services, not yet reported
  std::uint64_t changes_ = 0;
  Time told_{};
  Time tell_ = kNever;
  Time noticed_{};
  Time notice_ = kNever;
  std::vector<MemberId> picked_;  // reused buffer
};

}  // namespace hearsay::services
