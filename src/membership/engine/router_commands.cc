// Commands: checks what must hold before a component gets them.
#include <algorithm>
#include <utility>

#include "base/types/ephemeral.h"
#include "hearsay/keys.h"
#include "hearsay/leader.h"
#include "hearsay/rollouts.h"
#include "hearsay/voting.h"
#include "membership/engine/router.h"
#include "services/rollout/refused_step.h"
#include "services/service.h"
#include "settings/node_settings.h"
#include "wire/serf.h"

namespace hearsay::engine {

namespace {

Error gone(std::string cure) { return {Errc::wrong_state, "this node is leaving or has left", std::move(cure)}; }

Error no_shared_key() {
  return {Errc::wrong_state, "this cluster has identities, and no shared key",
          "`hearsay revoke NAME` shuts a member out without a rotation"};
}

std::optional<Error> errors_of(const Config& config) {
  Error errors{Errc::invalid_config, {}, {}};
  for (const auto& error : validate(config)) {
    errors.cause += (errors.cause.empty() ? "" : "; ") + error.key + ": " + error.cause;
    errors.cure += (errors.cure.empty() ? "" : "; ") + error.key + ": " + error.cure;
  }
  if (errors.cause.empty()) return std::nullopt;
  return errors;
}

}  // namespace

bool Router::is_gone() const { return protocol_->is_leaving() || !table::is_up(members_.self_row().verdict); }

void Router::command(Context& context, const hearsay::Join& join) {
  if (protocol_->is_leaving()) {
    out_.notify({context.now, CommandDone{join.id, 0,
                                          Error{Errc::wrong_state, "this node is leaving",
                                                "wait until it has left, then join again"}}});
    return;
  }
  if (!protocol_->accepts(context, join)) return;
  if (const auto back = protocol_->come_back(context); !back) {
    out_.notify({context.now, CommandDone{join.id, 0, back.error()}});
    return;
  }
  drain(context);
  protocol_->join(context, join, false);
}

void Router::command(Context& context, const hearsay::Leave& leave) { protocol_->leave(context, leave.id); }

void Router::command(Context& context, const hearsay::Goodbye& goodbye) {
  protocol_->on_shutdown(context);
  crash_->say_goodbye(context);
  out_.notify({context.now, CommandDone{goodbye.id, 0, {}}});
}

void Router::command(Context& context, const hearsay::SetTags& set_tags) {
  const auto zone = set_tags.tags.find(kZoneTag);
  if (zones_ && zone != set_tags.tags.end() && zone->second != config_.zone) {
    return services::refuse(
        context, set_tags.id,
        {Errc::invalid_argument, "the tag zone names this node's zone, \"" + config_.zone + "\"",
         "to move the node, start it again with another Config::zone"});
  }
  if (is_ephemeral(set_tags.tags) && !config_.ephemeral) {
    return services::refuse(context, set_tags.id,
                            {Errc::invalid_argument, "the tag _ephemeral follows the setting ephemeral",
                             "start this member again with ephemeral = true"});
  }
  const Tags tags = component::own_tags(config_, members_, set_tags.tags);
  Bytes meta = wire::encode_tags(tags);
  if (meta.size() > kMetaBytesMax) {
    out_.notify({context.now, CommandDone{set_tags.id, 0,
                                          Error{Errc::too_large, tags_complaint(tags),
                                                "use at most " + std::to_string(kMetaBytesMax) + " bytes"}}});
    return;
  }
  if (is_gone()) {
    out_.notify({context.now, CommandDone{set_tags.id, 0, gone("join again first")}});
    return;
  }
  const auto set = protocol_->set_meta(context, std::move(meta));
  drain(context);
  out_.notify({context.now, CommandDone{set_tags.id, 0, set ? std::nullopt : std::optional(set.error())}});
}

void Router::command(Context& context, const hearsay::ChangeTags& change) {
  Tags tags = wire::decode_tags(members_.meta(members_.self()));
  command(context, SetTags{change.id, with_changes(std::move(tags), change.set, change.remove)});
}

void Router::command(Context& context, const hearsay::Ask& ask) {
  // A voter waits for the answer of its disk, and may join again.
  const bool by_driver =
      ask.id == CommandId{} || ask.as<VoteKept>() != nullptr || ask.as<IdentitySaved>() != nullptr;
  if (is_gone() && !by_driver) {
    out_.notify({context.now, CommandDone{ask.id, 0, gone("join again first")}});
    return;
  }
  if (std::any answer = read(ask.what); answer.has_value())  // a question
    return context.out.notify({context.now, CommandDone{ask.id, 0, std::nullopt, std::move(answer)}});
  if (envelope_.pairs_only) {
    if (ask.as<TakeKeys>() != nullptr) return services::done<TakeKeys>(context, ask.id, {false});
    auto error = ask.as<RotateKeys>() != nullptr ? no_shared_key() : validate_role(ask);
    if (const auto* step = ask.as<StepRollout>(); step != nullptr && error && error->is_forbidden)
      services_.on_command(context, Ask({}, services::rollout::NoteRefusedStep{*step}));
    if (error) return services::refuse(context, ask.id, *std::move(error));
    // It is not refused, because the member is still to vote.
    if (const auto* election = ask.as<JoinElection>(); election != nullptr && !election->address.empty()) {
      if (const auto forbidden = validate_role(Ask({}, TakeLead{election->name, 1, election->address})))
        out_.notify(
            {context.now, Warning{"no voter will answer this candidate: " + hearsay::describe(*forbidden)}});
    }
  }
  if (const auto* take = ask.as<TakeKeys>()) return take_keys(context, ask.id, take->keys);
  if (const auto* rotate = ask.as<RotateKeys>()) return key_rounds_.on_command(context, ask.id, *rotate);
  services_.on_command(context, ask);
}

void Router::command(Context& context, const hearsay::Withdraw& withdraw) {
  if (!key_rounds_.on_withdraw(context, withdraw.command)) return services_.on_command(context, withdraw);
  out_.notify({context.now, CommandDone{withdraw.id, 0, {}}});
}

void Router::take_keys(Context& context, CommandId id, const std::vector<Bytes>& keys) {
  using Change = wire::Keyring::Change;
  wire::Keyring next;
  for (const Bytes& key : keys) {
    if (const Change change = next.add(key); change == Change::bad_key || change == Change::full) {
      return services::refuse(
          context, id,
          {Errc::invalid_argument, change == Change::full ? "these are too many keys" : "one of the keys is no key",
           "give 1 to " + std::to_string(wire::Keyring::kKeysMax) + " keys of 16, 24 or 32 bytes"});
    }
  }
  if (next.empty())
    return services::refuse(context, id, {Errc::invalid_argument, "there are no keys", "give some"});
  if (keys_.is_saving()) {
    return services::refuse(
        context, id,
        {Errc::wrong_state, "another change of the keys is being saved", "check the keyring file, and try again"});
  }
  if (envelope_.keyring.empty()) {
    return services::refuse(context, id,
                            {Errc::wrong_state, "this node was started without keys", "restart it with them"});
  }
  const bool changed = next.keys() != envelope_.keyring.keys();
  if (changed) {
    envelope_.keyring = std::move(next);
    counters_.add(Count::key_changes);
    out_.notify({context.now, KeysChanged{KeyAction::use, config_.name,
                                          static_cast<std::uint32_t>(envelope_.keyring.keys().size())}});
  }
  services::done<TakeKeys>(context, id, {changed});
}

void Router::command(Context& context, const hearsay::Why& why) { protocol_->why(context, why); }

void Router::command(Context& context, const hearsay::ManageKeys& manage_keys) {
  if (envelope_.pairs_only) return services::refuse(context, manage_keys.id, no_shared_key());
  protocol_->manage_keys(context, manage_keys);
}

void Router::command(Context& context, const hearsay::ForceLeave& force_leave) {
  std::optional<Error> error;
  if (is_gone()) error = gone("ask a node that is a member of the cluster");
  if (!error && envelope_.pairs_only) error = error_of_role({{trust::Resource::agent}});
  if (!error) error = protocol_->force_leave(context, force_leave.name, force_leave.prune);
  drain(context);
  out_.notify({context.now, CommandDone{force_leave.id, 0, std::move(error)}});
}

void Router::command(Context& context, const hearsay::Reconfigure& wanted) {
  auto error = reconfigure(context, wanted.config);
  drain(context);
  out_.notify({context.now, CommandDone{wanted.id, 0, std::move(error)}});
}

std::optional<Error> Router::reconfigure(Context& context, const Config& wanted) {
  Config source = wanted;
  const auto take = [&source](Config& config) {
    settings::copy_reloadable(settings::node_settings(source), settings::node_settings(config));
    config.contact.seeds = source.contact.seeds;
    config.kv.verify = source.kv.verify;
  };
  Config next = config_;
  take(next);
  if (auto errors = errors_of(next)) return errors;
  Bytes meta = component::own_meta(config_, members_, wanted.tags);
  const bool other_tags = !same_bytes(meta, wire::tags_in_meta(members_.meta(members_.self())));
  if (other_tags && is_gone()) {
    return Error{Errc::wrong_state, "this node is leaving or has left: its tags cannot change", "join again first"};
  }
  take(config_);  // in place, so that views of the name stay valid
  members_.configure(config_);
  services_.on_reconfigured(config_);
  crash_->on_reconfigured(context);
  protocol_->on_reconfigured(context);
  if (other_tags) protocol_->set_meta(context, std::move(meta));
  forget_refused(context);
  return std::nullopt;
}

void Router::command(Context& context, const hearsay::ChangeAddress& change) {
  Config next = config_;
  next.advertise = change.advertise;
  auto error = errors_of(next);
  if (!error) {
    const bool moves = change.advertise != config_.advertise;
    config_.advertise = change.advertise;
    config_.also_at = change.also_at;
    // A node that has left publishes its address when it comes back.
    if (moves && !is_gone()) {
      const auto told = protocol_->set_meta(context, to_bytes(members_.meta(members_.self())));
      if (!told) error = told.error();
    }
  }
  drain(context);
  out_.notify({context.now, CommandDone{change.id, 0, std::move(error)}});
}

void Router::forget_refused(Context& context) {
  const auto& policy = config_.admission;
  if (policy.admits_all()) return;
  for (const MemberId id : members_.order()) {
    if (members_.is_self(id)) continue;
    const Member member = describe(members_, id);
    auto reason = refuses(policy, member.name, member.address, member.tags);
    if (!reason) continue;
    const auto& row = members_.row(id);
    admission_.refused(context.now, out_,
                       {members_.name(id), {row.incarnation}, members_.addr(id), row.port, {}, {}}, {},
                       *std::move(reason));
    refused_.push_back(member.name);
  }
  for (auto& name : refused_) {
    table::Claim forget{table::ForgetClaim{std::move(name)}, {}};
    forget.evidence.source = Evidence::Source::command;
    context.submit(std::move(forget));
  }
  refused_.clear();
}

}  // namespace hearsay::engine
