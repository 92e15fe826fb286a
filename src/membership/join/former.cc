#include "membership/join/former.h"

namespace hearsay::join {

using component::Context;
using component::Outcome;

void Former::start(const Context& context) {
  std::erase_if(missed_, [&](const FormerMember& one) { return one.name == context.config.name; });
  if (missed_.empty()) return;
  alone_ = context.after(kFindWithin);
  due_ = context.after(std::max<Duration>(kFindWithin, context.config.crash.pause_max));
}

void Former::on_outcome(const Context& context, const Outcome& outcome) {
  if (missed_.empty() || !outcome.accepted() || !context.members.contains(outcome.member)) return;
  std::erase_if(missed_, [&](const FormerMember& one) { return one.name == context.members.name(outcome.member); });
}

void Former::on_time(Context& context) {
  if (context.now.steady >= alone_) {
    alone_ = kNever;
    is_back_ = true;
  }
  if (context.now.steady < due_) return;
  due_ = kNever;
  fail(context, std::exchange(missed_, {}));
}

void Former::fail(Context& context, std::vector<FormerMember> gone) {
  failed_ = std::move(gone);
  if (!table::is_up(context.members.self_row().verdict)) return;  // we have left meanwhile
  for (const FormerMember& one : failed_) {
    table::Claim claim{
        table::AliveClaim{
            one.name, Incarnation{0}, one.address.ip_view(), one.address.port, {}, context.members.our_versions()},
        {}};
    claim.kind = table::Claim::Kind::missed;
    claim.evidence.source = Evidence::Source::missed;
    context.submit(std::move(claim));
  }
}

}  // namespace hearsay::join
