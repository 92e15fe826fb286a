#include "sim/faults/fault_injector.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "hearsay/events.h"
#include "hearsay/queries.h"
#include "hearsay/state.h"

namespace hearsay::sim {

namespace {
// What a host reserves on disk in advance; see the agent's data directory.
constexpr std::uint32_t kIncarnationBlock = 16;
constexpr Duration kJoinInterval = std::chrono::seconds(5);  // until a node whose join failed tries again
// After the last fault. Until then, members have several tries to find each other by themselves.
constexpr Duration kSeedReplacedAfter = std::chrono::minutes(2);
constexpr Duration kSaveDelay = std::chrono::seconds(1);     // from a change to the file that contains it
constexpr Duration kGoodbye = std::chrono::milliseconds(1);  // from the goodbye to the end
constexpr std::uint64_t kStateKeys = 6;                      // few, so that they are deleted and written again
constexpr std::uint64_t kSharedKeys = 12;

std::string group_text(Place first, Place last) {
  return "n" + std::to_string(first) + " to n" + std::to_string(last);
}

std::string other_side_text(const Fault& fault) {
  return fault.against ? group_text(fault.against->first, fault.against->second) : "all others";
}

// Calls `handle` for each link between the fault's group and its other side.
template <class Handle>
void for_each_link(const Fault& fault, std::size_t nodes, Handle handle) {
  const auto [first, last] = fault.against.value_or(std::pair<Place, Place>(0, nodes - 1));
  for (Place inside = fault.other; inside <= fault.place; ++inside) {
    for (Place outside = first; outside <= last; ++outside) {
      if (outside < fault.other || outside > fault.place) handle(inside, outside);
    }
  }
}
}  // namespace

FaultInjector::FaultInjector(const ClusterPlan& plan, Measurements& measurements)
    : plan_(plan), measurements_(measurements), cluster_({plan.seed, plan.network}) {
  for (const Zone& zone : plan.zones) cluster_.network().add_zone(zone.first, zone.last);
  if (has_data_dirs(plan)) {
    agents_ = std::make_unique<Agents>(plan, cluster_, [this](Place place) { return runs(place); });
    agents_->say = [this](Place place, const std::string& what) { say(place, what.c_str()); };
    agents_->kill_machine = [this](Place place) {
      if (!agents_->is_visitor(place) && runs(place)) killed_.push_back(place);
      crash(place, {.power = true});
    };
  }
  base::Rng rng = base::Rng(plan.seed).fork("faults");
  for (const Fault& fault : plan.faults) {
    plan_fault(fault, rng);
    rng = rng.fork("next");
  }
  std::ranges::stable_sort(moments_, {}, &Moment::at);
}

void FaultInjector::plan_fault(const Fault& fault, const base::Rng& rng) {
  const Place place = fault.place;
  const Duration end = fault.at + fault.lasts;
  const bool ends = fault.lasts > Duration{};
  switch (fault.what) {
    // ---- a process ends, and may start again ----
    case Fault::What::crash:
    case Fault::What::dump:
      return plan_crash(fault.at, place, {.for_ever = true, .takes = fault.amount});
    case Fault::What::power_off:
      plan_crash(fault.at, place, {.for_ever = !ends, .power = true});
      if (ends) plan_at(end, [this, place] { restart(place, Disk::kept); });
      return;
    case Fault::What::restart:
      plan_crash(fault.at, place, {});
      return plan_at(end, [this, place] { restart(place, Disk::kept); });
    case Fault::What::wipe:
      plan_crash(fault.at, place, {});
      return plan_at(end, [this, place] { restart(place, Disk::wiped); });
    case Fault::What::restore:
      plan_crash(fault.at, place, {});
      return plan_at(end, [this, place] { restart(place, Disk::restored); });
    case Fault::What::backup:
      return plan_at(fault.at, [this, place] { agents_->back_up(place); });
    case Fault::What::stop:
      return plan_while(fault,
                        [this, place, ends](bool on) { on ? stop(place, !ends) : restart(place, Disk::kept); });
    case Fault::What::crash_on_write:
      plan_at(fault.at,
              [this, place] { agents_->disk(place).crash_at_write([this, place] { crash(place, {}); }); });
      return plan_at(end, [this, place] {
        agents_->disk(place).crash_at_write(nullptr);
        restart(place, Disk::kept);
      });
    case Fault::What::power_cut:
      return plan_power_cut(fault, rng);
    case Fault::What::mass_restart:
      return plan_mass_restart(fault, rng);
    case Fault::What::lose_disk:
      return plan_at(fault.at, [this, place] { actors_[place].has_disk = false; });

    // ---- something is wrong for a while ----
    case Fault::What::pause:
      return plan_while(fault, [this, place](bool on) { on ? pause(place) : resume(place); });
    case Fault::What::cut:
      return plan_while(fault, [this, fault](bool on) { cut(fault, on); });
    case Fault::What::one_way:
      return plan_while(fault, [this, fault](bool on) { cut_one_way(fault.place, fault.other, on); });
    case Fault::What::reject:
      return plan_while(fault, [this, fault](bool on) { reject(fault, on); });
    case Fault::What::loss:
      return plan_while(fault, [this, fault](bool on) { cluster_.network().set_loss(on ? fault.share : 0); });
    case Fault::What::corrupt:
      return plan_while(fault, [this, fault](bool on) { cluster_.network().set_corrupt(on ? fault.share : 0); });
    case Fault::What::slow:
      return plan_while(fault,
                        [this, fault](bool on) { cluster_.set_slow(fault.place, on ? fault.amount : Duration{}); });
    case Fault::What::drift:
      return plan_while(fault, [this, fault](bool on) { cluster_.set_drift(fault.place, on ? fault.ppm : 0); });
    case Fault::What::full_disk:  // the rollouts' feature reads it from the plan
      return plan_while(fault, [this, place](bool on) { say(place, on ? "has a full disk" : "has room again"); });
    case Fault::What::jump:
      return plan_at(fault.at, [this, fault] { cluster_.jump_wall(fault.place, fault.amount); });
    case Fault::What::flap:
      for (Duration turn = fault.at; turn < end; turn += 2 * fault.amount) {
        plan_at(turn, [this, fault] { cut(fault, true); });
        plan_at(std::min(turn + fault.amount, end), [this, fault] { cut(fault, false); });
      }
      return;
    case Fault::What::swizzle:
      return plan_swizzle(fault, rng);

    // ---- a node does what applications ask of it ----
    case Fault::What::join_storm:
      return plan_at(fault.at, [this, fault] {
        for (std::size_t i = 0; i < fault.count; ++i) join_anybody(add_node());
      });
    case Fault::What::churn:
      return plan_churn(fault, rng);
    case Fault::What::leave:
      return plan_at(fault.at, [this, place] { leave(place); });
    case Fault::What::tags:
      return plan_at(fault.at, [this, place] { change_tags(place); });
    case Fault::What::deadly_rollout:
      plan_at(end, [this] {
        for (const Place killed : std::exchange(killed_, {})) restart(killed, Disk::kept);
      });
      [[fallthrough]];
    case Fault::What::write:
    case Fault::What::kv:
    case Fault::What::event:
    case Fault::What::query:
    case Fault::What::force_leave:
    case Fault::What::prune:
    case Fault::What::reload:
    case Fault::What::health:
    case Fault::What::keys:
    case Fault::What::file:
    case Fault::What::rollout:
      return plan_at(fault.at, [this, fault, rng] { act(fault, rng); });
  }
}

void FaultInjector::act(const Fault& fault, const base::Rng& rng) {
  if (!runs(fault.place) || (agents_ && agents_->act(fault, rng))) return;
  if (fault.what == Fault::What::write) write_state(fault.place, rng);
  if (fault.what == Fault::What::kv) write_kv(fault.place, rng);
  if (fault.what == Fault::What::event) fire_event(fault.place, rng);
  if (fault.what == Fault::What::query) ask_query(fault.place, rng);
}

void FaultInjector::plan_while(const Fault& fault, const std::function<void(bool on)>& turn) {
  plan_at(fault.at, [turn] { turn(true); });
  if (fault.lasts > Duration{}) plan_at(fault.at + fault.lasts, [turn] { turn(false); });
}

void FaultInjector::plan_swizzle(const Fault& fault, base::Rng rng) {
  const Duration half = fault.lasts / 2;
  for_each_link(fault, plan_.nodes, [&](Place inside, Place outside) {
    const Duration cut = rng.within(half);
    const Duration heal = rng.within(half);
    plan_at(fault.at + cut, [this, inside, outside] { cut_link(inside, outside, true); });
    plan_at(fault.at + half + heal, [this, inside, outside] { cut_link(inside, outside, false); });
  });
}

std::vector<Place> FaultInjector::pick_share(double share, base::Rng& rng) const {
  std::vector<Place> all(plan_.nodes);
  for (Place place = 0; place < all.size(); ++place) all[place] = place;
  rng.shuffle(std::span<Place>(all));
  all.resize(static_cast<std::size_t>(share * static_cast<double>(all.size()) + 0.5));
  return all;
}

void FaultInjector::plan_power_cut(const Fault& fault, base::Rng rng) {
  for (const Place place : pick_share(fault.share, rng)) {
    plan_crash(fault.at, place, {.power = true});
    plan_at(fault.at + fault.lasts + rng.within(fault.amount), [this, place] { restart(place, Disk::kept); });
  }
}

void FaultInjector::plan_mass_restart(const Fault& fault, base::Rng rng) {
  for (const Place place : pick_share(fault.share, rng)) {
    const Duration at = fault.at + rng.within(fault.amount);
    if (agents_) {
      plan_at(at, [this, place] { stop(place); });
    } else {
      plan_at(at, [this, place] {
        if (cluster_.is_up(place)) cluster_.command(place, Goodbye{});
      });
      plan_crash(at + kGoodbye, place, {});
    }
    plan_at(at + fault.lasts, [this, place] { restart(place, Disk::kept); });
  }
}

void FaultInjector::start_joined() {
  known_ = members_of(plan_.config, plan_.nodes);
  for (Place place = 0; place < plan_.nodes; ++place)
    std::ranges::lower_bound(known_, name_of(place), {}, &Member::name)->zone = zone_of(plan_, place);
  for (Place place = 0; place < plan_.nodes; ++place) add_node(known_);
  measurements_.on_joined(plan_.nodes);
}

void FaultInjector::start() {
  if (plan_.joined) return start_joined();
  for (Place place = 0; place < plan_.nodes; ++place) {
    add_node();
    if (place > 0) join(place, 0);
  }
}

Place FaultInjector::add_node(std::span<const Member> known, std::optional<Place> replaces) {
  const Place place = actors_.size();
  Config config = plan_.config;
  config.name = name_of(place);
  config.zone = zone_of(plan_, place);
  config.kv.keep = config.kv.keep || writes_kv(plan_);
  // Like an agent: the peer to join is also a seed, so that a refused join is tried again.
  if (place > 0) config.contact.seeds = {to_string(cluster_.config(0).advertise)};
  actors_.emplace_back();
  if (on_start) on_start(place);
  measurements_.on_start(place, cluster_.elapsed());
  return cluster_.add(std::move(config), known, replaces);
}

std::optional<Place> FaultInjector::anybody_but(Place place) const {
  for (Place contact = 0; contact < actors_.size(); ++contact) {
    if (contact != place && cluster_.is_up(contact)) return contact;
  }
  return std::nullopt;
}

void FaultInjector::join_anybody(Place place) {
  if (const auto contact = anybody_but(place)) join(place, *contact);
}

std::vector<Place> FaultInjector::contacts(Place place) const {
  std::vector<Place> all;
  if (place > 0) all.push_back(0);  // add_node
  if (agents_) {
    for (const FormerMember& former : agents_->keeper(place).former()) {
      if (const auto known = place_of(former.name)) all.push_back(*known);
    }
  }
  bool joins_again = join_again_.contains(place);
  for (const auto& [command, join] : joins_) {
    if (join.place != place) continue;
    all.push_back(join.contact);
    joins_again = joins_again || !runs(join.contact);
  }
  if (const auto anybody = joins_again ? anybody_but(place) : std::nullopt) all.push_back(*anybody);
  return all;
}

void FaultInjector::join(Place place, Place contact) {
  ++commands_;
  if (begun_) joins_[commands_] = {place, contact};
  cluster_.command(place, Join{CommandId{commands_}, {to_string(cluster_.config(contact).advertise)}});
}

void FaultInjector::run_until(Duration until) {
  for (; next_moment_ < moments_.size() && moments_[next_moment_].at < until; ++next_moment_) {
    cluster_.run_for(zero_ + moments_[next_moment_].at - cluster_.elapsed());
    moments_[next_moment_].happens();
  }
  if (!healed_ && next_moment_ == moments_.size()) {
    healed_ = true;
    if (on_healed) on_healed();
  }
  cluster_.run_for(zero_ + until - cluster_.elapsed());
  for (Place place = 0; place < actors_.size(); ++place) {
    if (!actors_[place].has_left || !cluster_.is_up(place)) continue;
    save(place);
    agents_ ? stop(place) : crash(place, {});
  }
  if (clock() >= plan_.duration + kSeedReplacedAfter && !std::exchange(has_replaced_seed_, true)) replace_seed();
  for (auto again = join_again_.begin(); again != join_again_.end();) {
    if (again->second > clock()) {
      ++again;
      continue;
    }
    const Place place = again->first;
    again = join_again_.erase(again);
    if (runs(place)) join_anybody(place);
  }
}

// The others forget an ephemeral member that is away, so only its `join` leads it back. The manual asks for
// machines that stay, or for a name. If the first node is gone for good, that name comes to stand for another one.
void FaultInjector::replace_seed() {
  if (!agents_ || cluster_.is_up(0)) return;
  for (Place place = 1; place < actors_.size(); ++place) {
    const auto has_contact = [&] {
      return std::ranges::any_of(contacts(place), [&](Place to) { return runs(to); });
    };
    if (!runs(place) || !agents_->config(place).ephemeral || has_contact()) continue;
    say(place, "finds another machine under the name of its seed");
    join_anybody(place);
  }
}

void FaultInjector::heard(Place place, const Notice& notice) {
  if (agents_) agents_->on_notice(place, notice);
  const auto* done = std::get_if<CommandDone>(&notice.body);
  if (done == nullptr) return;
  if (actors_[place].leaves == done->id.value) actors_[place].has_left = true;
  if (const auto write = writes_.extract(done->id.value); !write.empty() && on_written && !done->error)
    on_written(place, write.mapped(), std::any_cast<const KvVersion&>(done->answer));
  const bool is_join = joins_.erase(done->id.value) > 0;
  if (is_join && done->error) join_again_[place] = clock() + kJoinInterval;
}

bool FaultInjector::runs(Place place) const {
  const Actor& actor = actors_[place];
  return cluster_.is_up(place) && !actor.paused && !actor.stops && actor.leaves == 0;
}

std::optional<Place> FaultInjector::place_of(std::string_view name) const {
  Place place = 0;
  if (!name.starts_with('n')) return std::nullopt;
  const auto [end, error] = std::from_chars(name.data() + 1, name.data() + name.size(), place);
  if (error != std::errc() || place >= actors_.size() || name != name_of(place)) return std::nullopt;
  return place;
}

// Stores what an agent writes while it runs, except for what it reserves. After a crash, this is a moment old.
void FaultInjector::save(Place place) {
  if (!cluster_.is_up(place)) return;
  const NodeInfo info = cluster_.node(place).info();
  actors_[place].lamport = info.lamport;
  actors_[place].event_time = info.of<EventFigures>().time;
  actors_[place].query_time = info.of<QueryFigures>().time;
}

void FaultInjector::plan_crash(Duration at, Place place, const End& end) {
  plan_at(std::max(Duration{}, at - kSaveDelay), [this, place] { save(place); });
  plan_at(at, [this, place, end] { crash(place, end); });
}

void FaultInjector::crash(Place place, const End& end) {
  Actor& actor = actors_[place];
  if (agents_ && end.power) agents_->on_power_off(place);
  if (!cluster_.is_up(place)) {
    if (end.power) cluster_.power_off(place);
    return;
  }
  say(place, end.power ? "loses its power" : end.in_order ? "ends in order" : "crashes");
  measurements_.on_crash(place, cluster_.elapsed(), end.for_ever);
  if (on_crash) on_crash(place);
  if (agents_) agents_->on_end(place, end.in_order);
  actor.incarnation = cluster_.node(place).info().self.incarnation.value;
  actor.generation = cluster_.node(place).info().of<StateFigures>().generation;
  actor.paused = actor.stops = false;
  end.power ? cluster_.power_off(place) : cluster_.crash(place, end.takes);
  std::erase_if(joins_, [place](const auto& join) { return join.second.place == place; });
  join_again_.erase(place);
}

void FaultInjector::stop(Place place, bool for_ever) {
  Actor& actor = actors_[place];
  if (!cluster_.is_up(place) || std::exchange(actor.stops, true)) return;
  say(place, "is told to end");
  agents_->stop(place, [this, place, for_ever] {
    if (!actors_[place].has_left) cluster_.command(place, Goodbye{});
    cluster_.later(place, kGoodbye,
                   [this, place, for_ever] { crash(place, {.for_ever = for_ever, .in_order = true}); });
  });
}

void FaultInjector::restart_agent(Place place, Disk disk) {
  Actor& actor = actors_[place];
  if (actor.stops) crash(place, {});  // its supervisor waits no longer
  if (cluster_.is_up(place)) return;
  if (!std::exchange(actor.has_disk, true)) disk = Disk::wiped;
  say(place, disk == Disk::kept    ? "starts again"
             : disk == Disk::wiped ? "starts again without its disk"
                                   : "starts again from its backup");
  if (disk != Disk::kept) agents_->replace_directory(place, disk == Disk::restored);
  actor.leaves = 0;
  actor.has_left = false;
  if (on_start) on_start(place);
  const auto& saved = agents_->disk(place).directory.state;
  measurements_.on_start(place, cluster_.elapsed(), Incarnation{saved ? saved->incarnation.value + 1 : 1},
                         Incarnation{actor.incarnation});
  cluster_.restart(place);
  if (!agents_->rejoin(place)) join_anybody(place);
}

void FaultInjector::restart(Place place, Disk disk) {
  if (agents_) return restart_agent(place, disk);
  Actor& actor = actors_[place];
  if (cluster_.is_up(place)) return;
  const bool kept = disk == Disk::kept && actor.has_disk;
  say(place, kept ? "starts again" : "starts again without its disk");
  const Incarnation incarnation{kept ? actor.incarnation + kIncarnationBlock : 1};
  if (!kept) actor.lamport = actor.event_time = actor.query_time = LamportTime{1};
  if (!kept) cluster_.lose_disk(place);
  actor.has_disk = true;
  actor.leaves = 0;
  actor.has_left = false;
  if (on_start) on_start(place);
  measurements_.on_start(place, cluster_.elapsed(), incarnation, Incarnation{actor.incarnation});
  cluster_.set_clocks(place, actor.event_time, actor.query_time);
  cluster_.restart(place, incarnation, actor.lamport, kept ? actor.generation + 1 : 1);
  join_anybody(place);
}

void FaultInjector::leave(Place place) {
  if (!runs(place)) return;
  say(place, "is told to leave");
  actors_[place].leaves = ++commands_;
  measurements_.on_leave(place, cluster_.elapsed());
  const auto announce = [this, place, id = CommandId{commands_}] { cluster_.command(place, Leave{id}); };
  agents_ ? agents_->hand_over(place, /*is_leaving=*/true, announce) : announce();
}

void FaultInjector::change_tags(Place place) {
  if (!runs(place)) return;
  Tags tags{{"version", std::to_string(++commands_)}};
  if (const std::string& zone = cluster_.config(place).zone; !zone.empty()) tags["zone"] = zone;
  measurements_.on_tags(place, cluster_.elapsed(), tags);
  cluster_.command(place, SetTags{CommandId{commands_}, tags});
}

void FaultInjector::write_state(Place place, base::Rng rng) {
  const auto state = cluster_.node(place).read(ReadState{cluster_.config(place).name});
  std::vector<StateWrite> writes(rng.chance(0.3) ? 2 + rng.bounded(3) : 1);
  const std::uint64_t first = rng.bounded(kStateKeys);
  for (std::size_t i = 0; i < writes.size(); ++i) {
    StateWrite& write = writes[i];
    const std::uint64_t number = (first + i) % kStateKeys;
    write.key = number == 0 ? "service:web" : "k" + std::to_string(number);
    const bool there = state && std::ranges::contains(state->items, write.key, &StateItem::key);
    if (there && rng.chance(0.4)) continue;  // it is deleted
    write.value = std::to_string(commands_ + 1);
    if (rng.chance(0.1)) write.value->resize(rng.bounded(4096), 'v');
    if (rng.chance(0.2)) write.ttl = std::chrono::seconds(1 + static_cast<std::int64_t>(rng.bounded(30)));
    if (number != 0) continue;
    write.value = "service web\nport " + std::to_string(commands_ % 60'000 + 1);
    write.ttl = {};
  }
  cluster_.command(place, Ask(CommandId{++commands_}, WriteState{std::move(writes)}));
}

void FaultInjector::write_kv(Place place, base::Rng rng) {
  std::vector<KvChange> changes(rng.chance(0.3) ? 2 + rng.bounded(3) : 1);
  const std::uint64_t first = rng.bounded(kSharedKeys);
  for (std::size_t i = 0; i < changes.size(); ++i) {
    KvChange& change = changes[i];
    change.key = "k" + std::to_string((first + i) % kSharedKeys);
    if (rng.chance(0.4) && cluster_.node(place).read(ReadKv{change.key})) continue;  // it is deleted
    change.value = std::to_string(commands_ + 1);
    if (rng.chance(0.1)) change.value->resize(rng.bounded(16384), 'v');
    if (rng.chance(0.1)) change.ttl = std::chrono::seconds(1 + static_cast<std::int64_t>(rng.bounded(60)));
  }
  writes_[++commands_] = changes.front().key;
  cluster_.command(place, Ask(CommandId{commands_}, WriteKv{std::move(changes)}));
}

void FaultInjector::fire_event(Place place, base::Rng rng) {
  FireEvent event{"e" + std::to_string(rng.bounded(3)), std::to_string(++commands_)};
  if (rng.chance(0.2)) event.payload.resize(rng.bounded(16384), 'v');
  cluster_.command(place, Ask(CommandId{commands_}, std::move(event)));
}

void FaultInjector::ask_query(Place place, base::Rng rng) {
  Query query{"load", std::to_string(++commands_)};
  if (rng.chance(0.3)) query.nodes = {cluster_.config(rng.bounded(actors_.size())).name};
  query.relays = static_cast<std::uint8_t>(rng.bounded(3));
  cluster_.command(place, Ask(CommandId{commands_}, std::move(query)));
}

void FaultInjector::pause(Place place) {
  if (!cluster_.is_up(place)) return;
  say(place, "is stopped");
  actors_[place].paused = true;
  measurements_.on_pause(place, cluster_.elapsed());
  cluster_.pause(place);
}

void FaultInjector::resume(Place place) {
  if (!cluster_.is_up(place) || !actors_[place].paused) return;
  say(place, "goes on");
  actors_[place].paused = false;
  measurements_.on_go_on(place, cluster_.elapsed());
  cluster_.resume(place);
}

void FaultInjector::cut_link(Place left, Place right, bool blocked) {
  auto& network = cluster_.network();
  if (blocked) {
    network.block(left, right);
    network.block(right, left);
  } else {
    network.unblock(left, right);
    network.unblock(right, left);
  }
}

void FaultInjector::cut_one_way(Place from, Place to, bool blocked) {
  say(from, ((blocked ? "is not heard any more by n" : "is heard again by n") + std::to_string(to)).c_str());
  blocked ? cluster_.network().block(from, to) : cluster_.network().unblock(from, to);
}

void FaultInjector::cut(const Fault& fault, bool blocked) {
  if (on_fault) {
    on_fault(group_text(fault.other, fault.place) + (blocked ? " are cut off from " + other_side_text(fault)
                                                             : " reach " + other_side_text(fault) + " again"));
  }
  for_each_link(fault, actors_.size(), [&](Place inside, Place outside) { cut_link(inside, outside, blocked); });
}

void FaultInjector::reject(const Fault& fault, bool rejected) {
  if (on_fault) {
    on_fault("a firewall around " + group_text(fault.other, fault.place) +
             (rejected ? " refuses " + other_side_text(fault) : " is gone"));
  }
  auto& network = cluster_.network();
  for_each_link(fault, actors_.size(), [&](Place inside, Place outside) {
    for (const auto& [from, to] : {std::pair(inside, outside), std::pair(outside, inside)}) {
      rejected ? network.reject(from, to) : network.let_through(from, to);
    }
  });
}

}  // namespace hearsay::sim
