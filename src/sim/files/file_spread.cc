#include "sim/files/file_spread.h"

#include <algorithm>
#include <bit>
#include <deque>
#include <map>
#include <memory>
#include <numeric>
#include <queue>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "services/files/swarm.h"

namespace hearsay::sim {
namespace {

namespace files = services::files;
using files::Swarm;

constexpr std::uint32_t kModelPieceBytes = 1u << 20;
constexpr std::uint64_t kSlowFactor = 10;
constexpr Time kFileStart = Time(std::chrono::hours(1));
constexpr Duration kStandstillMax = std::chrono::minutes(2);

class FileRun {
 public:
  explicit FileRun(const FilePlan& plan);
  FileReport run(const std::function<bool(double)>& progress);

 private:
  enum class Role : std::uint8_t { ordinary, slow, dying, wrong, silent };
  struct Machine {
    Role role = Role::ordinary;
    files::RateLimit incoming;
    std::unique_ptr<Swarm> swarm;  // null: it has not heard of the file, or is dead
    std::deque<std::size_t> turn;  // ends that may send a part
    bool sends = false;
    Time receives_until{};
    std::optional<Duration> done;
    bool known_dead = false;
  };
  // One end of a connection. The other one has the same number but for the lowest bit.
  struct End {
    std::size_t machine = 0;
    bool open = true;
    bool in_turn = false;
    std::deque<std::uint32_t> uploads{};
    std::uint32_t offset = 0;
    std::uint32_t parts_out = 0;
    Time last_arrival{};
  };
  struct Event {
    Time at;
    std::uint64_t number;
    std::function<void()> work;
    bool operator>(const Event& other) const { return std::pair(at, number) > std::pair(other.at, other.number); }
  };

  void at(Time time, std::function<void()> work) { events_.push({time, ++numbers_, std::move(work)}); }
  static std::string name_of(std::size_t machine) { return std::to_string(machine); }
  std::string zone_of(std::size_t machine) const { return std::to_string(machine % plan_.zones); }
  bool are_far(std::size_t first, std::size_t second) const { return first % plan_.zones != second % plan_.zones; }
  Duration latency(std::size_t from, std::size_t to) const {
    return are_far(from, to) ? plan_.far_latency : plan_.latency;
  }
  Duration time_for(std::uint64_t bytes, std::size_t machine) const {
    const std::uint64_t factor = machines_[machine].role == Role::slow ? kSlowFactor : 1;
    return Duration(static_cast<Duration::rep>(bytes * factor * 1'000'000'000 / plan_.rate));
  }
  std::uint32_t bytes_of(std::uint32_t piece) const;
  Swarm* swarm_at(std::size_t end) { return ends_[end].open ? machines_[ends_[end].machine].swarm.get() : nullptr; }

  void cast_roles();
  void begin(std::size_t machine);
  void tell_peers(std::size_t machine);
  void tick(std::size_t machine);
  void kill(std::size_t machine);
  void perform(std::size_t machine);
  void dial(std::size_t from, std::size_t to);
  // Calls `work` when a message arrives that is sent from this end now.
  void after_message(std::size_t end, std::function<void()> work);
  void queue_turn(std::size_t end);
  void send_part(std::size_t machine);
  void arrive(std::size_t end, std::uint32_t piece, std::uint32_t bytes, bool last);
  FileReport report() const;

  const FilePlan plan_;
  const std::uint32_t pieces_;
  base::Rng rng_;
  std::deque<Machine> machines_;
  std::vector<End> ends_;
  std::priority_queue<Event, std::vector<Event>, std::greater<>> events_;
  std::uint64_t numbers_ = 0;
  Time now_ = kFileStart;
  Time last_arrival_ = kFileStart;
  std::size_t waiting_ = 0;  // members that live, and lack the file
  std::uint64_t origin_bytes_ = 0, received_bytes_ = 0, far_bytes_ = 0;
  std::set<std::size_t> blamed_;
};

FileRun::FileRun(const FilePlan& plan)
    : plan_(plan),
      pieces_(static_cast<std::uint32_t>((plan.bytes + kModelPieceBytes - 1) / kModelPieceBytes)),
      rng_(plan.seed),
      machines_(plan.members),
      waiting_(plan.members - 1) {
  cast_roles();
  for (std::size_t machine = 0; machine < machines_.size(); ++machine) {
    const Duration heard = machine == 0 ? Duration{} : rng_.within(plan.announce);
    at(now_ + heard, [this, machine] { begin(machine); });
    if (machines_[machine].role != Role::dying) continue;
    const Duration lives = rng_.within(time_for(kModelPieceBytes, 0) * pieces_);
    at(now_ + heard + lives, [this, machine] { kill(machine); });
  }
}

void FileRun::cast_roles() {
  std::vector<std::size_t> order(machines_.size() - 1);
  std::iota(order.begin(), order.end(), 1);
  rng_.shuffle(std::span(order));
  for (const auto& [role, share] : {std::pair(Role::slow, plan_.slow), std::pair(Role::dying, plan_.dying),
                                    std::pair(Role::wrong, plan_.wrong), std::pair(Role::silent, plan_.silent)}) {
    for (double left = share * plan_.members; left >= 0.5 && !order.empty(); --left) {
      machines_[order.back()].role = role;
      order.pop_back();
    }
  }
}

std::uint32_t FileRun::bytes_of(std::uint32_t piece) const {
  if (piece == wire::kHashListPiece) return pieces_ * std::uint32_t{sizeof(wire::FileHash)};
  return static_cast<std::uint32_t>(
      std::min<std::uint64_t>(kModelPieceBytes, plan_.bytes - std::uint64_t{piece} * kModelPieceBytes));
}

// ---- members ----

void FileRun::begin(std::size_t machine) {
  const bool is_origin = machine == 0;
  Swarm::Start start{{plan_.seed, name_of(machine), zone_of(machine), name_of(0), zone_of(0)},
                     is_origin ? files::PieceSet::full(pieces_) : files::PieceSet(pieces_),
                     is_origin,
                     kModelPieceBytes};
  machines_[machine].swarm =
      std::make_unique<Swarm>(now_, std::move(start), rng_.fork(name_of(machine)), machines_[machine].incoming);
  tell_peers(machine);
  tick(machine);
}

void FileRun::tell_peers(std::size_t machine) {
  if (machines_[machine].swarm == nullptr) return;
  std::vector<files::Peer> peers;
  for (std::size_t other = 0; other < machines_.size(); ++other) {
    if (other != machine && !machines_[other].known_dead)
      peers.push_back({name_of(other), zone_of(other), other == 0 || machines_[other].done.has_value()});
  }
  machines_[machine].swarm->set_peers(now_, std::move(peers));
  perform(machine);
}

void FileRun::tick(std::size_t machine) {
  Swarm* swarm = machines_[machine].swarm.get();
  if (swarm == nullptr) return;
  // Only a member that looks for further peers needs to know who has the file by now.
  if (!swarm->have().is_full() && swarm->quiet(now_) > std::chrono::milliseconds(500)) tell_peers(machine);
  swarm->on_time(now_);
  perform(machine);
  at(now_ + Swarm::kTick, [this, machine] { tick(machine); });
}

// The machine loses its power, so no connection is closed.
void FileRun::kill(std::size_t machine) {
  machines_[machine].swarm.reset();
  if (!machines_[machine].done) --waiting_;
  at(now_ + plan_.detect, [this, machine] {
    machines_[machine].known_dead = true;
    for (std::size_t other = 0; other < machines_.size(); ++other) tell_peers(other);
  });
}

void FileRun::perform(std::size_t machine) {
  Machine& own = machines_[machine];
  for (const Swarm::Blame& blame : own.swarm->take_blames()) blamed_.insert(std::stoul(blame.peer));
  if (machine != 0 && !own.done && own.swarm->have().is_full()) {
    own.done = now_ - kFileStart;
    --waiting_;
  }
  for (Swarm::Action& action : own.swarm->take_actions()) {
    if (const auto* to = std::get_if<Swarm::Dial>(&action)) {
      dial(machine, std::stoul(to->peer));
    } else if (auto* send = std::get_if<Swarm::Send>(&action)) {
      after_message(send->link, [this, end = send->link ^ 1, message = std::move(send->message)] {
        swarm_at(end)->on_message(now_, end, message);
      });
    } else if (const auto* upload = std::get_if<Swarm::Upload>(&action)) {
      if (own.role != Role::silent) ends_[upload->link].uploads.push_back(upload->piece);
      queue_turn(upload->link);
    } else if (const auto* close = std::get_if<Swarm::Close>(&action)) {
      ends_[close->link].open = false;
      after_message(close->link, [this, end = close->link ^ 1] {
        swarm_at(end)->on_closed(now_, end);
        ends_[end].open = false;
      });
    }
  }
}

// ---- the network ----

void FileRun::dial(std::size_t from, std::size_t to) {
  at(now_ + 3 * latency(from, to), [this, from, to] {
    if (machines_[from].swarm == nullptr) return;
    if (machines_[to].swarm == nullptr) return machines_[from].swarm->on_dial_failed(now_, name_of(to));
    const std::size_t end = ends_.size();
    ends_.push_back({from});
    ends_.push_back({to});
    machines_[from].swarm->on_link(now_, end, name_of(to), true);
    machines_[to].swarm->on_link(now_, end + 1, name_of(from), false);
    perform(from);
    perform(to);
  });
}

void FileRun::after_message(std::size_t end, std::function<void()> work) {
  const std::size_t to = ends_[end ^ 1].machine;
  ends_[end].last_arrival = std::max(ends_[end].last_arrival, now_ + latency(ends_[end].machine, to));
  at(ends_[end].last_arrival, [this, end, to, work = std::move(work)] {
    if (swarm_at(end ^ 1) == nullptr) return;
    work();
    perform(to);
  });
}

void FileRun::queue_turn(std::size_t end) {
  End& own = ends_[end];
  const Duration round_trip = 2 * latency(own.machine, ends_[end ^ 1].machine);
  const auto window = 2 + round_trip / std::max(time_for(wire::kFileDataBytesMax, 0), Duration(1));
  if (own.in_turn || own.uploads.empty() || own.parts_out >= window) return;
  own.in_turn = true;
  machines_[own.machine].turn.push_back(end);
  if (!machines_[own.machine].sends) send_part(own.machine);
}

void FileRun::send_part(std::size_t machine) {
  Machine& own = machines_[machine];
  while (!own.turn.empty() && swarm_at(own.turn.front()) == nullptr) own.turn.pop_front();
  own.sends = !own.turn.empty();
  if (!own.sends) return;
  const std::size_t end = own.turn.front();
  own.turn.pop_front();
  End& from = ends_[end];
  const std::size_t to = ends_[end ^ 1].machine;
  const std::uint32_t piece = from.uploads.front();
  const auto bytes = std::min<std::uint32_t>(wire::kFileDataBytesMax, bytes_of(piece) - from.offset);
  from.offset += bytes;
  const bool last = from.offset == bytes_of(piece);
  if (last) {
    from.offset = 0;
    from.uploads.pop_front();
    own.swarm->on_sent(end);
  }
  if (machine == 0) origin_bytes_ += bytes;
  if (are_far(machine, to)) far_bytes_ += bytes;
  const Time sent = now_ + time_for(bytes, machine);
  const Time received = std::max(machines_[to].receives_until, now_) + time_for(bytes, to);
  machines_[to].receives_until = received;
  from.last_arrival = std::max(from.last_arrival, std::max(sent, received) + latency(machine, to));
  at(from.last_arrival, [this, end, piece, bytes, last] { arrive(end, piece, bytes, last); });
  ++from.parts_out;
  from.in_turn = false;
  at(sent, [this, machine] { send_part(machine); });
  queue_turn(end);
}

void FileRun::arrive(std::size_t end, std::uint32_t piece, std::uint32_t bytes, bool last) {
  Swarm* swarm = swarm_at(end ^ 1);
  if (swarm == nullptr) return;
  last_arrival_ = now_;
  received_bytes_ += bytes;
  const std::size_t from = ends_[end].machine;
  const std::size_t to = ends_[end ^ 1].machine;
  at(now_ + latency(to, from), [this, end] {
    --ends_[end].parts_out;
    queue_turn(end);
  });
  if (swarm->on_message(now_, end ^ 1, wire::FileData{piece, 0, {}}) && last)
    swarm->on_piece(now_, end ^ 1, machines_[from].role != Role::wrong);
  perform(to);
}

// ---- the run ----

FileReport FileRun::run(const std::function<bool(double)>& progress) {
  constexpr std::uint64_t kEventsPerReport = 100'000;
  const double wanted = static_cast<double>(plan_.bytes) * (plan_.members - 1);
  const Duration patience = kStandstillMax + time_for(kModelPieceBytes * kSlowFactor, 0);
  for (std::uint64_t count = 1; waiting_ > 0 && now_ - last_arrival_ < patience; ++count) {
    const Event event = events_.top();
    events_.pop();
    now_ = event.at;
    event.work();
    if (progress && count % kEventsPerReport == 0 &&
        !progress(std::min(1.0, static_cast<double>(received_bytes_) / wanted)))
      break;
  }
  return report();
}

FileReport FileRun::report() const {
  FileReport out;
  const auto hops = static_cast<std::uint32_t>(std::bit_width(plan_.members - 1));
  out.bound = time_for(bytes_of(0), 0) * (pieces_ + hops - 2) + time_for(bytes_of(pieces_ - 1), 0);
  std::map<Role, std::vector<Duration>> times;
  for (std::size_t machine = 1; machine < machines_.size(); ++machine) {
    const Machine& host = machines_[machine];
    if (host.role == Role::dying && host.swarm == nullptr) ++out.died;
    times[host.role].push_back(host.done.value_or(Duration::max()));
    if (host.role != Role::wrong && host.role != Role::silent && host.role != Role::dying &&
        blamed_.contains(machine))
      ++out.blamed_wrongly;
  }
  const auto when = [&](Role role, std::size_t percent) -> std::optional<Duration> {
    std::vector<Duration>& all = times[role];
    if (all.empty()) return std::nullopt;
    std::ranges::sort(all);
    const Duration time = all[(all.size() - 1) * percent / 100];
    return time == Duration::max() ? std::nullopt : std::optional(time);
  };
  out.half = when(Role::ordinary, 50);
  out.all = when(Role::ordinary, 100);
  out.slow = when(Role::slow, 100);
  const auto copies = [&](std::uint64_t bytes) {
    return static_cast<double>(bytes) / static_cast<double>(plan_.bytes);
  };
  out.origin_copies = copies(origin_bytes_);
  out.copies_received = copies(received_bytes_) / (plan_.members - 1);
  out.copies_across = plan_.zones > 1 ? copies(far_bytes_) / (plan_.zones - 1) : 0;
  out.blamed = static_cast<std::uint32_t>(blamed_.size());
  return out;
}

}  // namespace

FileReport spread_file(const FilePlan& plan, const std::function<bool(double)>& progress) {
  return FileRun(plan).run(progress);
}

}  // namespace hearsay::sim
