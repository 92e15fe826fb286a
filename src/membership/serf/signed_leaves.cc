#include "membership/serf/signed_leaves.h"

#include <algorithm>

namespace hearsay::serf {

using component::Context;
using component::Origin;
using trust::Removal;

namespace {

// For one table; they take about 50 ms. The others come with later tables.
constexpr std::size_t kLeavesVerifiedMax = 256;

// `member`: null if it is unknown, or not valid.
trust::Remover remover_of(const wire::Record* member, std::string_view subject) {
  if (member == nullptr) return {};
  return {trust::allows(member->role, {trust::Resource::agent}), member->name == subject};
}

const wire::Record* speaker_of(const Origin& origin) {
  return origin.relayed_for.empty() ? origin.sender : nullptr;
}

bool runs_old_release(const table::MemberTable& members, std::string_view name) {
  const MemberId id = members.find(name);
  return id.valid() && members.row(id).incarnation > 0 && !wire::link_key_in_meta(members.meta(id));
}

}  // namespace

Bytes signed_part(const wire::LeaveIntent& leave) {
  Bytes text;
  base::ByteWriter out(text);
  out.u64(leave.time.value);
  out.u8(leave.prune ? 1 : 0);
  out.raw(leave.node);
  return text;
}

bool SignedLeaves::are_needed(const Context& context) const {
  if (context.keys == nullptr) return false;
  const trust::Records& records = context.keys->records;
  if (need_.records_version != context.keys->version()) {
    const auto lacks_permission = [&](wire::KeyId key) {
      const wire::Record* member = records.certificate(key);
      return member != nullptr && !remover_of(member, {}).may_remove_members;
    };
    need_ = {context.keys->version(), std::ranges::any_of(records.limited(), lacks_permission)};
  }
  return need_.is_there;
}

// ---- keeping them ----

const SignedLeaves::Signed* SignedLeaves::find(std::string_view name, Removal removal) const {
  const auto found = by_name_.find(name);
  return found != by_name_.end() && found->second.removal >= removal ? &found->second : nullptr;
}

bool SignedLeaves::is_news(const wire::LeaveIntent& leave) const {
  const Signed* held = find(leave.node, Removal::leave);
  return held == nullptr || std::pair(removal_of(leave), leave.time) > std::pair(held->removal, held->time);
}

void SignedLeaves::keep(const wire::LeaveIntent& leave, Bytes proof) {
  by_name_[std::string(leave.node)] = {removal_of(leave), leave.time, std::move(proof)};
}

void SignedLeaves::drop_unused(const table::MemberTable& members) {
  if (by_name_.size() <= 2 * (members.size() + members.prunes().all().size())) return;
  std::erase_if(by_name_, [&](const auto& entry) {
    return !members.find(entry.first).valid() && !members.prunes().time_of(entry.first);
  });
}

void SignedLeaves::take(Context& context, const Origin& origin, std::span<const wire::LeaveIntent> leaves) {
  if (context.keys == nullptr) return;
  drop_unused(context.members);
  // It could have signed them all itself, so this node need not verify them.
  const bool is_vouched = remover_of(speaker_of(origin), {}).may_remove_members;
  std::size_t verified = 0;
  for (const wire::LeaveIntent& leave : leaves) {
    const bool is_permitted =
        may_remove(remover_of(context.keys->author(leave.proof), leave.node), removal_of(leave));
    if (!is_permitted || !is_news(leave) || leave.node.size() > kNameBytesMax) continue;
    if (!is_vouched && (++verified > kLeavesVerifiedMax ||
                        context.keys->author(trust::Purpose::leave, signed_part(leave), leave.proof) == nullptr))
      return;
    keep(leave, to_bytes(leave.proof));
  }
}

void SignedLeaves::on_join(std::string_view name, LamportTime joined) {
  const auto found = by_name_.find(name);
  if (found != by_name_.end() && joined > found->second.time) by_name_.erase(found);
}

// ---- believing ----

bool SignedLeaves::believes(const Context& context, const Origin& origin, std::string_view name,
                            Removal removal) const {
  // This node refutes what is said about itself.
  if (!are_needed(context) || name == context.config.name) return true;
  return trust::is_believed({.removal = removal,
                             .sender = remover_of(speaker_of(origin), name),
                             .is_signed = find(name, removal) != nullptr,
                             .subject_runs_old_release = runs_old_release(context.members, name)});
}

std::optional<wire::Dead> SignedLeaves::as_accusation(const Context& context, const Origin& origin,
                                                      const wire::Dead& dead) const {
  if (dead.from != dead.node || believes(context, origin, dead.node, Removal::leave)) return std::nullopt;
  const std::string_view said_by = origin.sender == nullptr ? std::string_view() : origin.sender->name;
  const std::string_view accuser = origin.relayed_for.empty() ? said_by : origin.relayed_for;
  // With the subject as its accuser, it would be a leave again.
  return wire::Dead{dead.incarnation, dead.node, accuser == dead.node ? context.config.name : accuser};
}

std::optional<wire::PushPull> SignedLeaves::with_accusations(const Context& context, const Origin& origin,
                                                             const wire::PushPull& table) const {
  std::optional<wire::PushPull> changed;
  for (std::size_t i = 0; i < table.nodes.size(); ++i) {
    const wire::PushNode& node = table.nodes[i];
    if (node.state != wire::NodeState::left || believes(context, origin, node.name, Removal::leave)) continue;
    if (!changed) changed = table;
    changed->nodes[i].state = wire::NodeState::dead;
  }
  return changed;
}

// ---- telling ----

wire::LeaveIntent SignedLeaves::to_tell(const Context& context, const wire::LeaveIntent& leave) {
  if (!are_needed(context)) return leave;
  const trust::Keys& keys = *context.keys;
  const Signed* held = find(leave.node, removal_of(leave));
  // Its signer may have been revoked or narrowed since.
  const bool counts =
      held != nullptr && may_remove(remover_of(keys.author(held->proof), leave.node), held->removal);
  if (counts) return {held->time, leave.node, held->removal == Removal::prune, held->proof};
  return sign(context, leave);
}

wire::LeaveIntent SignedLeaves::sign(const Context& context, wire::LeaveIntent leave) {
  if (!are_needed(context) ||
      !may_remove(remover_of(context.keys->own_certificate(), leave.node), removal_of(leave)))
    return leave;
  keep(leave, context.keys->prove(trust::Purpose::leave, signed_part(leave)));
  leave.proof = find(leave.node, Removal::leave)->proof;
  return leave;
}

std::vector<wire::LeaveIntent> SignedLeaves::for_table(const Context& context,
                                                       std::span<const wire::Prune> prunes) {
  if (!are_needed(context)) return {};
  std::vector<wire::LeaveIntent> leaves;
  for (const MemberId id : context.members.order()) {
    const table::Row& row = context.members.row(id);
    if (table::is_leaving_or_left(row))
      leaves.push_back(to_tell(context, {row.intent_time, context.members.name(id)}));
  }
  for (const wire::Prune& prune : prunes) leaves.push_back(to_tell(context, {prune.time, prune.name, true}));
  std::erase_if(leaves, [](const wire::LeaveIntent& leave) { return leave.proof.empty(); });
  return leaves;
}

}  // namespace hearsay::serf
