// What the router does in a cluster with identities.
#include "hearsay/catalogue.h"
#include "hearsay/kv.h"
#include "hearsay/leader.h"
#include "hearsay/rollouts.h"
#include "membership/engine/router.h"
#include "services/identity/service.h"

namespace hearsay::engine {
namespace {

std::vector<trust::Subject> subjects_of(const Ask& ask) {
  std::vector<trust::Subject> subjects;
  if (const auto* write = ask.as<WriteKv>()) {
    for (const KvChange& change : write->changes) subjects.push_back(trust::kv_subject(change.key));
  }
  if (const auto* control = ask.as<ControlRollout>()) subjects.push_back(trust::kv_subject(control->prefix));
  if (const auto* step = ask.as<StepRollout>()) subjects.push_back({trust::Resource::rollout, step->prefix});
  if (const auto* event = ask.as<FireEvent>()) subjects.push_back({trust::Resource::event, event->name});
  if (const auto* query = ask.as<Query>(); query != nullptr && !trust::is_query_for_all(query->name))
    subjects.push_back({trust::Resource::query, query->name});
  if (const auto* lead = ask.as<TakeLead>()) subjects.push_back({trust::Resource::leader, lead->name});
  return subjects;
}

}  // namespace

void Router::open_identity(const Resources& resources, Now now) {
  identity_ = services_.open_identity(config_, resources);
  if (identity_ == nullptr) return;
  links_ = std::make_unique<PairLinks>(*identity_, members_, envelope_, streams_, *scratch_);
  envelope_.pairs = &identity_->transport;
  identity_->transport.requires_sessions = config_.crypto.require_forward_secrecy;
  if (identity_->is_required() || !config_.invitation.empty()) use_pair_keys_only();
  if (!identity_->is_required()) return;
  required_ = identity_;
  announced_key_ = identity_->own_id();
  identity_->doubt_records(now.steady);
}

void Router::use_pair_keys_only() {
  envelope_.pairs_only = true;
  envelope_.keyring = {};
  unread_ = Unread(envelope_.keyring);
  // Queries may be as large as in release 0.4, and its rumors are passed on.
  rumors_.shrink_messages(rumor_bytes_max(envelope_, config_), wire::kSessionHeadExtraBytes);
  members_.allow_longer_meta(wire::kMarkedLinkKeyBytes + wire::kFactsMark.size() + wire::kProofBytes);
  for (const MemberId id : members_.order()) members_.heard_extension(id, true, true);
}

void Router::renew_link_key(Context& context) {
  const bool is_new = identity_->transport.on_time(context.now.steady);
  const ByteView meta = is_new ? members_.meta(members_.self()) : ByteView();
  if (!wire::link_key_in_meta(meta) || is_gone()) return;
  protocol_->set_meta(context, to_bytes(meta));
  drain(context);
}

void Router::apply_identities(Context& context) {
  if (std::exchange(identity_version_, identity_->version()) == identity_->version()) return;
  if (identity_->is_required()) {
    if (required_ == nullptr) use_pair_keys_only();
    context.keys = required_ = identity_;
    if (identity_->own_certificate() != nullptr && announced_key_ != identity_->own_id()) announce_new_key(context);
    drain(context);
    end_prunes_of_new_members();
    // Most changes are new members, which shut nobody out.
    const bool only_adds = std::ranges::all_of(identity_->records.changes(), &trust::Records::Change::is_new);
    if (!std::exchange(has_checked_members_, true) || !only_adds) remove_revoked(context);
  }
  services_.on_identities_changed(context);
  identity_->records.clear_changes();
  drain(context);
}

void Router::announce_new_key(Context& context) {
  const bool was_shut_out = std::exchange(announced_key_, identity_->own_id()) != 0;
  if (was_shut_out) forget_other_members(context);
  if (!is_gone()) protocol_->set_meta(context, to_bytes(members_.meta(members_.self())));
}

// Nobody has answered this node while it was shut out. So its verdicts are wrong, and the link keys may be old.
void Router::forget_other_members(Context& context) {
  const std::vector<MemberId> all(members_.order().begin(), members_.order().end());
  Evidence evidence;
  evidence.source = Evidence::Source::command;
  for (const MemberId id : all) {
    if (members_.is_self(id) || !members_.contains(id)) continue;
    context.submit({table::ForgetClaim{std::string(members_.name(id))}, evidence});
    drain(context);
  }
  rumors_.clear();
}

// A prune keeps late rumors out. But the facts of a new key are no late rumor, and its member may not live long
// enough to be asked first.
void Router::end_prunes_of_new_members() {
  for (const trust::Records::Change& change : identity_->records.changes()) {
    const wire::Record* member = change.is_new ? identity_->records.certificate(change.key) : nullptr;
    if (member != nullptr) members_.prunes().erase(member->name);
  }
}

void Router::remove_revoked(Context& context) {
  std::vector<std::string> names;
  for (const MemberId id : members_.order()) {
    if (!members_.is_self(id) && context.key_of(id) == 0) names.emplace_back(members_.name(id));
  }
  Evidence evidence;
  evidence.source = Evidence::Source::command;
  for (const std::string& name : names) {
    const MemberId id = members_.find(name);
    if (!id.valid()) continue;
    // It leaves first, so that whatever acts on a member's end hears of it.
    context.submit({table::DeadClaim{name, Incarnation{members_.row(id).incarnation}, name}, evidence,
                    table::Claim::Kind::known});
    drain(context);
    context.submit({table::ForgetClaim{name}, evidence});
    drain(context);
  }
  const auto is_void = [this](const Streams::Link& link, bool kept) {
    return link.seal.is_for_pair() ? identity_->records.certificate(link.seal.peer) == nullptr : kept;
  };
  for (const Streams::Event& end : streams_.close_if(is_void, scratch_->actions))
    end_stream(context, end, end.why, end.how);
}

void Router::compare_digest(Context& context, const Address& from, const wire::Sealer& sealer) {
  if (identity_->records.has_had(sealer.digest)) return identity_->confirm_records(context.now.steady, sealer.id);
  if (from.valid())
    services_.on_command(context, Ask(CommandId{}, services::identity::UnknownDigest{from, sealer}));
}

void Router::merge_held_table(Context& context) {
  const auto held = held_tables_.on_time(context);
  if (!held) return;
  if (identity_->records.certificate(held->event.sealer.id) != nullptr)
    return route_stream(context, held->event, true);
  if (component::is_outbound(held->event.stream)) end_stream(context, held->event, "it was revoked meanwhile");
}

bool Router::passes_link(Context& context, const Streams::Event& event) {
  if (event.ended || (!links_ && !event.clear)) return true;
  using Step = PairLinks::Step;
  const Step step = links_ ? links_->on_event(context.now.steady, event)
                           : Step{Step::close, "it requires an identity, and this node has none"};
  const bool ours = component::is_outbound(event.stream);
  if (step.what == Step::close) {
    close_answered(event.stream);
    Streams::Event refused = event;
    refused.error = step.error;
    if (ours) end_stream(context, refused, step.why);
  } else if (step.what == Step::deliver && event.sealer.id != 0) {
    const MemberId sender = members_.find(identity_->records.certificate(event.sealer.id)->name);
    compare_digest(context,
                   ours             ? event.peer
                   : sender.valid() ? members_.address(sender)
                                    : Address{},
                   event.sealer);
  }
  return step.what == Step::deliver;
}

std::optional<Error> Router::validate_role(const Ask& ask) const {
  if (const auto* query = ask.as<Query>(); query != nullptr && query->relays > 0)
    return Error{Errc::invalid_argument, "with identities, answers do not go through other members",
                 "ask without relays; silent members are asked again anyway"};
  auto subjects = subjects_of(ask);
  // A member registers its services before its invitation is accepted. They are listed if its role allows them.
  const auto* service = ask.as<RegisterService>();
  if (service != nullptr && identity_->records.holder(identity_->own_id()) != nullptr)
    subjects.push_back({trust::Resource::service, service->instance.service});
  return error_of_role(subjects);
}

std::optional<Error> Router::error_of_role(const std::vector<trust::Subject>& subjects) const {
  const wire::Record* own = identity_->own_certificate();
  if (own == nullptr) {
    if (subjects.empty()) return std::nullopt;
    if (identity_->records.holder(identity_->own_id()) != nullptr)
      return Error{Errc::wrong_state, "this member is revoked, so it may write nothing",
                   "stop it, empty its data directory, and invite it again", true};
    return Error{Errc::wrong_state, "this member has no identity yet",
                 config_.invitation.empty() ? "it needs an invitation from `hearsay invite`"
                                            : "wait until its invitation is accepted; its log says if that fails"};
  }
  for (const trust::Subject& subject : subjects) {
    const auto missing = trust::missing_permission(own->role, subject);
    if (!missing) continue;
    return Error{
        Errc::wrong_state,
        "the member " + own->name + " has the role " + own->role.name + ", which may not write \"" +
            scope_text(*missing) + "\"",
        "use another member, or run `hearsay identity certify " + own->name + " --role ROLE` on an admitter", true};
  }
  return std::nullopt;
}

Secrets Router::secrets() const {
  if (!envelope_.pairs_only)
    return {envelope_.keyring.keys(), envelope_.label, envelope_.verify_incoming, envelope_.verify_outgoing};
  PairSecrets pairs{&identity_->crypto, identity_->records.cluster(), identity_->own_id(),
                    identity_->secrets().exchange, config_.crypto.require_forward_secrecy};
  for (const auto& [key, holder] : identity_->records.holders()) {
    if (holder.is_valid()) pairs.peers.emplace_hint(pairs.peers.end(), key, holder.certificate.subject.exchange);
  }
  return {{}, envelope_.label, true, true, std::make_shared<const PairSecrets>(std::move(pairs))};
}

}  // namespace hearsay::engine
