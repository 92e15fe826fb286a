// The configuration that all members store completely (hearsay/kv.h). This class passes commands, messages and the
// time to the parts that do the work. A write passes through these:
//
//   writing.h         it waits for its turn, is checked, and gets its version and its proof (proof.h)
//   saving.h          the disk stores it. It is only applied and gossiped after that, so a crash undoes nothing
//                     that others know
//   replica.h         the entries of this node, and its clock
//   spreading.h       rumors carry it to the others, and comparisons find members that missed it
//   watches.h         the application is told
//   holder_queries.h  as are callers that wait for members to have it
//   hand_over.h       before this node ends, another member confirms it
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "hearsay/readiness.h"
#include "services/comparing.h"
#include "services/kv/hand_over.h"
#include "services/kv/holder_queries.h"
#include "services/kv/missing_proofs.h"
#include "services/kv/questions.h"
#include "services/kv/replica.h"
#include "services/kv/saving.h"
#include "services/kv/spreading.h"
#include "services/kv/watches.h"
#include "services/kv/writing.h"
#include "services/service.h"

namespace hearsay::services::kv {

class Kv final : public Service {
 public:
  Kv(const Config& config, base::Rng rng)
      : replica_(config, rng),
        writing_(replica_),
        saving_(config.kv),
        spreading_(replica_),
        holders_(replica_.store, saving_),
        hand_over_(replica_, rng.fork("hand_over")) {}

  void on_command(Context& context, CommandId id, const WriteKv& write);
  void on_command(Context& context, CommandId id, const WatchKv& watch) {
    watches_.add(context, replica_.store, id, watch);
  }
  void on_command(Context& context, CommandId id, const FindKvHolders& find) {
    holders_.on_command(context, id, find);
  }
  void on_command(Context& context, CommandId id, const CompareKv& compare) {
    holders_.on_command(context, id, compare);
  }
  void on_command(Context& context, CommandId id, const ResumeKvOverflow& command);
  void on_command(Context& context, CommandId id, const RepairKv& repair);
  void on_command(Context& context, CommandId id, const HandOverWrites& command) {
    hand_over_.on_command(context, id, command);
    continue_hand_over(context);
  }
  void on_command(Context& context, CommandId /*id*/, const ExpectRole& coming) {
    writing_.coming_role.expect(context.now.steady, coming.role);
  }
  // Commands of the driver.
  void on_command(Context& context, CommandId id, const KvKept& kept);
  void on_command(Context& context, CommandId id, const RestoreKv& restored);

  std::optional<KvEntry> read(const ReadKv& question, Time now) const;
  std::vector<KvEntry> read(const ReadKvSiblings& all, Time /*now*/) const {
    return replica_.store.siblings_of(all);
  }
  std::vector<KvEntry> read(const ListKv& some, Time /*now*/) const { return replica_.store.list(some); }
  KvPage read(const ReadKvPage& some, Time /*now*/) const { return replica_.store.page(some); }
  std::vector<KvUpdate> read(const ReadKvHistory& question, Time /*now*/) const {
    return replica_.store.history_of(question.key);
  }
  KvPasts read(const ListKvHistory& some, Time /*now*/) const { return replica_.store.changed_since(some); }
  ReadUnsavedKv::Answer read(const ReadUnsavedKv& /*question*/, Time /*now*/) const {
    return saving_.rest(replica_.store, writing_.life());
  }

  bool read(const ReadKvOverflow& /*question*/, Time /*now*/) const { return replica_.store.overflow.lasts(); }
  bool read(const IsComparingWith& question, Time /*now*/) const {
    return spreading_.repair().peer() == question.member;
  }
  Time read(const ReadLastComparison& /*question*/, Time /*now*/) const { return replica_.compared_at; }
  bool read(const IsComplete& /*question*/, Time /*now*/) const {
    return !replica_.newcomer.is_behind() && spreading_.repair().progress() == 100;
  }
  bool read(const IsPermitted& question, Time /*now*/) const {
    return replica_.store.is_permitted({.key = question.key, .value = question.value, .writer = {}});
  }
  bool read(const IsWaitingForDisk& question, Time /*now*/) const {
    return saving_.is_waiting(replica_.store, question.prefix);
  }
  bool read(const IsSavingForbiddenWrites& question, Time now) const;
  std::set<wire::KeyId> read(const ListProvers& question, Time now) const;

  void meet(ServiceRegistry& registry) override {
    registry_ = &registry;
    holders_.meet(registry);
  }
  bool on_withdraw(Context& context, CommandId command) override;
  ServiceRegistry::Reply on_own_query(Context& context, std::string_view asker, std::uint64_t ticket,
                                      std::string_view name, ByteView payload) override;
  bool on_message(Context& context, const Origin& origin, wire::HearsayType type, ByteView body) override;
  void on_stream_end(Context& context, StreamId stream, const std::string& why) override;
  void compare_with(Context& context, MemberId peer) override;
  Copy copy_from(Context& context, MemberId peer) override;
  void forget_copy() override { last_copy_ = {}; }
  void on_outcome(Context& context, const component::Outcome& outcome) override;
  void on_identities_changed(Context& context) override;
  void on_time(Context& context) override;
  Time next_deadline() const override;
  void on_reconfigured(const Config& config) override {
    if (replica_.store.overflow.lasts()) spreading_.compare_at_once();  // there may be room now
    replica_.store.configure(config.kv);
    replica_.shared_settings.configure(config.kv);
  }
  void fill(NodeInfo& info) const override;
  void hash(component::HashArchive& archive) override;

 private:
  // Starts waiting writes that can be done now.
  void write_waiting(Context& context);
  // Passes the next group to the disk, if there is one and the disk is free. Call at the end of an input, so that
  // all its changes are included.
  void save(Context& context);
  // A write of this node is on the disk. Applies it, gossips it, and ends its command.
  void finish(Context& context, const Write& write);
  // These entries were changed together.
  void on_changed(Context& context, std::vector<std::string> keys);

  bool has_first_copy(const Context& context) const;
  // Whether a new member must not take a copy of this store for the whole.
  bool may_lack_entries(const Context& context) const;
  // The results are those of Service::on_message: true if a request was answered, or this was the answer to ours.
  bool hear(Context& context, const Origin& origin, wire::HearsayType type, ByteView body);
  void hear_view(Context& context, const Origin& origin, ByteView body);
  void hear_news(Context& context, const Origin& origin, ByteView body);
  bool hear_ask(Context& context, const Origin& origin, ByteView body);
  bool hear_answer(Context& context, const Origin& origin, ByteView body);
  void on_answer(Context& context, const Origin& origin, wire::KvAnswer& answer, std::size_t bytes);
  void end_repair(Context& context, std::optional<Error> error);
  void tell_application(Context& context);
  void continue_hand_over(Context& context) {
    hand_over_.on_time(context, writing_.has_waiting() || saving_.has_writes());
  }

  ServiceRegistry* registry_ = nullptr;
  Replica replica_;
  Writing writing_;
  Saving saving_;
  Spreading spreading_;
  Watches watches_;
  HolderQueries holders_;
  HandOver hand_over_;
  LateSigning late_signing_;
  LastCopy last_copy_;
  ChangedKeys changed_;        // not yet reported to the application
  std::uint64_t changes_ = 0;  // number of all changes, also of those that are not named
  Time notice_ = kNever;       // when to tell the application
  Time ends_ = kNever;         // when the next entry expires
  std::uint64_t writes_ = 0;   // accepted since the start, from all nodes
};

}  // namespace hearsay::services::kv
