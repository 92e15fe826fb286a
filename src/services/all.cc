// The list of all services, and what each handles. From a command in this list, an editor finds the service that
// handles it. A service without a method for one of its commands does not compile.
#include "services/aggregation/aggregation.h"
#include "services/catalogue/catalogue.h"
#include "services/coordinates/coordinates.h"
#include "services/events/events.h"
#include "services/identity/service.h"
#include "services/kv/service.h"
#include "services/leader/leader.h"
#include "services/queries/queries.h"
#include "services/readiness/readiness.h"
#include "services/rollout/service.h"
#include "services/service.h"
#include "services/state/service.h"
#include "services/voting/voting.h"

namespace hearsay::services {

namespace {

using wire::HearsayType;

template <class S, ServiceCommand T>
constexpr Handler handler() {
  if constexpr (ServiceQuestion<T>) {
    return {&typeid(T), nullptr, [](const Service& service, const std::any& question, Time now) {
              return std::any(std::in_place_type<typename T::Answer>,
                              static_cast<const S&>(service).read(*std::any_cast<T>(&question), now));
            }};
  } else {
    return {&typeid(T),
            [](Service& service, component::Context& context, const Ask& ask) {
              static_cast<S&>(service).on_command(context, ask.id, *ask.as<T>());
            },
            nullptr};
  }
}
template <class S, ServiceCommand... T>
constexpr std::array<Handler, sizeof...(T)> kHandlers{handler<S, T>()...};

template <class S>
std::unique_ptr<Service> make(const Config& config, base::Rng rng) {
  return std::make_unique<S>(config, rng);
}

bool always(const Config& /*config*/) { return true; }
// Probes measure round trips, and the heartbeat protocol has none.
bool has_probes(const Config& config) { return config.coordinates && config.family == Family::swim; }

// The entry of service S, which handles these commands and questions.
template <class S, ServiceCommand... T>
constexpr Entry entry(std::string_view name, Messages messages, bool (*is_on)(const Config&) = always) {
  return {name, kHandlers<S, T...>, messages, is_on, make<S>};
}

constexpr Entry kAll[] = {
    entry<StateService, WriteState, WatchState, ReadState, ReadStates, ReadStateOverflow>(
        "state", {HearsayType::state_hash, HearsayType::state_refused}),
    entry<Events, FireEvent, WatchEvent, HandOverEvents, SkipMissedEvents, ResumeEvents, ReadEvents,
          ReadEventProgress>("events",
                             {HearsayType::event_view, HearsayType::event_wanted, {HearsayType::serf_user_event}}),
    entry<Queries, Query, TakeQueries, AnswerQuery>(
        "queries", {HearsayType::query_ask,
                    HearsayType::query_answer,
                    {HearsayType::serf_query, HearsayType::serf_query_response, HearsayType::serf_relay}}),
    entry<Coordinates, ReadCoordinate, ReadRoundTrip, ReadNearest>("coordinates", {}, has_probes),
    entry<GossipAggregation, Tally>("tallies", {HearsayType::tally, HearsayType::tally}),
    entry<Catalogue, RegisterService, DeregisterService, PublishMemberChecks, FindInstances, ReadService,
          ListServices, ReadInstances, ReadMemberFacts, ReadCatalogueVersion>("catalogue", {}),
    entry<Leaders, TakeLead, StepDown, ReadLeader, ReadLeaders, ListLeaderAuthors>(
        "leader", {HearsayType::leader_view, HearsayType::leader_news}),
    entry<kv::Kv, WriteKv, WatchKv, FindKvHolders, CompareKv, RepairKv, HandOverWrites, KvKept, RestoreKv, ReadKv,
          ReadKvSiblings, ListKv, ReadKvPage, ReadKvHistory, ListKvHistory, ReadUnsavedKv, ReadKvOverflow,
          ResumeKvOverflow, kv::IsComplete, kv::ReadLastComparison, kv::IsComparingWith, kv::IsPermitted,
          kv::ListProvers, kv::IsWaitingForDisk, kv::ExpectRole, kv::IsSavingForbiddenWrites>(
        "kv", {HearsayType::kv_view, HearsayType::kv_answer}),
    entry<Voting, JoinElection, LeaveElection, VoteKept, ReadElections>(
        "voting", {HearsayType::vote_request, HearsayType::vote_answer}),
    entry<identity::IdentityService, InitIdentities, AdoptMembers, RequireIdentities, Invite, CancelInvitation,
          JoinByInvitation, Certify, Revoke, ChangeOwner, WatchIdentityChange, ReadIdentities, ReadIdentityRecords,
          UseInvitation, ListOwnIdentityChanges, ReadIdentityFile, IdentitySaved, identity::UnknownDigest,
          identity::StartIdentities>("identity", {HearsayType::identity_news, HearsayType::identity_coming_role}),
    entry<rollout::Rollouts, StepRollout, ControlRollout, ListRollouts, ReadRolloutVersion, ReadUntriedGroups,
          ReadRolloutParticipants, ResumeRolloutParticipants, HandOverRollouts, rollout::NoteRefusedStep>(
        "rollouts", {HearsayType::rollout_departures, HearsayType::rollout_hand_over}),
    entry<Readiness, AwaitReady, ReadCopyState, HasFirstCopy>("readiness", {}),
};

}  // namespace

std::span<const Entry> all() { return kAll; }

}  // namespace hearsay::services
