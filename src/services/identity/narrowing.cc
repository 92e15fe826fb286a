#include "services/identity/narrowing.h"

#include <utility>

#include "hearsay/kv.h"
#include "membership/trust/changes.h"
#include "services/kv/questions.h"

namespace hearsay::services::identity {
namespace {

constexpr Duration kFetchStep = std::chrono::milliseconds(5);

}  // namespace

bool Narrowing::holds_back(component::Context& context, const trust::Records& records, CommandId id,
                           const Certify& certify) {
  const bool only_asks_for_text = !certify.owner.key.empty() && certify.owner.signature.empty();
  const auto holder = trust::find_member(records, certify.member);
  if (only_asks_for_text || certify.admitter || !holder) return false;
  const wire::Record& present = (*holder)->certificate;
  if (trust::allows_keys_of(trust::with_prefixes(certify.role), present.role)) return false;
  const table::MemberTable& members = context.members;
  const MemberId member = members.find(present.name);
  if (!member.valid() || members.is_self(member) || !table::is_up(members.row(member).verdict)) return false;
  fetches_.push_back({{id, certify}, present.name, context.after(kFetchBeforeNarrowingMax)});
  due_ = context.now.steady;
  return true;
}

std::vector<Narrowing::Waiting> Narrowing::on_time(component::Context& context, ServiceRegistry& services) {
  std::vector<Waiting> ready;
  if (context.now.steady < due_) return ready;
  while (!fetches_.empty() && is_over(context, services, fetches_.front())) {
    ready.push_back(std::move(fetches_.front().command));
    fetches_.erase(fetches_.begin());
  }
  due_ = fetches_.empty() ? kNever : context.after(kFetchStep);
  return ready;
}

bool Narrowing::is_over(component::Context& context, ServiceRegistry& services, Fetch& fetch) {
  if (context.now.steady >= fetch.until) return true;
  const auto is_comparing = [&] {
    return answer_in<kv::IsComparingWith>(services.read(kv::IsComparingWith{fetch.member}, context.now.steady));
  };
  if (fetch.has_begun) return !is_comparing();
  // The store refuses this while it runs the repair of an operator.
  services.on_command(context, Ask(CommandId{}, RepairKv{fetch.member}));
  fetch.has_begun = is_comparing();
  return false;
}

}  // namespace hearsay::services::identity
