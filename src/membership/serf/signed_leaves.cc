#include "membership/serf/signed_leaves.h"

#include <algorithm>

#include "wire/serf.h"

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

// It does not verify the signature.
bool is_by_permitted_signer(const trust::Keys& keys, const wire::LeaveIntent& leave) {
  return may_remove(remover_of(keys.author(leave.proof), leave.node), removal_of(leave));
}

const wire::Record* speaker_of(const Origin& origin) {
  return origin.relayed_for.empty() ? origin.sender : nullptr;
}

bool runs_old_release(const table::MemberTable& members, std::string_view name) {
  const MemberId id = members.find(name);
  return id.valid() && members.row(id).incarnation > 0 && !wire::link_key_in_meta(members.meta(id));
}

// Null: there is none for this removal. That of a prune is one for the leave, too.
const table::SignedLeave* find_signed(const table::MemberTable& members, std::string_view name, Removal removal) {
  const auto found = members.signed_leaves().find(name);
  if (found == members.signed_leaves().end()) return nullptr;
  return found->second.prunes || removal == Removal::leave ? &found->second : nullptr;
}

bool is_new_signature(const table::MemberTable& members, const wire::LeaveIntent& leave) {
  const table::SignedLeave* held = find_signed(members, leave.node, Removal::leave);
  return held == nullptr || std::pair(leave.prune, leave.time) > std::pair(held->prunes, held->time);
}

// Returns the leave with a view of the proof that is kept.
wire::LeaveIntent keep_signed(table::MemberTable& members, wire::LeaveIntent leave) {
  table::SignedLeave next{leave.prune, leave.time, to_bytes(leave.proof), {}};
  base::ByteWriter out(next.encoded);
  wire::encode(out, leave);
  leave.proof =
      members.signed_leaves().insert_or_assign(std::string(leave.node), std::move(next)).first->second.proof;
  return leave;
}

void drop_unused_signatures(table::MemberTable& members) {
  if (members.signed_leaves().size() <= 2 * (members.size() + members.prunes().all().size())) return;
  std::erase_if(members.signed_leaves(), [&](const auto& entry) {
    return !members.find(entry.first).valid() && !members.prunes().time_of(entry.first);
  });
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

void SignedLeaves::take(Context& context, const Origin& origin, std::span<const wire::LeaveIntent> leaves) {
  if (context.keys == nullptr) return;
  drop_unused_signatures(context.members);
  // It could have signed them all itself, so this node need not verify them.
  const bool is_vouched = remover_of(speaker_of(origin), {}).may_remove_members;
  std::size_t verified = 0;
  for (const wire::LeaveIntent& leave : leaves) {
    if (leave.node.size() > kNameBytesMax || !is_new_signature(context.members, leave) ||
        !is_by_permitted_signer(*context.keys, leave))
      continue;
    if (!is_vouched && (++verified > kLeavesVerifiedMax ||
                        context.keys->author(trust::Purpose::leave, signed_part(leave), leave.proof) == nullptr))
      return;
    keep_signed(context.members, leave);
  }
}

void SignedLeaves::on_join(table::MemberTable& members, std::string_view name, LamportTime joined) {
  const auto found = members.signed_leaves().find(name);
  if (found != members.signed_leaves().end() && joined > found->second.time) members.signed_leaves().erase(found);
}

// ---- believing ----

bool SignedLeaves::believes(const Context& context, const Origin& origin, std::string_view name,
                            Removal removal) const {
  // This node refutes what is said about itself.
  if (!are_needed(context) || name == context.config.name) return true;
  return trust::is_believed({.removal = removal,
                             .sender = remover_of(speaker_of(origin), name),
                             .is_signed = find_signed(context.members, name, removal) != nullptr,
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

wire::LeaveIntent SignedLeaves::sign(const Context& context, wire::LeaveIntent leave) const {
  if (!are_needed(context) ||
      !may_remove(remover_of(context.keys->own_certificate(), leave.node), removal_of(leave)))
    return leave;
  const Bytes proof = context.keys->prove(trust::Purpose::leave, signed_part(leave));
  leave.proof = proof;
  return keep_signed(context.members, leave);
}

wire::LeaveIntent SignedLeaves::to_tell(const Context& context, const wire::LeaveIntent& leave) const {
  const table::SignedLeave* held = find_signed(context.members, leave.node, removal_of(leave));
  if (held == nullptr || !are_needed(context)) return sign(context, leave);
  const wire::LeaveIntent kept{held->time, leave.node, held->prunes, held->proof};
  // Its signer may have been revoked or narrowed since.
  return is_by_permitted_signer(*context.keys, kept) ? kept : sign(context, leave);
}

std::vector<wire::LeaveIntent> SignedLeaves::for_table(const Context& context,
                                                       std::span<const wire::Prune> prunes) const {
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
