#include "membership/join/outsiders.h"

#include <string>
#include <vector>

#include "wire/refusal.h"

namespace hearsay::join {

using component::Context;

namespace {

MemberId member_at(const Context& context, const Address& place) {
  MemberId found;
  context.members.for_each_at(place, [&](MemberId id) {
    if (!found.valid() && !context.members.is_self(id)) found = id;
  });
  return found;
}

}  // namespace

std::string other_cluster(const Config& config, std::string_view theirs) {
  if (theirs.empty() || config.cluster.empty() || theirs == config.cluster) return {};
  return wire::other_cluster_refusal(config.name, config.cluster, theirs);
}

void ask_outsider(Context& context, component::Introduction& introduction, const Address& place) {
  if (context.admission == nullptr) return;
  auto& outsiders = context.admission->outsiders;
  const MemberId member = member_at(context, place);
  // A node that we removed may still count us as a member. With our question it hears our cluster's name.
  if (!member.valid() && !outsiders.bars(context.now.steady, place)) return;
  if (!outsiders.may_ask(context.now.steady, place)) return;
  const std::string_view name = member.valid() ? context.members.name(member) : std::string_view();
  if (introduction.greet(context, place, name).value == 0) introduction.introduce(context, place, name);
}

void ask_outsiders_at(Context& context, component::Introduction& introduction, const Address& machine) {
  if (!context.members.is_known_address(machine.machine())) return;
  std::vector<Address> places;
  for (const MemberId id : context.members.order()) {
    if (!context.members.is_self(id) && same_ip(context.members.address(id), machine))
      places.push_back(context.members.address(id));
  }
  for (const Address& place : places) ask_outsider(context, introduction, place);
}

void expel_outsider(Context& context, const Address& place, std::string_view refusal) {
  if (wire::decode_join_refusal(refusal) != wire::JoinRefusal::other_cluster || context.admission == nullptr)
    return;
  while (true) {
    const MemberId member = member_at(context, place);
    // This member is in our cluster. It has failed, and another node has its address now.
    if (member.valid() && context.members.row(member).named_cluster) return;
    context.admission->outsiders.bar(context.now.steady, place);
    if (!member.valid()) return;
    const std::string name(context.members.name(member));
    context.out.notify(
        {context.now, Warning{name + " at " + to_string(place) + " is no member here: " + std::string(refusal) +
                              "; a node without a cluster name, or a Serf agent, knows both clusters"}});
    table::Claim forget{table::ForgetClaim{name}, {}};
    forget.evidence.source = Evidence::Source::first_hand;
    forget.evidence.heard_from = place;
    if (!context.submit(std::move(forget)).accepted()) return;
  }
}

}  // namespace hearsay::join
