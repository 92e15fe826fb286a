#include "runtime/net/pool.h"

#include <boost/asio/post.hpp>
#include <boost/system/system_error.hpp>
#include <variant>

#include "base/check.h"

namespace hearsay::net {
namespace {

// Compression may add bytes, at worst half as many again. The frame adds a few.
constexpr std::size_t queue_bytes_max(const Limits& limits) { return 2 * std::size_t{limits.stream_bytes_max}; }

// Deadlines of many nodes within this step share one wake-up. The protocol's timers are a hundred times as long.
// Deadlines are rounded up, so that no node is woken too early.
constexpr Duration kRingStep = std::chrono::milliseconds(1);

Time next_ring(Time deadline) {
  if (deadline >= kNever - kRingStep) return deadline;
  const Duration since = deadline.time_since_epoch();
  return Time((since + kRingStep - Duration(1)) / kRingStep * kRingStep);
}

// The loop reports descriptors in the order in which they became ready. So if the alarm is no later than this, all
// that arrived before the deadline has been read.
constexpr Duration kOnTime = 2 * kRingStep;

// At most this many host names are remembered with their addresses.
constexpr std::size_t kResolvedMax = 64;

// One for each message of an indirect probe: ping-req, ping, ack, relayed ack.
constexpr int kDrainRounds = 4;

}  // namespace

// ---- PooledNode ----

PooledNode::PooledNode(Pool& pool, PooledNodeOptions options, std::uint64_t number, std::unique_ptr<Node> node)
    : pool_(&pool), options_(std::move(options)), number_(number), node_(std::move(node)) {
  StreamHandler& self = *this;
  const Address dial_from = options_.own.valid() ? options_.own : pool.bound_.machine();
  streams_ = std::make_unique<Streams>(pool.loop_, dial_from, pool.family_,
                                       // The peer gives up after the same time.
                                       StreamLimits{.queue_bytes_max = queue_bytes_max(options_.config.limits),
                                                    .close_max = options_.config.swim.stream_timeout},
                                       self, pool.counters_);
}

void PooledNode::begin() {
  if (!std::exchange(begun_, true)) perform_input();
}

template <class Give>
void PooledNode::input(Give give) {
  CHECK(!performing_);
  if (pool_ == nullptr) return;
  begin();
  give(*node_, pool_->now());
  perform_input();
}

void PooledNode::perform_input() {
  note_members();  // before the notices, so that a listener that reads the members sees the change
  perform();
  pool_->schedule(*this);
}

void PooledNode::perform() {
  struct Performing {
    bool& flag;
    explicit Performing(bool& f) : flag(f) { flag = true; }
    ~Performing() { flag = false; }
  } const performing(performing_);
  for (const Action& action : node_->actions()) {
    std::visit([this](const auto& body) { perform(body); }, action);
  }
}

void PooledNode::note_members() {
  const std::uint64_t version = node_->members_version();
  if (version == members_version_) return;
  members_version_ = version;
  if (options_.on_members) options_.on_members(version);
}

// An answer leaves from the address that was asked. On a machine with several addresses, the system would choose
// one by the route, and acks from an address that was not probed are ignored.
void PooledNode::perform(const SendDatagram& action) {
  const bool answer = same_ip(action.to, asked_by_);
  pool_->udp_->send(options_.own.valid() || !answer ? options_.own : asked_at_, action.to, action.bytes);
}

void PooledNode::perform(const OpenStream& action) {
  streams_->open(action.stream, action.to, action.deadline - pool_->now().steady);
}

void PooledNode::perform(const WriteStream& action) { streams_->write(action.stream, action.bytes); }

void PooledNode::perform(const CloseStream& action) { streams_->close(action.stream, action.abort); }

void PooledNode::perform(const ResolveName& action) {
  const auto done = [pooled = self_, call = action.call, host = action.host](const Resolved& resolved) {
    const auto self = pooled.lock();
    if (self == nullptr) return;
    auto& known = self->resolved_;
    if (!resolved.addresses.empty() && (known.size() < kResolvedMax || known.contains(host)))
      known[host] = resolved.addresses;
    self->input([&](Node& node, Now now) { node.on_reply(now, call, resolved); });
  };
  pool_->resolver_->resolve(action.host, action.port, done);
}

std::span<const Address> PooledNode::resolved(const std::string& host) const {
  const auto found = resolved_.find(host);
  return found == resolved_.end() ? std::span<const Address>() : found->second;
}

void PooledNode::perform(const SaveKeys& action) {
  const auto done = [pooled = self_, &loop = pool_->loop_, call = action.call](std::string error) {
    asio::post(loop, [pooled, call, error = std::move(error)] {
      const auto self = pooled.lock();
      if (self == nullptr) return;
      self->input([&](Node& node, Now now) { node.on_reply(now, call, Saved{error}); });
    });
  };
  options_.save_keys(action.keys, done);
}

void PooledNode::perform(const SaveKv& action) { options_.save_kv(action); }

void PooledNode::perform(const Notify& action) {
  if (options_.on_notice) options_.on_notice(action.notice);
}

void PooledNode::on_stream(const StreamInput& what) {
  input([&](Node& node, Now now) { node.on_stream(now, what); });
}

void PooledNode::on_datagram(const Address& to, const Address& from, ByteView bytes) {
  asked_at_ = to;
  asked_by_ = from;
  input([&](Node& node, Now now) { node.on_datagram(now, from, bytes); });
  asked_by_ = {};
}

void PooledNode::command(Command command) {
  if (pool_ == nullptr) return;
  if (!performing_) return input([&](Node& node, Now now) { node.on_command(now, command); });
  asio::post(pool_->loop_, [pooled = self_, command = std::move(command)] {
    if (const auto self = pooled.lock()) self->command(command);
  });
}

void PooledNode::use(const std::function<void(Node&, Now)>& work) {
  CHECK(!performing_);
  if (pool_ == nullptr) return;
  begin();
  // The actions of the last input are still readable, and must not be performed twice. on_time() replaces them.
  // Called again with the same time, it asks for nothing new.
  const Now now = pool_->now();
  for (int i = 0; i < 3; ++i) {
    node_->on_time(now);
    perform();
    if (node_->actions().empty()) break;
  }
  const bool had_more = !node_->actions().empty();
  work(*node_, now);
  note_members();
  if (!had_more) perform();
  pool_->schedule(*this);
}

// ---- Pool ----

Pool::Pool(asio::io_context& loop, LogSink log) : loop_(loop), log_(std::move(log)), interner_(make_interner()) {}

Pool::~Pool() { close(); }

Result<Address> Pool::open(const Address& bind) {
  CHECK(udp_ == nullptr);
  auto both = bind_both(bind);
  if (!both) return Failure(both.error());
  accept_with_first_byte(both->listener.get());
  bound_ = both->address;
  family_ = Family::of(bound_);
  DatagramHandler& datagrams = *this;
  AcceptHandler& connections = *this;
  try {
    udp_ = std::make_shared<Udp>(loop_, std::move(both->udp), bound_, datagrams, counters_);
    listener_ = std::make_shared<Listener>(loop_, std::move(both->listener), connections, counters_);
    alarm_ = std::make_shared<Alarm>(loop_, [this] { ring(); });
  } catch (const boost::system::system_error& error) {
    close();
    return fail(Errc::io, std::string("the event loop takes no more sockets: ") + error.what(),
                "raise the limit of open files ('ulimit -n')");
  }
  resolver_ = std::make_unique<Resolver>(loop_, family_.reaches_v4(bound_), family_.v6, counters_);
  return bound_;
}

Result<std::shared_ptr<PooledNode>> Pool::add(PooledNodeOptions options) {
  CHECK(udp_ != nullptr);
  options.own = options.own.machine();
  if (options.config.advertise.port == 0) options.config.advertise.port = bound_.port;
  if (options.own.valid() ? by_address_.count(options.own) != 0 : rest_ != nullptr) {
    return fail(Errc::invalid_config,
                options.own.valid() ? "another node of this pool has the address " + ip_to_string(options.own)
                                    : "another node of this pool already takes all that comes",
                "give each node an address of its own");
  }
  options.config.crypto.save_keys = options.save_keys != nullptr;
  Resources resources{options.seed, &aead_, &nonces_, interner_};
  resources.former = options.former;
  resources.identity = options.identity;
  resources.saved_identity = std::exchange(options.saved_identity, {});
  auto node = Node::create(options.config, resources, now());
  if (!node) return Failure(node.error());

  const std::uint64_t number = next_number_++;
  const std::shared_ptr<PooledNode> pooled(new PooledNode(*this, std::move(options), number, std::move(*node)));
  pooled->self_ = pooled;
  nodes_.emplace(number, pooled);
  if (pooled->options_.own.valid()) {
    by_address_.emplace(pooled->options_.own, pooled.get());
  } else {
    rest_ = pooled.get();
  }
  schedule_.emplace(std::pair(kNever, number), pooled.get());
  if (started_) {
    asio::post(loop_, [weak = pooled->self_] {
      const auto self = weak.lock();
      if (self != nullptr && self->pool_ != nullptr) self->begin();
    });
  }
  return pooled;
}

void Pool::start() {
  if (udp_ == nullptr) return;
  started_ = true;
  udp_->start();
  listener_->start();
  alarm_->start();
  const auto nodes = nodes_;
  for (const auto& [number, pooled] : nodes) {
    if (pooled->pool_ != nullptr) pooled->begin();
  }
}

void Pool::remove(PooledNode& pooled) {
  if (pooled.pool_ == nullptr) return;
  CHECK(pooled.pool_ == this && !pooled.performing_);
  schedule_.erase({pooled.deadline_, pooled.number_});
  by_address_.erase(pooled.options_.own);
  if (rest_ == &pooled) rest_ = nullptr;
  pooled.pool_ = nullptr;
  pooled.streams_.reset();
  nodes_.erase(pooled.number_);
}

void Pool::close() {
  while (!nodes_.empty()) {
    const auto pooled = nodes_.begin()->second;
    remove(*pooled);
  }
  resolver_.reset();
  if (udp_ != nullptr) udp_->close();
  if (listener_ != nullptr) listener_->close();
  if (alarm_ != nullptr) alarm_->close();
  udp_.reset();
  listener_.reset();
  alarm_.reset();
}

void Pool::log(LogLevel level, const std::string& line) const {
  if (log_) log_(level, line);
}

PooledNode* Pool::find(Address own) const {
  const auto found = by_address_.find(own.machine());
  return found == by_address_.end() ? rest_ : found->second;
}

void Pool::on_datagram(const Address& to, const Address& from, ByteView bytes) {
  PooledNode* pooled = find(to);
  if (pooled == nullptr) {
    ++counters_.datagrams_unrouted;
    return;
  }
  pooled->on_datagram(to, from, bytes);
}

void Pool::on_send_failed(const Address& from, const Address& to, NetFault error) {
  PooledNode* pooled = find(from);
  if (pooled == nullptr) return;  // removed meanwhile
  pooled->input([&](Node& node, Now now) { node.on_send_failed(now, to, error); });
}

void Pool::on_accept(Fd fd, const Address& local, const Address& peer) {
  PooledNode* pooled = find(local);
  if (pooled == nullptr) {
    ++counters_.streams_unrouted;
    reset_on_close(fd.get());
    return;
  }
  pooled->streams_->accept(std::move(fd), local, peer);
}

void Pool::on_accept_error(const std::string& why) {
  log(LogLevel::warning, "cannot accept connections on " + to_string(bound_) + ": " + why + "; trying again");
}

void Pool::schedule(PooledNode& pooled) {
  const Time deadline = pooled.node_->next_deadline();
  if (deadline != pooled.deadline_) {
    auto entry = schedule_.extract({pooled.deadline_, pooled.number_});
    entry.key().first = pooled.deadline_ = deadline;
    schedule_.insert(std::move(entry));
  }
  if (!ringing_) alarm_->set(next_ring(schedule_.begin()->first.first));
}

void Pool::list_due() {
  due_.clear();
  const Time at = clock_.now().steady;
  for (const auto& [key, pooled] : schedule_) {
    if (key.first > at) break;
    due_.push_back(pooled->self_);
  }
}

bool Pool::has_input() {
  polled_ = {{udp_->fd(), POLLIN, 0}, {listener_->fd(), POLLIN, 0}};
  for (const auto& pooled : due_) pooled.lock()->streams_->list(polled_);
  return ::poll(polled_.data(), polled_.size(), 0) != 0;
}

void Pool::ring() {
  const auto udp = udp_;
  const auto listener = listener_;
  ringing_ = true;
  list_due();
  // Reads everything that has arrived before it runs the timers. After a pause, acks wait in the socket while every
  // timer is due, and members would be suspected wrongly.
  const bool is_late = !due_.empty() && clock_.now().steady - schedule_.begin()->first.first > kOnTime;
  const bool reads = is_late && has_input();
  if (reads) {
    // Nodes of one pool may answer each other here. The next round then delivers their answers.
    for (int round = 0; round < kDrainRounds && udp->drain(Udp::kDrainMax) != 0; ++round) {
    }
    listener->drain();
    list_due();
  }
  // Calls each node once. A node that is due again at once waits for the next call, so that packets which arrive
  // meanwhile are read first.
  udp->send_after([&] {
    for (const auto& weak : due_) {
      const auto pooled = weak.lock();
      if (pooled == nullptr || pooled->pool_ == nullptr) continue;
      if (reads) pooled->streams_->drain();
      pooled->input([](Node& node, Now now) { node.on_time(now); });
    }
  });
  ringing_ = false;
  if (alarm_ != nullptr && !schedule_.empty()) alarm_->set(next_ring(schedule_.begin()->first.first));
}

}  // namespace hearsay::net
