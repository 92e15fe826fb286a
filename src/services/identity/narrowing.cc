#include "services/identity/narrowing.h"

#include <algorithm>
#include <utility>

#include "hearsay/kv.h"
#include "membership/trust/changes.h"
#include "services/identity/signing.h"
#include "services/identity/spreading.h"
#include "services/kv/questions.h"

namespace hearsay::services::identity {
namespace {

constexpr Duration kFetchStep = std::chrono::milliseconds(5);

bool only_asks_for_text(const OwnerSignature& owner) { return !owner.key.empty() && owner.signature.empty(); }

// The text names the certificates that it replaces, so the signature of an earlier change does not fit.
bool is_signed_by_owner(trust::Keys& keys, const wire::ComingRole& coming) {
  const auto owner = trust::read_owner_key(coming.owner.key);
  if (!owner || coming.owner.signature.size() != sizeof(Signature)) return false;
  const std::string self = wire::id_text(keys.own_id());
  const auto text = coming.is_revocation
                        ? text_to_sign(keys, Revoke{self, coming.owner})
                        : text_to_sign(keys, Certify{self, coming.role, false, coming.owner, coming.nonce});
  return text && keys.crypto.verify(*owner, *text, coming.owner.signature);
}

}  // namespace

void Narrowing::on_command(Context& context, const Certify& certify, CarryOut carry_out) {
  if (only_asks_for_text(certify.owner) || certify.admitter || fault_of(certify.role)) return carry_out(context);
  begin(context, certify.member, {trust::with_prefixes(certify.role), certify.owner, certify.nonce},
        std::move(carry_out));
}

void Narrowing::on_command(Context& context, const Revoke& revoke, CarryOut carry_out) {
  // A thief gets no warning, and its writes are not wanted.
  if (only_asks_for_text(revoke.owner) || revoke.is_stolen) return carry_out(context);
  begin(context, revoke.member, {.role = {"revoked", {}}, .owner = revoke.owner, .is_revocation = true},
        std::move(carry_out));
}

void Narrowing::begin(Context& context, const std::string& member, wire::ComingRole coming, CarryOut carry_out) {
  const auto holder = trust::find_member(records_, member);
  if (!holder || !(*holder)->is_valid()) return carry_out(context);
  const wire::Record& present = (*holder)->certificate;
  const wire::KeyId key = wire::key_id(present.subject.signing);
  const table::MemberTable& members = context.members;
  const MemberId id = members.find(present.name);
  const bool is_up = id.valid() && !members.is_self(id) && table::is_up(members.row(id).verdict);
  // Another machine may have the name by now.
  const bool has_key = is_up && (context.keys == nullptr || context.key_of(id) == key);
  if (!has_key || trust::allows_keys_of(coming.role, present.role)) return carry_out(context);
  fetches_.push_back(
      {std::move(carry_out), key, present.name, members.address(id), present.role, std::move(coming)});
  due_ = context.now.steady;
}

void Narrowing::on_time(Context& context, ServiceRegistry& services) {
  if (context.now.steady < due_) return;
  while (!fetches_.empty() && advance(context, services, fetches_.front())) {
    finish(context, fetches_.front());
    fetches_.pop_front();
  }
  due_ = fetches_.empty() ? kNever : context.after(kFetchStep);
}

bool Narrowing::advance(Context& context, ServiceRegistry& services, Fetch& fetch) {
  // The time in the queue does not count, or a member that hangs would cost those behind it their writes.
  fetch.until = std::min(fetch.until, context.after(kFetchBeforeNarrowingMax));
  if (context.now.steady >= fetch.until) return true;
  const auto is_comparing = [&] {
    return answer_in<kv::IsComparingWith>(services.read(kv::IsComparingWith{fetch.member}, context.now.steady));
  };
  // Half of the time is kept for the comparison, however slow the member's disk is.
  if (context.after(kFetchBeforeNarrowingMax / 2) >= fetch.until)
    fetch.step = std::max(fetch.step, Step::begin_comparison);
  switch (fetch.step) {
    case Step::tell_role:
      fetch.stream = send_request(context, fetch.address, fetch.coming);
      fetch.step = Step::await_answer;
      break;
    case Step::await_answer:
      break;
    case Step::begin_comparison:
      // The store refuses this while it runs the repair of an operator.
      services.on_command(context, Ask(CommandId{}, RepairKv{fetch.member}));
      if (is_comparing()) fetch.step = Step::await_comparison;
      break;
    case Step::await_comparison:
      return !is_comparing();
  }
  return false;
}

void Narrowing::finish(Context& context, const Fetch& fetch) const {
  fetch.carry_out(context);
  // If the command was refused, the member may write as before.
  if (const wire::Record* now = records_.certificate(fetch.key); now != nullptr && now->role == fetch.present_role)
    send_request(context, fetch.address, wire::ComingRole{fetch.present_role});
}

void Narrowing::on_answer(StreamId stream, const wire::ComingRoleAnswer& answer) {
  if (fetches_.empty()) return;
  if (Fetch& fetch = fetches_.front(); fetch.stream == stream && fetch.step == Step::await_answer)
    fetch.step = answer.is_still_saving ? Step::tell_role : Step::begin_comparison;
}

// Release 0.4 does not answer. Its writes are fetched all the same.
void Narrowing::on_stream_end(StreamId stream) { on_answer(stream, {}); }

void Narrowing::on_request(Context& context, ServiceRegistry& services, const component::Origin& origin,
                           const wire::ComingRole& coming) {
  // Without a signature, only a member that could overwrite these keys anyway may stop their writes. That is any
  // member until this node has heard that identities are required, which may have happened a moment ago.
  const bool may_stop_writes =
      context.keys == nullptr || (origin.sender != nullptr && (trust::allows_all_keys(origin.sender->role) ||
                                                               is_signed_by_owner(*context.keys, coming)));
  if (may_stop_writes) services.on_command(context, Ask(CommandId{}, kv::ExpectRole{coming.role}));
  const kv::IsSavingForbiddenWrites question;
  send_answer(
      context, origin.stream,
      wire::ComingRoleAnswer{answer_in<kv::IsSavingForbiddenWrites>(services.read(question, context.now.steady))});
}

}  // namespace hearsay::services::identity
