#include "membership/swim/push_pull.h"

#include <algorithm>

#include "base/types/ephemeral.h"
#include "membership/broadcast/peer_picker.h"
#include "membership/component/own_facts.h"
#include "membership/swim/table_summary.h"
#include "membership/table/precedence.h"
#include "wire/serf.h"

namespace hearsay::swim {

using component::Context;
using component::Origin;
using table::Verdict;

namespace {
// News of a newcomer reaches every member well within this time.
constexpr Duration kUnknownFor = std::chrono::seconds(30);

table::AliveClaim alive_claim(const Context& context, const wire::PushNode& node) {
  return {node.name, node.incarnation, node.addr, component::port_or_own(context, node.port), node.meta, node.vsn};
}

// The other members that are down in this table, and up at a higher incarnation in ours; sorted.
std::vector<std::string_view> returned_since(const Context& context, const wire::PushPull& table) {
  std::vector<std::string_view> names;
  for (const auto& node : table.nodes) {
    if (node.state != wire::NodeState::left && node.state != wire::NodeState::dead) continue;
    const MemberId id = context.members.find(node.name);
    if (!id.valid() || context.members.is_self(id)) continue;
    const auto& row = context.members.row(id);
    if (table::is_up(row.verdict) && row.incarnation > node.incarnation.value) names.push_back(node.name);
  }
  std::ranges::sort(names);
  return names;
}

}  // namespace

std::optional<table::AliveClaim> newcomer_in(const Context& context, const wire::PushPull& table,
                                             const Address& from) {
  if (!table.join) return std::nullopt;
  const auto is_there = [&](const wire::PushNode& node) {
    return node.state == wire::NodeState::alive && same_ip(Address::from_ip(node.addr, node.port), from);
  };
  auto found = table.nodes.begin();
  if (table.nodes.size() != 1) {
    found = std::ranges::find_if(table.nodes, is_there);
    if (found == table.nodes.end() || std::find_if(found + 1, table.nodes.end(), is_there) != table.nodes.end())
      return std::nullopt;
  }
  if (found->state != wire::NodeState::alive) return std::nullopt;
  return alive_claim(context, *found);
}

wire::PushPull make_push_pull(const Context& context, bool join, ByteView user_state) {
  const auto& members = context.members;
  constexpr wire::NodeState kStates[] = {wire::NodeState::alive, wire::NodeState::suspect, wire::NodeState::dead,
                                         wire::NodeState::left};
  wire::PushPull table;
  table.join = join;
  table.cluster = context.config.cluster;
  table.user_state = user_state;
  table.nodes.reserve(members.size());
  for (const MemberId id : members.order()) {
    const auto& row = members.row(id);
    // Other zones do not probe the member, so after a long cut they can learn of its leave only from a table.
    const bool gone = row.verdict == Verdict::left && !members.is_self(id) && members.zones().of(id) == nullptr &&
                      context.now.steady - row.verdict_since > context.config.swim.gossip_to_the_dead;
    // Incarnation 0: known only from our previous run.
    if (gone || (row.incarnation == 0 && !members.is_unreachable(id))) continue;
    table.nodes.push_back(
        {members.name(id), members.addr(id), row.port, members.meta(id), Incarnation{row.incarnation},
         members.is_unreachable(id) ? wire::NodeState::unreachable : kStates[static_cast<std::size_t>(row.verdict)],
         row.versions});
  }
  return table;
}

void PushPull::start(Context& context) {
  const Duration interval = context.config.swim.push_pull_interval;
  if (interval == Duration::zero()) return;
  tick_ = context.after(rng_.within(interval));
}

StreamId PushPull::greet(Context& context, const Address& peer, std::string_view node) {
  if (node.empty() && context.config.cluster.empty()) return {};
  const Bytes greeting = wire::greeting(context.extension, context.config.cluster);
  return context.out.request(peer, context.after(context.config.swim.stream_timeout),
                             component::ping(context, {}, node, greeting));
}

StreamId PushPull::introduce(Context& context, const Address& peer, std::string_view /*node*/) {
  Bytes state;
  user_state_->write(context, state);
  return context.out.request(peer, context.after(context.config.swim.stream_timeout),
                             own_table(context, true, state));
}

StreamId PushPull::ask_for(Context& context, const Address& peer, std::string_view node, SeqNo number,
                           Time deadline) {
  const Bytes greeting = wire::greeting(context.extension, context.config.cluster);
  const wire::Ping ping = component::ping(context, number, node, greeting);
  context.out.send_bare({peer}, ping);
  return context.out.request(peer, deadline, ping);
}

void PushPull::readmit(Context& context, const table::AliveClaim& newcomer, Incarnation held) {
  context.submit(component::next_life(newcomer, held));
}

void PushPull::welcome(Context& context, StreamId stream, std::string_view /*newcomer*/) {
  answer(context, stream, true);
}

void PushPull::on_reconfigured(Context& context) {
  if (context.config.swim.push_pull_interval == Duration::zero()) {
    tick_ = kNever;
  } else if (tick_ == kNever) {
    start(context);
  }
}

void PushPull::on_time(Context& context) {
  const bool up = table::is_up(context.members.self_row().verdict);
  if (context.now.steady >= tick_) {
    tick_ = context.after(push_pull_period(context.config.swim.push_pull_interval, context.members.up()));
    if (const MemberId peer = up ? anyone(context) : MemberId{}; peer.valid()) compare_with(context, peer);
  }
  if (const auto seed = catch_up_.take_due_seed(context.now.steady); seed && up) ask_seed(context, *seed);
  for_joins_.on_time(context.now.steady);
  for_newcomers_.on_time(context.now.steady);
  if (catch_up_.take_due_exchange(context.now.steady)) {
    if (const MemberId peer = up ? anyone(context) : MemberId{}; peer.valid()) exchange_with(context, peer);
  }
}

MemberId PushPull::anyone(const Context& context) {
  broadcast::pick_peers(
      context.members, rng_, 1, [](MemberId, const table::Row& row) { return row.verdict == Verdict::alive; },
      picked_);
  return picked_.empty() ? MemberId{} : picked_[0];
}

void PushPull::compare_with(Context& context, MemberId member) {
  // Among N members, every Nth time the tables travel anyway, for the little that no summary covers. On average
  // that costs the same at every N.
  if (++compared_ >= context.members.up()) compared_ = 0;
  const auto& row = context.members.row(member);
  const bool compares = compared_ > 0 && !row.is_plain && row.versions[1] >= component::kStreamPingProtocol;
  const auto summary = compares ? summarize(context, *user_state_) : std::nullopt;
  if (!summary) return exchange_with(context, member);
  const Bytes greeting = wire::greeting(context.extension, context.config.cluster, *summary);
  // Without names, as a table: any node at the address answers, and takes it for no member's sign of life.
  comparing_.push_back(context.out.request(context.members.address(member),
                                           context.after(context.config.swim.stream_timeout),
                                           wire::Ping{{}, {}, {}, 0, {}, greeting}));
}

void PushPull::on_summary(Context& context, const Origin& origin, SeqNo seq, ByteView summary) {
  Bytes payload;
  if (const auto ours = agree(context, *user_state_, summary)) {
    base::ByteWriter writer(payload);
    wire::encode(writer, *ours);
    on_equal(context, Role::request);
  }
  context.out.answer(origin.stream, wire::Ack{seq, payload});
}

PushPull::Compared PushPull::on_message(Context& context, const Origin& origin, const wire::Ack& ack) {
  if (std::erase(comparing_, origin.stream) == 0) return Compared::not_ours;
  if (!ack.payload.empty() && agree(context, *user_state_, ack.payload)) {
    on_equal(context, Role::answer);
    return Compared::equal;
  }
  if (table::is_up(context.members.self_row().verdict)) send_table(context, origin.from);
  return Compared::different;
}

void PushPull::on_equal(Context& context, Role role) {
  unknown_since_ = {};
  is_unseen_ = false;
  catch_up_.on_exchanged(context, role, false);
}

void PushPull::exchange_with(Context& context, MemberId member) {
  send_table(context, context.members.address(member));
}

wire::PushPull PushPull::own_table(const Context& context, bool join, ByteView user_state, ByteView absent) const {
  wire::PushPull table = make_push_pull(context, join, user_state);
  table.absent = absent;
  if (unheard_zones_.empty()) return table;
  // Until this node has tried these zones itself, it must not pass their members on as alive.
  for (wire::PushNode& node : table.nodes) {
    const auto* zone = context.members.zones().of(context.members.find(node.name));
    if (node.state == wire::NodeState::alive && zone != nullptr && !zone->round_trip &&
        unheard_zones_.contains(zone->name))
      node.state = wire::NodeState::unreachable;
  }
  return table;
}

void PushPull::note_unheard_zone(const Context& context, MemberId member) {
  const table::ZoneTable& zones = context.members.zones();
  std::erase_if(unheard_zones_, [&](const std::string& name) { return !zones.has(name); });
  if (zones.is_far(member)) unheard_zones_.insert(zones.of(member)->name);
}

void PushPull::send_table(Context& context, const Address& peer) {
  const Time deadline = context.after(context.config.swim.stream_timeout);
  catch_up_.on_exchange_begun(context);
  Bytes state;
  user_state_->write(context, state);
  pending_.push_back(context.out.request(peer, deadline, own_table(context, false, state)));
}

void PushPull::ask_seed(Context& context, const Address& seed) {
  Bytes state;
  user_state_->write(context, state);
  wire::PushPull own = own_table(context, false, state);
  std::erase_if(own.nodes, [&](const auto& node) { return node.name != context.config.name; });
  pending_.push_back(context.out.request(seed, context.after(context.config.swim.stream_timeout), own));
  catch_up_.on_seed_asked(pending_.back());
}

void PushPull::answer(Context& context, StreamId stream, bool join) {
  Bytes state;
  user_state_->write(context, state);
  context.out.answer(stream, own_table(context, join, state, absent_members(context, join)));
}

void PushPull::answer_request(Context& context, StreamId stream, const wire::PushPull& request) {
  if (request.nodes.size() != 1 || context.members.size() < kCrowd) return answer(context, stream, request.join);
  const auto write = [&](Bytes& out) {
    Bytes state;
    user_state_->write(context, state);
    base::ByteWriter writer(out);
    wire::encode(writer, own_table(context, request.join, state, absent_members(context, request.join)));
  };
  // A node that joins must get the latest word about its own last run. Later it only looks for new members.
  context.out.answer_encoded(stream, request.join ? for_joins_.get(context, context.members.version(), write)
                                                  : for_newcomers_.get(context, context.members.size(), write));
}

void PushPull::on_message(Context& context, const Origin& origin, const wire::PushPull& table, Role role) {
  const bool asked = std::erase(pending_, origin.stream) > 0;
  if (role == Role::request) {
    if (const std::string why = refusal_of_sender(context, origin, table); !why.empty()) {
      context.out.answer(origin.stream, wire::ErrorReply{why});
      return;
    }
    answer_request(context, origin.stream, table);
    if (!catch_up_.is_answered()) hurry(context);
  }
  // If hundreds join at once and gossip what they learn, such echoes crowd out real news.
  const bool is_alone = context.members.up() <= 1;
  const bool is_old = catch_up_.meet_crowd(context, origin, table, role, asked);
  if (is_old) context.outcomes.reserve(2 * table.nodes.size());  // each with its intent
  bool news = false;
  for (const auto& node : table.nodes) {
    const bool known = is_old && (is_alone || !context.members.find(node.name).valid());
    const bool is_inherited = is_alone && role == Role::join_answer && node.state == wire::NodeState::suspect;
    news = (is_inherited ? inherit_suspect(context, origin, node) : merge(context, origin, node, known)) || news;
  }
  if (!table.user_state.empty())
    user_state_->merge(context, origin, table.user_state, role == Role::join_answer,
                       returned_since(context, table));
  if (role == Role::answer) look_for_self(context, origin, table);
  context.counters.add(Count::push_pulls);
  catch_up_.on_exchanged(context, role, news);
}

void PushPull::look_for_self(Context& context, const Origin& origin, const wire::PushPull& table) {
  if (std::ranges::any_of(table.nodes, [&](const auto& node) { return node.name == context.config.name; })) {
    unknown_since_ = {};
    is_unseen_ = false;
    return;
  }
  if (unknown_since_ == Time{}) unknown_since_ = context.now.steady;
  if (context.now.steady - unknown_since_ < kUnknownFor) return;
  unknown_since_ = context.now.steady;
  is_unseen_ = true;
  context.out.notify({context.now, Warning{"the member at " + to_string(origin.from) +
                                           " answers, but does not know this node: others may not reach it at " +
                                           to_string(context.config.advertise) +
                                           "; check the address that it advertises, and the firewalls"}});
}

// A table does not name its sender. If all its members at the address it came from are refused, the sender is one
// of them. It is told why, and gets no table.
std::string PushPull::refusal_of_sender(Context& context, const Origin& origin, const wire::PushPull& table) {
  const auto& policy = context.config.admission;
  if (context.admission == nullptr || (policy.admits_all() && !context.members.zones().is_full())) return {};
  std::string why;
  for (const auto& node : table.nodes) {
    const Address address = Address::from_ip(node.addr, component::port_or_own(context, node.port));
    if (!same_ip(address, origin.from)) continue;
    const table::AliveClaim alive = alive_claim(context, node);
    auto reason = context.admission->refuses(policy, context.members, alive);
    if (!reason) return {};
    context.counters.add(Count::dropped_admission);
    if (why.empty()) {
      why = context.config.name + " does not admit " + std::string(node.name.substr(0, kNameBytesMax)) + " at " +
            to_string(address) + ": " + *reason;
    }
    context.admission->refused(context.now, context.out, alive, origin.from, *std::move(reason));
  }
  return why;
}

void PushPull::on_stream_end(Context& context, StreamId stream) {
  catch_up_.on_stream_end(context, stream);
  if (std::erase(pending_, stream) + std::erase(comparing_, stream) > 0)
    context.counters.add(Count::push_pull_failures);
}

// memberlist drops a suspect that it does not know. But a suspect is a member, and its services are in use.
bool PushPull::inherit_suspect(Context& context, const Origin& origin, const wire::PushNode& node) {
  wire::PushNode alive = node;
  alive.state = wire::NodeState::alive;
  const bool is_new = node.name != context.config.name && merge(context, origin, alive, true);
  // This node has not probed it, so it must not spread the suspicion as a further accuser.
  return merge(context, origin, node, is_new) || is_new;
}

bool PushPull::merge(Context& context, const Origin& origin, const wire::PushNode& node, bool known) {
  // A bad entry is skipped. memberlist rejects the whole exchange, so that one node could block all joins.
  if (!table::versions_fit(node.vsn, context.members.our_versions())) {
    context.counters.add(Count::dropped_merge_entry);
    return false;
  }
  const table::AliveClaim alive = alive_claim(context, node);
  if (node.state == wire::NodeState::alive && context.members.is_echo(alive)) return false;
  const std::string_view self = context.members.name(context.members.self());
  table::Claim claim;
  claim.evidence.source = Evidence::Source::push_pull;
  claim.evidence.heard_from = origin.from;
  claim.trust = component::trust_in(context, origin);
  const MemberId known_as = context.members.find(node.name);
  if (context.members.is_self(known_as)) {  // another node on our machine does not speak for us
    claim.authority = origin.answers_us() ? table::Authority::answer : table::Authority::anybody;
  } else {
    claim.authority = component::authority_of(
        origin, known_as.valid() ? context.members.address(known_as) : Address::from_ip(node.addr, node.port));
  }
  const bool is_of_our_zone =
      node.state == wire::NodeState::unreachable && component::zone_tags_in(node.meta).zone == context.config.zone;
  switch (node.state) {
    default:  // a state that memberlist does not have yet
      context.counters.add(Count::dropped_merge_entry);
      return false;
    case wire::NodeState::unreachable:
      if (!context.members.zones().is_on()) return false;
      if (node.incarnation.value == 0) {
        // The peer only remembers it. That may be old, but it is better than to know no other zone at all.
        if (context.members.zones().remembers || is_of_our_zone) return false;
        claim.kind = table::Claim::Kind::remembered;
        claim.body = alive;
        break;
      }
      // The peer is about to forget it, and this node may have done so already. But if this node brings their zone
      // back, the peer keeps it, and waits for our roll call.
      if (!known_as.valid() && !is_of_our_zone && is_ephemeral(wire::decode_tags(node.meta))) return false;
      known = true;  // as a rumor, it would reach the others after all
      claim.unheard = true;
      [[fallthrough]];
    case wire::NodeState::alive:
      if (known) claim.kind = table::Claim::Kind::known;
      claim.body = alive;
      break;
    case wire::NodeState::left:
      claim.body = table::DeadClaim{node.name, node.incarnation, node.name};
      break;
    case wire::NodeState::suspect:
    case wire::NodeState::dead:
      if (known) claim.kind = table::Claim::Kind::known;
      claim.evidence.accuser = self;
      claim.body = table::SuspectClaim{node.name, node.incarnation, self};
      break;
  }
  const bool is_unheard = claim.unheard;
  const component::Outcome outcome = context.submit(std::move(claim));
  if (is_unheard && outcome.appeared) note_unheard_zone(context, outcome.member);
  return outcome.accepted();
}

}  // namespace hearsay::swim
