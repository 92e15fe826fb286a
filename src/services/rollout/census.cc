#include "services/rollout/census.h"

#include <algorithm>
#include <utility>

#include "services/rollout/permission.h"
#include "services/rollout/queue.h"
#include "services/rollout/replacements.h"
#include "services/rollout/witnesses.h"
#include "wire/encoded.h"

namespace hearsay::services::rollout {
namespace {

using Coverage = wire::RolloutCensus::Coverage;

constexpr Duration kCensusPauseMin = std::chrono::milliseconds(500);
constexpr Duration kCensusPauseMax = std::chrono::seconds(8);
constexpr std::size_t kCensusRequestsKept = 8;
constexpr unsigned kNeighborsAskedMax = 5;
// In a new cluster, all members would otherwise wait for each other's answers.
constexpr Duration kAnswersAnywayAfter = std::chrono::seconds(15);

Duration time_in_cluster(const Context& context) {
  const Time joined_at = context.members.arrival().joined_at;
  return context.now.steady - (joined_at == kNever ? context.members.self_row().status_since : joined_at);
}

// Invalid: no member that could answer is up.
template <class Predicate>
MemberId member_heard_last(const Context& context, Predicate is_wanted) {
  const table::MemberTable& members = context.members;
  MemberId last;
  for (const MemberId id : members.order()) {
    const table::Row& row = members.row(id);
    if (members.is_self(id) || !table::is_up(row.verdict) || !component::speaks_hearsay(context, id)) continue;
    if ((!last.valid() || row.last_contact > members.row(last).last_contact) && is_wanted(id)) last = id;
  }
  return last;
}

// Every second try goes to a member without a sync, or new machines could keep asking each other.
MemberId pick_neighbor(const Context& context, const Facts& facts, unsigned tries) {
  const auto has_no_sync = [&](MemberId id) {
    return !facts.member(std::string(context.members.name(id))).is_known();
  };
  const MemberId outsider = tries % 2 == 1 ? member_heard_last(context, has_no_sync) : MemberId{};
  return outsider.valid() ? outsider : member_heard_last(context, [](MemberId) { return true; });
}

}  // namespace

// Members take turns. The one that was heard last is first, because others may be behind a cut.
MemberId Census::pick_peer(const Context& context, const Facts& facts) const {
  const auto rank = [&](MemberId id) {
    const auto asked = asked_at_.find(id);
    return std::pair(asked == asked_at_.end() ? Time::min() : asked->second,
                     context.now.steady - context.members.row(id).last_contact);
  };
  MemberId best;
  for (const auto& [name, member] : facts.members) {
    if (!member.is_up() || member.report.is_isolated || member.report.format < kReportFormat) continue;
    const MemberId id = context.members.find(name);
    if (id.valid() && !context.members.is_self(id) && (!best.valid() || rank(id) < rank(best))) best = id;
  }
  return best;
}

void Census::ask(Context& context, const Facts& facts, MemberId member, Asked asked) {
  const std::string key = report_key(facts.prefix);
  const Bytes request = wire::encoded(wire::RolloutCensus{key});
  const StreamId stream = send_request(context, member, request);
  if (requests_.size() == kCensusRequestsKept) requests_.erase(requests_.begin());
  const std::string name(context.members.name(member));
  requests_.push_back({stream, asked, permission_of(context, name, facts.prefix) == Permission::allowed});
}

void Census::on_time(Context& context, const Facts& facts) {
  if (facts.has_census || (due_ != kNever && context.now.steady < due_)) return;
  due_ = kNever;
  if (!table::is_up(context.members.self_row().verdict)) return;
  const MemberId peer = pick_peer(context, facts);
  // Usually the first participant answers.
  const bool needs_neighbor = !former_->has_resumed(facts.prefix) && neighbors_asked_ < kNeighborsAskedMax &&
                              (!peer.valid() || !asked_at_.empty());
  const MemberId neighbor = needs_neighbor ? pick_neighbor(context, facts, neighbors_asked_) : MemberId{};
  if (!peer.valid() && !neighbor.valid()) return;
  if (peer.valid()) {
    ask(context, facts, peer, Asked::participant);
    asked_at_[peer] = context.now.steady;
  }
  if (neighbor.valid()) {
    ask(context, facts, neighbor, Asked::neighbor);
    ++neighbors_asked_;
  }
  pause_ = std::clamp(2 * pause_, kCensusPauseMin, kCensusPauseMax);
  due_ = context.after(pause_);
}

Coverage Census::own_coverage(const Context& context, const Facts& facts) const {
  if (!facts.knows_fleet) return Coverage::provisional;
  if (facts.has_saved_list || was_answer_complete_) return Coverage::complete;
  const bool is_asking = !facts.has_census && pick_peer(context, facts).valid();
  if (is_asking && time_in_cluster(context) < kAnswersAnywayAfter) return Coverage::provisional;
  // A node that has lost its disk may take itself for a new cluster. That must not shorten the lists of others.
  return facts.has_seen_one_go ? Coverage::complete : Coverage::partial;
}

wire::RolloutCensus Census::make_answer(const Context& context, const Facts& facts) const {
  wire::RolloutCensus answer{{}, own_coverage(context, facts)};
  const auto add = [&](const std::string& name, Duration absent_for) {
    const auto seconds = std::clamp(absent_for, Duration{}, kAbsenceCounted) / std::chrono::seconds(1);
    if (answer.members.size() < wire::RolloutCensus::kMembersMax)
      answer.members.push_back({name, static_cast<std::uint32_t>(seconds)});
  };
  for (const auto& [name, last_up] : former_->of(facts.prefix)) add(name, context.now.wall - last_up);
  for (const auto& [name, member] : facts.members) {
    if (is_in_fleet(facts, name) && !member.is_replaced) add(name, member.absent_for);
  }
  for (const std::string& name : former_->left_lately()) {
    if (answer.members.size() < wire::RolloutCensus::kMembersMax)
      answer.members.push_back({name, wire::RolloutCensus::kHasLeft});
  }
  return answer;
}

void Census::on_answer(const Context& context, Facts& facts, StreamId stream, const wire::RolloutCensus& answer) {
  const auto request = std::ranges::find(requests_, stream, &Request::stream);
  if (request == requests_.end()) return;
  const bool is_final = request->asked == Asked::participant && answer.coverage != Coverage::provisional;
  if (!is_final && request->asked != Asked::neighbor) return;
  if (answer.coverage == Coverage::complete) facts.has_met_old_member = true;
  FormerParticipants::LastUp listed;
  for (const auto& member : answer.members) {
    if (member.absent_seconds == wire::RolloutCensus::kHasLeft) {
      former_->note_leave(std::string(member.name));
    } else if (request->may_take_part ||
               permission_of(context, std::string(member.name), facts.prefix) != Permission::unknown) {
      listed.emplace(member.name, context.now.wall - std::chrono::seconds(member.absent_seconds));
    }
  }

  FormerParticipants::LastUp& former = former_->of(facts.prefix);
  was_answer_complete_ = is_final && answer.coverage == Coverage::complete;
  if (was_answer_complete_) former.clear();
  for (const auto& [name, last_up] : listed) {
    if (!facts.member(name).is_known()) former.emplace(name, last_up);
  }
  if (!is_final) return;
  // The peer cannot say what has become of members that it has never met.
  if (!std::ranges::all_of(former, [&](const auto& entry) { return listed.contains(entry.first); })) return;
  adopt_replacements(context, facts, *former_, listed, was_answer_complete_);
  facts.has_census = true;
  requests_.clear();
  asked_at_.clear();
  due_ = kNever;
}

}  // namespace hearsay::services::rollout
