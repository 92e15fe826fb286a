// Identities (hearsay/identity.h). This class passes commands and messages to the parts beside it, and reports
// changes. The keys and records themselves are in membership/trust, because every component checks against them.
#pragma once

#include <memory>

#include "hearsay/hand_over.h"
#include "hearsay/node.h"
#include "services/identity/admitting.h"
#include "services/identity/adoption.h"
#include "services/identity/joining.h"
#include "services/identity/narrowing.h"
#include "services/identity/offers.h"
#include "services/identity/retiring.h"
#include "services/identity/signing.h"

namespace hearsay::services::identity {

// Why a node cannot start with this saved identity or invitation.
std::optional<Error> validate_start(const Config& config, const Resources& resources);

// The engine's report that a packet had a digest which this node has never had.
struct UnknownDigest {
  struct Answer {};
  Address from;
  wire::Sealer sealer;
};
struct StartIdentities {
  struct Answer {};
};

class IdentityService final : public Service {
 public:
  IdentityService(const Config& config, base::Rng rng) : self_(config.name), rng_(rng) {}
  // Null: this node cannot have an identity. REQUIRES: no validate_start.
  trust::Keys* open(const Config& config, const Resources& resources);

  template <class Command>
  void on_command(Context& context, CommandId id, const Command& command) {
    wall_offset_ = context.now.wall.time_since_epoch() - context.now.steady.time_since_epoch();
    parts_ ? run(context, id, command) : refuse(context, id, unable(context.config));
  }
  Identities read(const ReadIdentities& question, Time now) const;
  IdentityRecords read(const ReadIdentityRecords& question, Time now) const;
  Bytes read(const ReadIdentityFile& question, Time now) const;
  std::vector<std::string> read(const ListOwnIdentityChanges& /*question*/, Time /*now*/) const {
    return own_changes_;
  }

  void meet(ServiceRegistry& registry) override { registry_ = &registry; }
  ServiceRegistry::Reply on_own_query(Context& context, std::string_view asker, std::uint64_t ticket,
                                      std::string_view name, ByteView payload) override;
  bool on_message(Context& context, const Origin& origin, wire::HearsayType type, ByteView body) override;
  void on_stream_end(Context& context, StreamId stream, const std::string& why) override;
  void on_declined(Context& context, StreamId stream, const std::string& why) override;
  void on_resolved(Context& context, CallId call, const Resolved& resolved) override;
  void on_outcome(Context& context, const component::Outcome& outcome) override;
  void on_identities_changed(Context& context) override;
  void on_time(Context& context) override;
  Time next_deadline() const override;
  void fill(NodeInfo& info) const override;
  void hash(component::HashArchive& archive) override;

  static Error unable(const Config& config);

 private:
  struct Parts {
    trust::Keys keys;
    base::Rng rng;
    Saving saving{};
    Spreading spreading{keys, rng};
    Absences absences{};
    Invitations invitations{keys, absences};
    Admitting admitting{keys, invitations, saving, spreading};
    Joining joining{keys, saving, rng.fork("joining")};
    Retiring retiring{keys, absences, spreading, rng.fork("retiring")};
    Adoption adoption{keys, saving, spreading};
    Offers offers{keys, saving};
    Narrowing narrowing{keys.records};
  };

  void run(Context& context, CommandId id, const InitIdentities& init) {
    publish(context, id, sign(parts_->keys, context.config.name, init));
  }
  void run(Context& context, CommandId id, const Revoke& revoke);
  void run(Context& context, CommandId id, const Certify& certify);
  void run(Context& context, CommandId id, const ChangeOwner& change);
  void run(Context& context, CommandId id, const Invite& invite);
  void run(Context& context, CommandId id, const CancelInvitation& cancel);
  void run(Context& context, CommandId id, const JoinByInvitation& join) {
    parts_->joining.on_command(context, id, join.invitation);
  }
  void run(Context& context, CommandId id, const AdoptMembers&) {
    parts_->adoption.on_command(context, id, Adoption::Round::collect);
  }
  void run(Context& context, CommandId id, const RequireIdentities&) {
    parts_->adoption.on_command(context, id, Adoption::Round::require);
  }
  void run(Context& context, CommandId, const UnknownDigest& seen) {
    parts_->spreading.on_digest(context, seen.from, seen.sealer);
  }
  void run(Context& context, CommandId, const StartIdentities&);
  void run(Context& context, CommandId id, const UseInvitation& use) {
    parts_->joining.use_invitation(context, use.invitation);
    done<UseInvitation>(context, id, {});
  }
  void run(Context& context, CommandId id, const WatchIdentityChange& watch);
  void run(Context& context, CommandId id, const IdentitySaved& saved);
  void certify_with_nonce(Context& context, CommandId id, const Certify& certify);
  void publish(Context& context, CommandId id, const Result<Signed>& made);
  // Spreads a record that this member has made, and returns its ID.
  std::string announce(Context& context, const trust::Entry& entry);
  bool on_request(Context& context, const Origin& origin, wire::HearsayType type, ByteView body);
  bool on_answer(Context& context, const Origin& origin, wire::HearsayType type, ByteView body);
  void report_changes(Context& context);
  void drop_obsolete();

  std::string self_;
  const table::MemberTable* members_ = nullptr;  // from the start on
  std::vector<OldInvitation> old_invitations_;   // until the start
  base::Rng rng_;
  ServiceRegistry* registry_ = nullptr;
  std::unique_ptr<Parts> parts_;
  Duration wall_offset_{};
  std::vector<std::string> own_changes_;  // IDs of the latest ones
  bool is_invited_ = false;
  bool was_shut_out_ = false;
  std::uint64_t version_ = 0;
  IdentityKey reported_cluster_{};
  std::vector<std::string> reported_owners_;
  Time drop_at_ = kNever;
  std::uint64_t written_ = 0;  // the sequence number of the last record in the last write
  std::vector<std::pair<std::uint64_t, std::uint64_t>> watches_;  // of other members: the record, and the ticket
};

}  // namespace hearsay::services::identity
