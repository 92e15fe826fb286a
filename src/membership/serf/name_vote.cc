#include "membership/serf/name_vote.h"

#include <algorithm>

#include "base/math.h"
#include "wire/serf_query.h"

namespace hearsay::serf {

using component::Context;
using component::Origin;
using component::Outcome;

namespace {
// The pause between two votes. Every packet of the two nodes shows the conflict again.
constexpr Duration kVotePause = std::chrono::seconds(30);
}  // namespace

void NameVote::on_outcome(Context& context, const Outcome& outcome) {
  if (outcome.kind != Outcome::Kind::conflict || !outcome.claim->is_name_conflict()) return;
  if (!context.members.is_self(outcome.member)) return;
  if (context.config.name_conflict != ConflictPolicy::stop || deadline_ != kNever || context.now.steady < again_)
    return;
  if (!table::is_up(context.members.self_row().verdict)) return;
  const auto& alive = std::get<table::AliveClaim>(outcome.claim->body);
  other_ = Address::from_ip(alive.addr, alive.port);
  begin(context);
}

void NameVote::begin(Context& context) {
  here_ = there_ = 0;
  said_.clear();
  id_ = static_cast<std::uint32_t>(rng_.next()) & 0x7fffffffu;
  wire::Query query;
  query.id = id_;
  query.name = component::kConflictQuery;
  query.payload = as_bytes(context.config.name);
  const Bytes message = queries_->begin(context, query);
  time_ = query.time;
  deadline_ = context.after(Duration(query.timeout_ns));
  again_ = later(deadline_, kVotePause);
  component::gossip(context, broadcast::RumorClass::query, message);
}

bool NameVote::on_message(Context& context, const Origin& origin, const wire::QueryResponse& response) {
  if (deadline_ == kNever || response.time != time_ || response.id != id_) return false;
  // One vote for each other member, from its own address.
  const MemberId voter = context.members.find(response.from);
  const bool counts = voter.valid() && !context.members.is_self(voter) &&
                      same_ip(context.members.address(voter), origin.from) &&
                      (response.flags & component::kIsAck) == 0;
  if (!counts || !said_.insert(std::string(response.from)).second) return true;
  const auto known = wire::decode_conflict_response(response.payload);
  if (!known) {
    context.counters.add(wire::counter_of(known.error()));
    return true;
  }
  const Address place = Address::from_ip(known->addr, known->port);
  if (!place.valid()) return true;  // it does not know the name
  const bool here = same_place(place, context.members.address(context.members.self()));
  ++(here ? here_ : there_);
  return true;
}

void NameVote::on_time(Context& context) {
  if (context.now.steady < deadline_) return;
  deadline_ = kNever;
  const std::string votes = std::to_string(here_) + " of " + std::to_string(here_ + there_) + " members";
  const std::string name(context.members.name(context.members.self()));
  if (loses_name(here_, there_)) {
    lost_ = "the name " + name + " belongs to " + to_string(other_) + ": " + votes +
            " know it here; give this node another name";
    return;
  }
  context.out.notify({context.now, Warning{"this node keeps the name " + name + ", which " + to_string(other_) +
                                           " claims: " + votes + " know it here"}});
}

}  // namespace hearsay::serf
