#include "sim/driver/simulated_cluster.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace hearsay::sim {

namespace {
constexpr Time kStart{std::chrono::hours(1)};  // not zero, so that an unset time does not look like the start
constexpr WallTime kWallStart{std::chrono::seconds(1'767'225'600)};  // 2026-01-01T00:00:00Z
constexpr std::uint16_t kPort = 7946;
constexpr Duration kDiskDelay = std::chrono::milliseconds(5);
constexpr Duration kDiskSays = std::chrono::milliseconds(1);  // until the node is told
// Used arrivals whose memory is kept for the next ones. After a storm, the rest is released.
constexpr std::size_t kArrivalsKept = 4096;
// Datagrams that wait for a paused or slow node: about as many as a socket of a few megabytes holds.
constexpr std::size_t kHeldMax = 8192;
// A slow node is told the time after this many inputs, even if more wait. The real driver reads as many.
constexpr std::size_t kDrainMax = 64;
// Linux tells a sender once per second that nobody listens there, and saves up to six of these messages.
constexpr Duration kRefusalInterval = std::chrono::seconds(1);
constexpr int kRefusalsSaved = 6;
// For the heap algorithms of the standard library, which put the greatest element first.
constexpr auto kLater = [](const auto& left, const auto& right) { return right < left; };

// The inverse of address_of().
std::optional<Place> first_holder_of(const Address& address) {
  if (!address.is_v4() || address.port != kPort || address.ip[0] != 10 || address.ip[3] == 0) return std::nullopt;
  const bool is_own = address.ip[1] == 0 && address.ip[3] <= 250 && address.scope == 0;
  return is_own ? std::optional(address.ip[2] * std::size_t{250} + address.ip[3] - 1) : std::nullopt;
}

}  // namespace

std::string name_of(Place place) { return "n" + std::to_string(place); }

Address address_of(Place place) {
  const std::array<std::uint8_t, 4> ip{10, 0, static_cast<std::uint8_t>(place / 250),
                                       static_cast<std::uint8_t>(place % 250 + 1)};
  return Address::from_ip(ip, kPort);
}

std::vector<Member> members_of(const Config& config, Place nodes) {
  std::vector<Member> all(nodes);
  for (Place place = 0; place < nodes; ++place) {
    all[place].name = name_of(place);
    all[place].address = address_of(place);
    all[place].tags = config.tags;
    all[place].incarnation = config.first_incarnation;
  }
  std::ranges::sort(all, {}, &Member::name);
  return all;
}

SimulatedCluster::SimulatedCluster(const Options& options)
    : network_(base::Rng(options.seed).fork("network"), options.network),
      rng_(base::Rng(options.seed).fork("world")),
      nonces_(base::Rng(options.seed).fork("nonces")),
      interner_(make_interner()),
      scratch_(make_scratch()),
      now_(kStart) {}

SimulatedCluster::~SimulatedCluster() = default;

Time SimulatedCluster::start_time() const { return kStart; }
Now SimulatedCluster::now() const { return {now_, kWallStart + (now_ - kStart)}; }

Now SimulatedCluster::now(const Actor& actor) const {
  const Duration passed = now_ - actor.drift_from;
  Time steady = actor.local_from + passed;
  if (actor.drift_ppm != 0) {
    constexpr std::int64_t kMillion = 1'000'000;
    steady += passed / kMillion * actor.drift_ppm + passed % kMillion * actor.drift_ppm / kMillion;
  }
  return {steady, kWallStart + (steady - kStart) + actor.wall_offset};
}

Time SimulatedCluster::cluster_time(const Actor& actor, Time local) const {
  if (local == kNever) return kNever;
  const Duration passed = local - actor.local_from;
  if (actor.drift_ppm == 0) return actor.drift_from + passed;
  constexpr std::int64_t kMillion = 1'000'000;
  const std::int64_t rate = kMillion + actor.drift_ppm;
  // Rounded up, because a node that is woken too early would find nothing due.
  return actor.drift_from + passed / rate * kMillion + passed % rate * kMillion / rate + Duration(2);
}

void SimulatedCluster::set_drift(Place place, std::int64_t ppm) {
  Actor& actor = actors_[place];
  actor.local_from = now(actor).steady;
  actor.drift_from = now_;
  actor.drift_ppm = ppm;
  set_alarm(place);
}

void SimulatedCluster::set_slow(Place place, Duration takes) {
  actors_[place].takes = takes;
  actors_[place].drained = 0;
}

Place SimulatedCluster::add(Config config, std::span<const Member> known, std::optional<Place> replaces) {
  const Place place = actors_.size();
  config.advertise = address_of(place);
  if (replaces) {
    CHECK(!is_up(*replaces));
    std::swap(config.advertise, actors_[*replaces].config.advertise);
    moved_in_[*first_holder_of(config.advertise)] = place;
    moved_in_[place] = *replaces;
  }
  actors_.push_back(new Actor);
  alarms_.add();
  Actor& actor = actors_.back();
  actor.config = std::move(config);
  actor.drift_from = actor.local_from = kStart;
  start(place, known);
  return place;
}

void SimulatedCluster::start(Place place, std::span<const Member> known) {
  Actor& actor = actors_[place];
  CHECK(actor.node == nullptr && !performing_);
  if (actor.gone_at != kNever) close_streams(place);
  actor.off = false;
  ++actor.life;
  actor.paused = false;
  Resources resources;
  resources.seed = rng_.next();
  resources.interner = interner_;
  resources.scratch = scratch_;
  resources.aead = &aead_;
  resources.nonces = &nonces_;
  resources.known = known;
  actor.busy_until = now_;
  Config config = actor.config;
  config.kv.handles_save_kv = true;
  if (driver_ != nullptr) driver_->before_start(place, config, resources);
  if (recorder_ != nullptr && place == recorded_) {
    recorder_->start(config, resources, now(actor));
    resources.nonces = recorder_->nonce_source();
  }
  auto node = Node::create(config, resources, now(actor));
  CHECK(node.has_value());
  actor.node = std::move(*node);
  perform(place);
  if (driver_ != nullptr) return driver_->after_start(place);
  if (actor.config.kv.keep) command(place, Ask(CommandId{}, RestoreKv{actor.kv.all()}));
}

void SimulatedCluster::crash(Place place, Duration takes) {
  stop(place);
  if (takes <= Duration{}) return close_streams(place);
  actors_[place].gone_at = now_ + takes;
  set_alarm(place);
}

void SimulatedCluster::power_off(Place place) {
  stop(place);
  actors_[place].off = true;
  close_streams(place);
}

void SimulatedCluster::stop(Place place) {
  Actor& actor = actors_[place];
  actor.node.reset();
  for (const std::uint32_t number : actor.held) free_arrival(number);
  actor.held.clear();
}

void SimulatedCluster::close_streams(Place place) {
  actors_[place].gone_at = kNever;
  actors_[place].waiting.clear();
  for (;;) {
    const auto next = links_.lower_bound({place, 0});
    if (next == links_.end() || next->first.first != place) break;
    const std::shared_ptr<Link> link = next->second;
    hang_up(link, next->first == end_of(*link, true), "");
  }
  set_alarm(place);
}

void SimulatedCluster::restart(Place place, Incarnation incarnation, LamportTime lamport,
                               std::uint32_t generation) {
  actors_[place].config.first_incarnation = incarnation;
  actors_[place].config.first_lamport = lamport;
  actors_[place].config.first_generation = generation;
  start(place);
}

void SimulatedCluster::pause(Place place) {
  actors_[place].paused = true;
  set_alarm(place);
}

void SimulatedCluster::resume(Place place) {
  Actor& actor = actors_[place];
  actor.paused = false;
  while (!actor.held.empty() && actor.node && actor.takes == Duration{}) {
    const std::uint32_t number = actor.held.front();
    actor.held.pop_front();
    if (hand_over(actor, number)) perform(place);
    free_arrival(number);
  }
  set_alarm(place);
}

void SimulatedCluster::command(Place place, const Command& command) {
  tell(actors_[place], place, command);
  perform(place);
}

void SimulatedCluster::reply(Place place, CallId call, const Reply& reply) {
  tell(actors_[place], place, Recorder::Answer{call, reply});
  perform(place);
}

void SimulatedCluster::later(Place place, Duration after, std::function<void()> work) {
  arrive(place, after, [work = std::move(work)](Actor& actor) {
    work();
    actor.heard_nothing = true;
  });
}

void SimulatedCluster::intrude(Place to, const Address& from, ByteView bytes) {
  arrive(to, Duration::zero(), from, bytes);
}

void SimulatedCluster::run_for(Duration duration) {
  const Time end = now_ + duration;
  for (;;) {
    const Time alarm = alarms_.earliest();
    if (due_arrivals_.has_one_until(std::min(alarm, end))) {
      const Event event = due_arrivals_.pop();
      now_ = event.at;
      on_arrival(event.what);
    } else if (alarm <= end) {
      now_ = alarm;
      tell_time(alarms_.first());
    } else {
      break;
    }
  }
  now_ = end;
}

void SimulatedCluster::on_arrival(std::uint32_t number) {
  const Place place = arrivals_[number].place;
  Actor& actor = actors_[place];
  if (!listens(actor) && !arrivals_[number].input && !actor.off && !actor.forwarded) {
    if (const auto sender = place_of(arrivals_[number].from)) refuse_datagram(place, *sender);
  }
  const bool busy = !actor.held.empty() || now_ < actor.busy_until;
  if (actor.node != nullptr && (actor.paused || busy)) {
    hold(actor, number);
    return set_alarm(place);
  }
  actor.busy_until = now_ + actor.takes;
  actor.input_delay = {};
  if (hand_over(actor, number)) perform(place);
  free_arrival(number);
}

void SimulatedCluster::hold(Actor& actor, std::uint32_t number) {
  if (actor.held.size() >= kHeldMax && !arrivals_[number].input) {
    network_.count_overrun();
    return free_arrival(number);
  }
  arrivals_[number].held_at = now_;
  actor.held.push_back(number);
}

// The node has time: first for what has arrived, then for its deadlines.
void SimulatedCluster::tell_time(Place place) {
  Actor& actor = actors_[place];
  if (actor.node == nullptr) return close_streams(place);
  if (!actor.held.empty() && actor.drained < kDrainMax) {
    const std::uint32_t number = actor.held.front();
    actor.held.pop_front();
    ++actor.drained;
    actor.input_delay = now_ - arrivals_[number].held_at;
    actor.busy_until = now_ + actor.takes;
    if (hand_over(actor, number)) {
      perform(place);
    } else {
      set_alarm(place);
    }
    return free_arrival(number);
  }
  actor.drained = 0;
  if (!actor.held.empty() && cluster_time(actor, actor.node->next_deadline()) > now_) return set_alarm(place);
  actor.busy_until = now_ + actor.takes;
  actor.input_delay = {};
  tell(actor, place, Recorder::Tick{});
  perform(place);
}

void SimulatedCluster::Queue::push(const Event& event) {
  heap_.push_back(event);
  std::push_heap(heap_.begin(), heap_.end(), kLater);
}

SimulatedCluster::Event SimulatedCluster::Queue::pop() {
  std::pop_heap(heap_.begin(), heap_.end(), kLater);
  const Event event = heap_.back();
  heap_.pop_back();
  return event;
}

SimulatedCluster::Arrival& SimulatedCluster::plan_arrival(Place place, Duration after) {
  if (free_arrivals_.empty()) {
    free_arrivals_.push_back(static_cast<std::uint32_t>(arrivals_.size()));
    arrivals_.emplace_back();
  }
  const std::uint32_t number = free_arrivals_.back();
  free_arrivals_.pop_back();
  due_arrivals_.push({now_ + std::max(after, Duration{}), ++numbers_, number});
  Arrival& arrival = arrivals_[number];
  arrival.place = place;
  arrival.life = actors_[place].life;
  return arrival;
}

void SimulatedCluster::arrive(Place place, Duration after, std::function<void(Actor&)> input) {
  plan_arrival(place, after).input = std::move(input);
}

SimulatedCluster::Arrival& SimulatedCluster::arrive(Place place, Duration after, const Address& from,
                                                    ByteView datagram) {
  Arrival& arrival = plan_arrival(place, after);
  arrival.from = from;
  arrival.datagram.assign(datagram.begin(), datagram.end());
  return arrival;
}

bool SimulatedCluster::hand_over(Actor& actor, std::uint32_t number) {
  Arrival& arrival = arrivals_[number];
  if (actor.node == nullptr || actor.life != arrival.life) return false;
  if (arrival.input) {
    const auto input = std::move(arrival.input);  // the call may plan arrivals, which move this one in memory
    input(actor);
  } else {
    tell(actor, arrival.place, Recorder::Datagram{arrival.from, arrival.datagram});
  }
  return true;
}

void SimulatedCluster::free_arrival(std::uint32_t number) {
  Arrival& arrival = arrivals_[number];
  if (arrival.input) arrival.input = {};
  if (free_arrivals_.size() >= kArrivalsKept) Bytes().swap(arrival.datagram);
  free_arrivals_.push_back(number);
}

void SimulatedCluster::set_alarm(Place place) {
  const Actor& actor = actors_[place];
  if (actor.node == nullptr) return alarms_.set(place, actor.gone_at);
  if (actor.paused) return alarms_.set(place, kNever);
  Time due = std::max(now_, actor.busy_until);
  if (actor.held.empty()) due = std::max(due, cluster_time(actor, actor.node->next_deadline()));
  alarms_.set(place, due);
}

void SimulatedCluster::perform(Place place) {
  Actor& actor = actors_[place];
  if (!std::exchange(actor.heard_nothing, false)) {  // otherwise these are the actions of the previous input
    performing_ = true;
    if (recorder_ != nullptr && place == recorded_) recorder_->did(actor.node->actions());
    for (const auto& action : actor.node->actions()) {
      std::visit([&](const auto& body) { perform(place, body); }, action);
    }
    performing_ = false;
    if (on_input) on_input(place);
  }
  set_alarm(place);
}

std::optional<Place> SimulatedCluster::place_of(const Address& address) const {
  const auto first = first_holder_of(address);
  if (!first || *first >= actors_.size()) return std::nullopt;
  const auto successor = moved_in_.find(*first);
  return successor == moved_in_.end() ? *first : successor->second;
}

void SimulatedCluster::perform(Place place, const SendDatagram& send) {
  const auto to = place_of(send.to);
  if (!to) return;
  const auto fate = network_.carry(place, *to, send.bytes.size(), now_);
  if (on_sent) on_sent(place, *to, send.bytes, fate.lost);
  if (fate.rejected) refuse_datagram(*to, place);
  if (fate.lost) return;
  const Address from = address_at(place);
  Arrival& arrival = arrive(*to, fate.delay, from, send.bytes);
  if (fate.flipped) arrival.datagram[*fate.flipped / 8] ^= static_cast<std::uint8_t>(1u << *fate.flipped % 8);
  if (fate.again) arrive(*to, *fate.again, from, send.bytes);
}

void SimulatedCluster::refuse_datagram(Place to, Place sender) {
  Time& spent = refusals_[{to, sender}];
  spent = std::max(spent, now_ - kRefusalsSaved * kRefusalInterval);
  if (spent + kRefusalInterval > now_) return;
  spent += kRefusalInterval;
  const auto delay = network_.carry_refusal(to, sender);
  if (!delay) return;
  arrive(sender, *delay, [this, to, sender](Actor& actor) {
    tell(actor, sender, Recorder::Undelivered{address_at(to), NetFault::refused});
  });
}

void SimulatedCluster::perform(Place place, const ResolveName& resolve) {
  Resolved resolved;
  if (const auto found = hosts_.find(resolve.host); found != hosts_.end()) {
    Address address = address_at(found->second);
    address.port = resolve.port;
    resolved.addresses.push_back(address);
  } else {
    resolved.why = "no such host";
  }
  arrive(place, network_.delay(place, place, 0, now_), [this, place, call = resolve.call, resolved](Actor& actor) {
    tell(actor, place, Recorder::Answer{call, resolved});
  });
}

// The node is told only after the disk has stored the keys. After a crash in between, the new keys are there.
void SimulatedCluster::perform(Place place, const SaveKeys& save) {
  if (driver_ != nullptr) return driver_->save(place, save);
  actors_[place].config.crypto.keys = save.keys;
  arrive(place, kDiskDelay,
         [this, place, call = save.call](Actor& actor) { tell(actor, place, Recorder::Answer{call, Saved{}}); });
}

void SimulatedCluster::perform(Place place, const SaveKv& save) {
  if (driver_ != nullptr) return driver_->save(place, save);
  arrive(place, kDiskDelay, [this, place, what = save.what](Actor& actor) {
    actor.kv.keep(*what);
    actor.heard_nothing = true;
    if (on_disk) on_disk(place, what.get());
  });
  // After a crash in between, the disk holds something that the node was not told of.
  arrive(place, kDiskDelay + kDiskSays, [this, place, number = save.what->number](Actor& actor) {
    tell(actor, place, Command(Ask(CommandId{}, KvKept{number})));
  });
}

void SimulatedCluster::perform(Place place, const Notify& notify) {
  if (on_notice) on_notice(place, notify.notice);
}

}  // namespace hearsay::sim
