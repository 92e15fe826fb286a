#include "membership/crash/detector.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>

#include "membership/broadcast/peer_picker.h"
#include "membership/component/stopped.h"

namespace hearsay::crash {

using component::Context;
using component::Origin;
using component::Outcome;
using wire::Finding;

namespace {

// Pause before the watched members are reviewed. New members often come in groups, and each changes the ring for a
// moment.
constexpr Duration kReviewPause = std::chrono::seconds(1);
// For this long after a watcher has died, its successors may act for it.
constexpr Duration kHeirs = std::chrono::seconds(30);

constexpr Duration kOldNews = std::chrono::seconds(30);
constexpr std::size_t kReturnsMax = 4096;

// What an accepted outcome means for its member.
enum class Change : std::uint8_t {
  recalled,   // known from the start
  self,       // this node
  suspected,  // was alive, and is now suspected
  updated,    // still up
  came,       // new, or has returned
  went,       // failed, left, or forgotten
};
Change change_in(const Context& context, const Outcome& outcome) {
  const bool is_there = context.members.contains(outcome.member);
  const bool was_up = !outcome.appeared && outcome.before != Status::failed && outcome.before != Status::left;
  if (outcome.claim->kind == table::Claim::Kind::known) return Change::recalled;
  if (is_there && context.members.is_self(outcome.member)) return Change::self;
  if (!is_there || !table::is_up(outcome.verdict)) return Change::went;
  if (!was_up) return Change::came;
  const bool is_suspected = outcome.verdict == table::Verdict::suspect && outcome.before == Status::alive;
  return is_suspected ? Change::suspected : Change::updated;
}

bool takes_part(MemberId /*id*/, const table::Row& row) { return table::is_up(row.verdict) && !row.is_plain; }

enum class Reach : std::uint8_t { own_zone, other_zones };

// The members that were heard last. Where members live for seconds, most that count as up have already ended.
std::vector<MemberId> likeliest_listeners(const Context& context, Reach reach) {
  const auto& members = context.members;
  std::vector<MemberId> listeners;
  std::ranges::copy_if(members.order(), std::back_inserter(listeners), [&](MemberId id) {
    const table::Row& row = members.row(id);
    if (members.is_self(id) || members.is_far(id) != (reach == Reach::other_zones)) return false;
    return table::is_up(row.verdict) && !component::seems_stopped(members, context.now.steady, id) &&
           component::speaks_hearsay(context, id);
  });
  std::ranges::stable_sort(listeners, std::greater(), [&](MemberId id) { return members.row(id).last_contact; });
  listeners.resize(std::min(listeners.size(), kToldAtOnce));
  return listeners;
}

// Its watchers. If it has ended before this node came, and all of this zone are as new, only other zones know how.
std::vector<MemberId> witnesses_for(const Context& context, MemberId subject) {
  std::vector<MemberId> witnesses = WatchRing(context.members, subject, takes_part).watchers();
  if (context.members.row(subject).last_contact == Time{})
    std::ranges::copy(likeliest_listeners(context, Reach::other_zones), std::back_inserter(witnesses));
  return witnesses;
}

// The others of its zone may be ending too, or be too new to know a gateway that runs. Its own word makes the
// receivers check the ports of its services. So if watchers do that, it sends the excuse that one of them will
// send.
void tell_other_zones_of_end(Context& context, bool is_watched) {
  const auto& members = context.members;
  const std::vector<MemberId> listeners = likeliest_listeners(context, Reach::other_zones);
  if (listeners.empty()) return;
  const std::vector<MemberId> watchers = WatchRing(members, members.self(), takes_part).watchers();
  const MemberId prober = is_watched && !watchers.empty() ? watchers.front() : members.self();
  const wire::Excuse excuse{members.name(prober), context.config.name, Incarnation{members.self_row().incarnation},
                            true};
  for (const MemberId peer : listeners) context.out.send_bare(component::direct_peer(members, peer), excuse);
}

bool is_restarting(const Context& context, MemberId member) {
  return context.members.has_said_farewell(member) && context.members.is_excused(context.now.steady, member);
}

// Whether a member of this zone says itself that its present run ends.
bool is_farewell(const Context& context, const Origin& origin, MemberId member, const wire::Excuse& excuse) {
  const auto& members = context.members;
  return excuse.restarts && excuse.prober == excuse.subject && member.valid() && !members.is_far(member) &&
         same_place(origin.from, members.address(member)) &&
         members.row(member).incarnation == excuse.incarnation.value;
}

}  // namespace

void Detector::start(const Context& context) {
  lifelines_.begin_life(context.now.wall);
  plan_review(context, rng_.within(kReviewPause));
}

void Detector::plan_review(const Context& context, Duration after) {
  review_ = std::min(review_, context.after(after));
}

void Detector::review(Context& context) {
  review_ = kNever;
  unknown_ = {};
  picked_.clear();
  ring_.reset();
  if (context.config.crash.watch && table::is_up(context.members.self_row().verdict)) {
    ring_.emplace(context.members, context.members.self(), takes_part);
    picked_ = ring_->watched();
    const auto unknown =
        std::ranges::find_if(picked_, [&](MemberId id) { return !component::speaks_hearsay(context, id); });
    if (unknown != picked_.end()) {
      unknown_ = *unknown;
      plan_review(context, context.config.swim.probe_interval);
    }
    std::erase_if(picked_, [&](MemberId id) { return !component::speaks_hearsay(context, id); });
  }
  lifelines_.watch(context, picked_);
}

bool Detector::on_message(Context& context, const Origin& origin, const wire::Hail& hail) {
  const bool may_stay = context.config.crash.watch && table::is_up(context.members.self_row().verdict) &&
                        context.now.steady >= ends_until_;
  return lifelines_.on_request(context, origin, hail, may_stay);
}

bool Detector::on_message(Context& context, const Origin& origin, const wire::HailAnswer& answer) {
  end_tcp_probe(context, tcp_probes_.on_answer(context, origin.stream));
  restarts_.on_message(context, origin, answer);
  return lifelines_.on_answer(context, origin, answer, restarts_);
}

void Detector::on_message(Context& context, const Origin& origin, const wire::Farewell& farewell) {
  const MemberId member = lifelines_.on_farewell(context, origin.stream, restarts_);
  if (!farewell.returns || !context.members.contains(member)) return;
  // A partition has delayed it. Taken for the next run, it would make that run's crash look like a shutdown.
  if (farewell.incarnation && farewell.incarnation->value < context.members.row(member).incarnation) return;
  excuse(context, member, Evidence::Source::restarts);
}

void Detector::say_goodbye(Context& context) {
  const auto& members = context.members;
  const std::size_t watchers = lifelines_.inbound();
  lifelines_.say_goodbye(context, true);
  ends_until_ = context.after(context.config.crash.pause_max);
  if (members.up() <= 1 || !context.config.crash.watch) return;
  const std::string& self = context.config.name;
  const wire::Excuse farewell{self, self, Incarnation{members.self_row().incarnation}, true};
  // Nobody watches a member in its first second, so it tells some others itself.
  if (watchers < kWatchers) {
    for (const MemberId peer : likeliest_listeners(context, Reach::own_zone))
      context.out.send_bare(component::direct_peer(members, peer), farewell);
  }
  tell_other_zones_of_end(context, watchers > 0);
}

void Detector::on_message(Context& context, MemberId sender, const wire::TcpProbeRequest& call) {
  const MemberId subject = context.members.find(call.subject);
  if (!subject.valid()) return;
  const TcpProbes::Asker asker{sender, call.number};
  if (context.members.is_self(subject)) return answer(context, asker, subject, Finding::answers);
  // The asker has missed the farewell, for example because it is new.
  if (is_restarting(context, subject))
    send_excuse(context, sender, {subject, Incarnation{context.members.row(subject).incarnation}, {}, true});
  // Anybody can invent a member at a loopback address, and could reach local services through us.
  if (context.members.address(subject).is_loopback() && !context.config.advertise.is_loopback())
    return context.counters.add(Count::dropped_visits);
  const Duration patience =
      std::clamp<Duration>(std::chrono::milliseconds(call.patience_ms), context.config.swim.probe_timeout,
                           std::max(context.config.swim.probe_timeout, context.config.crash.silence_max));
  if (const auto finding = tcp_probes_.ask(context, subject, patience, asker))
    answer(context, asker, subject, *finding);
}

void Detector::answer(Context& context, const TcpProbes::Asker& asker, MemberId subject, Finding finding) {
  if (!context.members.contains(asker.member) || !context.members.contains(subject)) return;
  // If the process had ended, its kernel would have closed our lifeline, too. So a firewall refuses in its place,
  // or a firewall has dropped the idle lifeline, and did not pass on its end. Neither says anything about the
  // process.
  if (finding == Finding::refused && lifelines_.is_open(subject)) finding = Finding::silent;
  if (asker.number == 0) return take_own_finding(context, subject, finding);
  context.out.send_bare(component::direct_peer(context.members, asker.member),
                        wire::TcpProbeAnswer{asker.number, context.config.name, finding});
}

void Detector::take_own_finding(Context& context, MemberId subject, Finding finding) {
  if (finding == Finding::accepts && lifelines_.is_open(subject))
    excuse(context, subject, Evidence::Source::stands_still);
  const bool lives = finding == Finding::accepts || finding == Finding::answers;
  if (lives || confirmations_.runs(subject)) return confirmations_.on_finding(context, subject, finding);
  if (!table::is_up(context.members.row(subject).verdict)) return;
  if (context.members.is_excused(context.now.steady, subject)) return;
  if (const auto patience = confirmations_.begin(context, subject, false, witnesses_for(context, subject)))
    tcp_probe(context, subject, *patience);
}

void Detector::end_tcp_probe(Context& context, const TcpProbes::TcpProbe* tcp_probe) {
  if (tcp_probe == nullptr) return;
  const TcpProbes::TcpProbe over = *tcp_probe;  // a copy, because answers may begin other probes
  if (*over.finding == Finding::refused) context.members.refused(over.subject);
  for (const auto& asker : over.askers) answer(context, asker, over.subject, *over.finding);
}

void Detector::on_stream_end(Context& context, StreamId stream, component::StreamEnd how) {
  end_tcp_probe(context, tcp_probes_.on_stream_end(context, stream, how));
  on_refused_line(context, lifelines_.on_stream_end(context, stream, how));
}

void Detector::on_refused_line(Context& context, const Lifelines::Refused& refused) {
  // It may have been forgotten since the connection began.
  if (!context.members.contains(refused.member) || !table::is_up(context.members.row(refused.member).verdict))
    return;
  // A line that a partition had broken ends late, and without the farewell. That has come by gossip, and since the
  // line was opened, which ends older excuses.
  if (is_restarting(context, refused.member)) return;
  if (refused.times == 1) {
    if (refused.lost) doubt_services(context, refused.member);
    return;
  }
  // The former watchers have excused it, so a refusal is no news to their heir.
  const bool is_excused = context.members.is_excused(context.now.steady, refused.member);
  if (!refused.lost && (is_excused || !is_heir(context, refused.member))) return;
  confirmations_.begin(context, refused.member, true, witnesses_for(context, refused.member));
}

bool Detector::is_heir(const Context& context, MemberId subject) {
  const auto lately = [&](MemberId, const table::Row& row) {
    const bool died = row.verdict == table::Verdict::dead && context.now.steady - row.verdict_since < kHeirs;
    return !row.is_plain && (died || table::is_up(row.verdict));
  };
  const auto watchers = WatchRing(context.members, subject, lately).watchers();
  return !watchers.empty() &&
         std::ranges::none_of(watchers, [&](MemberId id) { return table::is_up(context.members.row(id).verdict); });
}

void Detector::on_send_failed(Context& context, const Address& to, NetFault error) {
  if (error != NetFault::refused) return;
  context.members.for_each_at(to, [&](MemberId id) {
    if (context.members.is_self(id)) return;
    context.members.refused(id);
    confirmations_.on_refused(context, id);
  });
}

void Detector::doubt(Context& context, MemberId member) {
  if (!lifelines_.watches(member) || context.members.is_excused(context.now.steady, member)) return;
  if (!confirmations_.runs(member)) tcp_probe(context, member, context.config.swim.probe_timeout);
}

void Detector::tcp_probe(Context& context, MemberId subject, Duration patience) {
  const TcpProbes::Asker self{context.members.self(), 0};
  if (const auto finding = tcp_probes_.ask(context, subject, patience, self))
    take_own_finding(context, subject, *finding);
}

void Detector::excuse(Context& context, MemberId subject, Evidence::Source why) {
  table::Claim claim{
      table::ExcuseClaim{context.members.name(subject), Incarnation{context.members.row(subject).incarnation}}, {}};
  claim.evidence.source = why;
  claim.evidence.accuser = context.config.name;
  const Outcome outcome = context.submit(std::move(claim));
  if (!outcome.accepted()) return;
  context.counters.add(Count::excuses);
  const bool restarts = why == Evidence::Source::restarts;
  // A member that restarts is told as well, because the farewell may have been the late one of its previous run.
  // With heartbeats, a pause needs no refutation: the member's rising counter ends it.
  if (!restarts && context.config.family == Family::heartbeat) return;
  excused_.push_back({subject, outcome.held, context.now.steady, restarts});
  remind_ = std::min(remind_, context.after(context.config.swim.probe_interval));
}

void Detector::send_excuse(Context& context, MemberId to, const Excused& excused) {
  context.out.send_bare(component::direct_peer(context.members, to),
                        wire::Excuse{context.config.name, context.members.name(excused.member), excused.incarnation,
                                     excused.restarts});
}

void Detector::remind_excused(Context& context) {
  const auto& members = context.members;
  std::erase_if(excused_, [&](const Excused& excused) {
    return context.now.steady - excused.since >= context.config.crash.pause_max ||
           !members.contains(excused.member) ||
           members.row(excused.member).incarnation != excused.incarnation.value ||
           !table::is_up(members.row(excused.member).verdict);
  });
  for (const Excused& excused : excused_) {
    // A suspect is told of its suspicion anyway.
    if (members.row(excused.member).verdict != table::Verdict::alive ||
        !component::speaks_hearsay(context, excused.member))
      continue;
    send_excuse(context, excused.member, excused);
  }
  remind_ = excused_.empty() ? kNever : context.after(context.config.swim.probe_interval);
}

void Detector::on_message(Context& context, const Origin& origin, const wire::Excuse& excuse) {
  if (!component::vouches(context, origin)) return context.counters.add(Count::dropped_unexpected);
  if (const MemberId member = context.members.find(excuse.subject); is_farewell(context, origin, member, excuse))
    return this->excuse(context, member, Evidence::Source::restarts);
  table::Claim claim{table::ExcuseClaim{excuse.subject, excuse.incarnation}, {}};
  // This node runs, so it refutes an excuse like a suspicion, unless it has said itself that it restarts.
  if (excuse.subject == context.config.name && context.now.steady >= ends_until_)
    claim.body = table::SuspectClaim{excuse.subject, excuse.incarnation, excuse.prober};
  claim.evidence.source = excuse.restarts ? Evidence::Source::restarts : Evidence::Source::stands_still;
  claim.evidence.accuser = excuse.prober;
  claim.evidence.heard_from = origin.from;
  claim.verbatim = origin.verbatim;
  context.submit(std::move(claim));
}

void Detector::doubt_services(Context& context, MemberId subject) {
  if (!context.members.is_serving(subject)) return;
  table::Claim claim{
      table::DoubtClaim{context.members.name(subject), Incarnation{context.members.row(subject).incarnation}}, {}};
  claim.evidence.source = Evidence::Source::refused;
  claim.evidence.accuser = context.config.name;
  context.submit(std::move(claim));
}

void Detector::on_message(Context& context, const Origin& origin, const wire::Doubt& doubt) {
  if (!component::vouches(context, origin)) return context.counters.add(Count::dropped_unexpected);
  table::Claim claim{table::DoubtClaim{doubt.subject, doubt.incarnation}, {}};
  // This node runs. Its instances stay out until it says so, at members that wait for its restart and in other
  // zones, which cannot probe it.
  const bool awaits_refutation = doubt.restarts || !context.config.zone.empty();
  if (doubt.subject == context.config.name && awaits_refutation && context.now.steady >= ends_until_)
    claim.body = table::SuspectClaim{doubt.subject, doubt.incarnation, doubt.prober};
  claim.evidence.source = doubt.restarts ? Evidence::Source::restarts : Evidence::Source::refused;
  claim.evidence.accuser = doubt.prober;
  claim.evidence.heard_from = origin.from;
  claim.verbatim = origin.verbatim;
  context.submit(std::move(claim));
}

void Detector::on_message(Context& context, const Origin& origin, const wire::Dead& dead) {
  if (!component::vouches(context, origin) || dead.from.empty() || dead.from == dead.node)
    return context.counters.add(Count::dropped_unexpected);
  if (has_returned(context, dead.node)) return;
  table::Claim claim{table::DeadClaim{dead.node, dead.incarnation, dead.from}, {}};
  claim.evidence.source = Evidence::Source::gossip;
  claim.evidence.accuser = dead.from;
  claim.evidence.heard_from = origin.from;
  claim.verbatim = origin.verbatim;
  context.submit(std::move(claim));
}

// In SWIM, a member that returns has a higher incarnation than its death. With heartbeats, the same generation may
// fail and return. Then the news of its death would circulate for ever between nodes that believe it again and
// others. That is over when the member begins its next generation.
bool Detector::has_returned(const Context& context, std::string_view name) {
  std::erase_if(returns_, [&](const Return& returned) { return context.now.steady - returned.at > kOldNews; });
  return std::ranges::contains(returns_, context.members.find(name), &Return::member);
}

void Detector::on_outcome(Context& context, const Outcome& outcome) {
  if (!outcome.accepted()) return;
  isolation_.on_outcome(context, outcome);
  restarts_.on_outcome(context, outcome);
  tell_on(context, outcome);
  const MemberId member = outcome.member;
  if (outcome.raised) std::erase_if(returns_, [&](const Return& returned) { return returned.member == member; });
  switch (change_in(context, outcome)) {
    case Change::recalled:
      return plan_review(context, kReviewPause);
    case Change::self:
      if (!table::is_up(outcome.verdict)) lifelines_.say_goodbye(context, false);
      return plan_review(context, Duration{});
    case Change::suspected:
      if (outcome.claim->evidence.source == Evidence::Source::own_probe) tell_watchers(context, member);
      return doubt(context, member);
    case Change::updated:
      // This node had missed the farewell, and a witness has told it.
      if (outcome.what == MemberChange::What::excused &&
          outcome.claim->evidence.source == Evidence::Source::restarts)
        confirmations_.end(member);
      // It may have been down for a restart while we connected at growing intervals.
      if (std::holds_alternative<table::AliveClaim>(outcome.claim->body)) lifelines_.hurry(context, member);
      if (lifelines_.leads_elsewhere(context, member)) plan_review(context, Duration{});
      // It may have got a zone, or another one.
      if (context.members.zones().is_on() && std::holds_alternative<table::AliveClaim>(outcome.claim->body))
        plan_review(context, kReviewPause);
      return;
    case Change::came:
      if (outcome.before == Status::failed && context.config.family == Family::heartbeat && !outcome.raised &&
          returns_.size() < kReturnsMax)
        returns_.push_back({member, context.now.steady});
      confirmations_.end(member);
      lifelines_.hurry(context, member);
      if (!ring_ || ring_->concerns(context.members.name(member))) plan_review(context, kReviewPause);
      return;
    case Change::went:
      confirmations_.end(member);
      lifelines_.let_go(context, member);
      if (!ring_ || !context.members.contains(member) || ring_->concerns(context.members.name(member)))
        plan_review(context, Duration{});
      return;
  }
}

void Detector::tell_on(Context& context, const Outcome& outcome) {
  const auto& claim = *outcome.claim;
  encoded_.clear();
  base::ByteWriter writer(encoded_);
  const bool restarts = claim.evidence.source == Evidence::Source::restarts;
  if (const auto* excuse = std::get_if<table::ExcuseClaim>(&claim.body)) {
    if (claim.kind == table::Claim::Kind::before_join) return;
    wire::encode(writer, wire::Excuse{claim.evidence.accuser, excuse->name, excuse->incarnation, restarts});
    // It has its own subject, so that it does not replace an accusation.
    context.rumors.push(broadcast::RumorClass::membership, broadcast::Audience::hearsay,
                        "excuse " + std::string(excuse->name), encoded_);
    return tell_at_once(context);
  }
  if (const auto* doubt = std::get_if<table::DoubtClaim>(&claim.body)) {
    if (claim.evidence.source == Evidence::Source::silence) return;  // only this node's opinion
    wire::encode(writer, wire::Doubt{claim.evidence.accuser, doubt->name, doubt->incarnation, restarts});
    context.rumors.push(broadcast::RumorClass::membership, broadcast::Audience::hearsay,
                        "doubt " + std::string(doubt->name), encoded_);
    return tell_at_once(context);
  }
  if (const auto* life = std::get_if<table::NewLifeClaim>(&claim.body)) {
    if (context.members.is_far(outcome.member)) return;  // all see its run tag
    const auto& prober = claim.evidence.accuser.empty() ? context.config.name : claim.evidence.accuser;
    wire::encode(writer, wire::NewLife{prober, life->name, life->began});
    context.rumors.push(broadcast::RumorClass::membership, broadcast::Audience::hearsay,
                        "life " + std::string(life->name), encoded_);
    return;
  }
  const auto* dead = std::get_if<table::DeadClaim>(&claim.body);
  if (dead == nullptr || dead->from == dead->name) return;
  if (context.config.family == Family::heartbeat) {
    // With heartbeats, every node judges silence itself. Only findings from kernels are gossiped.
    if (claim.evidence.source == Evidence::Source::silence) return;
    wire::encode(writer, wire::Dead{dead->incarnation, dead->name, dead->from});
    context.rumors.push(broadcast::RumorClass::membership, broadcast::Audience::hearsay, dead->name, encoded_);
  }
  tell_at_once(context);
}

void Detector::tell_watchers(Context& context, MemberId subject) {
  if (!context.config.crash.watch) return;
  for (const MemberId watcher : WatchRing(context.members, subject, takes_part).watchers()) {
    if (!context.members.is_self(watcher)) context.out.send_rumors(component::peer_of(context.members, watcher));
  }
}

void Detector::tell_at_once(Context& context) {
  ++untold_;
  if (told_ != Time{} && context.now.steady - told_ < kTellPause) {
    tell_ = std::min(tell_, told_ + kTellPause);
    return;
  }
  told_ = context.now.steady;
  tell_ = kNever;
  // Members that may not exist would use up the transmissions. They get the news in the next gossip interval.
  const auto is_real = [](MemberId, const table::Row& row) {
    return table::is_up(row.verdict) && !row.refuses && (row.speaks_hearsay || row.last_contact != Time{});
  };
  // When many fail together, a packet holds only a part of the news. Then there are more packets, and they count,
  // so that each takes other rumors. Otherwise they do not count: some of these peers may be silent, and in a small
  // cluster a rumor is sent only twice.
  const bool many = context.rumors.whole_bytes() > context.rumors.message_bytes_max() &&
                    context.members.near_up() > broadcast::kShuffledMax;
  const std::size_t more = std::exchange(untold_, 0) / 2;
  broadcast::pick_peers(context.members, rng_, many ? std::min(kToldAtOnce + more, kToldAtOnceMax) : kToldAtOnce,
                        is_real, picked_);
  for (const MemberId peer : picked_) context.out.send_rumors(component::peer_of(context.members, peer), !many);
}

void Detector::on_time(Context& context) {
  if (context.now.steady >= review_) review(context);
  if (context.now.steady >= tell_) tell_at_once(context);
  if (context.now.steady >= remind_) remind_excused(context);
  if (context.now.steady >= lifelines_.next_deadline()) lifelines_.on_time(context);
  if (context.now.steady >= tcp_probes_.next_deadline()) {
    while (const auto* tcp_probe = tcp_probes_.on_time(context)) end_tcp_probe(context, tcp_probe);
  }
  if (context.now.steady >= confirmations_.next_deadline()) confirmations_.on_time(context);
}

}  // namespace hearsay::crash
