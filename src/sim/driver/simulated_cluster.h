// The virtual driver: runs the real nodes in one process under virtual time. Every run can be repeated exactly.
//
// The next event is the earliest arrival or alarm of a node. Equal arrivals come in the order of sending. At the
// same time, arrivals come before alarms, because nodes read their sockets before they learn the time. The
// arrivals at a paused node wait, and come in the same order when it continues.
#pragma once

#include <boost/ptr_container/ptr_vector.hpp>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/check.h"
#include "base/rng.h"
#include "hearsay/node.h"
#include "sim/driver/alarms.h"
#include "sim/driver/kv_disk.h"
#include "sim/driver/network.h"
#include "sim/driver/recorder.h"
#include "sim/driver/toy_seal.h"

namespace hearsay::sim {

// The names and addresses of nodes, the same in every simulated cluster.
std::string name_of(Place place);
Address address_of(Place place);
// The first `nodes` nodes, all with this configuration, as they know each other; by name (Resources::known).
std::vector<Member> members_of(const Config& config, Place nodes);

class SimulatedCluster {
 public:
  struct Options {
    std::uint64_t seed = 1;
    Network::Options network;
  };
  explicit SimulatedCluster(const Options& options);
  ~SimulatedCluster();

  // Takes the place of the nodes' simple disks (sim/cluster/agents).
  class Driver {
   public:
    virtual ~Driver() = default;
    // May change what this run starts with.
    virtual void before_start(Place place, Config& config, Resources& resources) = 0;
    virtual void after_start(Place place) = 0;
    virtual void save(Place place, const SaveKeys& save) = 0;
    virtual void save(Place place, const SaveKv& save) = 0;
  };
  // REQUIRES: there are no nodes yet.
  void drive_by(Driver* driver) { driver_ = driver; }

  // Adds a node and starts it now. Its address is 10.0.X.Y:7946, from its number. Name, tags and settings come
  // from `config`. It knows the members `known` from the start (Resources::known); they must outlive the recorder.
  // `replaces`: it swaps addresses with this node, which must be down.
  Place add(Config config, std::span<const Member> known = {}, std::optional<Place> replaces = {});
  // The process ends without a leave, and its memory is lost. Its kernel closes its streams, and refuses new ones.
  // If that `takes` a while, because the memory is freed or written to a core file, the kernel accepts streams
  // until then, and nobody answers.
  void crash(Place place, Duration takes = {});
  // The machine loses its power, and sends nothing. The peers keep their ends of its streams until they write on
  // them after it runs again.
  void power_off(Place place);
  // Starts it again with the same configuration and what its disk has kept.
  void restart(Place place, Incarnation incarnation = Incarnation{1}, LamportTime lamport = LamportTime{1},
               std::uint32_t generation = 1);
  // The clocks of events and queries for its next start.
  void set_clocks(Place place, LamportTime events, LamportTime queries) {
    actors_[place].config.first_event_time = events;
    actors_[place].config.first_query_time = queries;
  }
  // The encryption for its next start.
  void set_crypto(Place place, CryptoConfig crypto) { actors_[place].config.crypto = std::move(crypto); }
  // Its disk will be empty at the next start: nothing is left of the shared configuration (KvConfig::keep).
  void lose_disk(Place place) {
    actors_[place].kv = {};
    if (on_disk) on_disk(place, nullptr);
  }
  // SIGSTOP and SIGCONT. While it is paused, its kernel accepts streams.
  void pause(Place place);
  void resume(Place place);
  // Each input of this node takes this long, and the next ones wait; zero: it is fast again.
  void set_slow(Place place, Duration takes);
  // How long the last input of this node has waited, because the node was slow or paused.
  Duration input_delay(Place place) const { return actors_[place].input_delay; }
  // From now on, both of its clocks run fast by this many millionths (slow: < 0).
  void set_drift(Place place, std::int64_t ppm);
  // It has no file descriptors left, so it cannot open streams.
  void set_starved(Place place, bool starved) { actors_[place].starved = starved; }
  // A port forwarder accepts streams for it, and closes them a moment later if nobody is there.
  void set_forwarded(Place place, bool forwarded) { actors_[place].forwarded = forwarded; }
  // Another process on its machine listens on this port, or has ended. Ports that were never named are silent.
  void set_listening(Place place, std::uint16_t port, bool is_open) { actors_[place].ports[port] = is_open; }
  void jump_wall(Place place, Duration by) { actors_[place].wall_offset += by; }
  // The host name resolves to this node's address.
  void name_host(const std::string& host, Place place) { hosts_[host] = place; }

  void command(Place place, const Command& command);
  void reply(Place place, CallId call, const Reply& reply);
  // Calls `work` after a while, like a timer of this node's process: not while it is paused, and never if it ends
  // before. `work` may give inputs to the node, or end it.
  void later(Place place, Duration after, std::function<void()> work);
  // The actions of a node are being performed, so no node may get an input now.
  bool is_performing() const { return performing_; }
  // A datagram arrives now from an address of no node.
  void intrude(Place to, const Address& from, ByteView bytes);
  void run_for(Duration duration);

  Now now() const;  // as read by a node with correct clocks
  Now now(Place place) const { return now(actors_[place]); }
  Time start_time() const;
  Duration elapsed() const { return now_ - start_time(); }
  bool is_up(Place place) const { return actors_[place].node != nullptr; }
  Node& node(Place place) { return *actors_[place].node; }
  const Node& node(Place place) const { return *actors_[place].node; }
  const Config& config(Place place) const { return actors_[place].config; }
  std::size_t size() const { return actors_.size(); }
  Network& network() { return network_; }

  // Records all inputs and actions of one node; see sim/driver/recorder.
  void record(Place place, Recorder* recorder) {
    recorded_ = place;
    recorder_ = recorder;
  }

  // Called for every notice, and for every datagram when it is sent (`lost`: it will not arrive). They must not
  // give an input to a node or start one. Do that after run_for has returned.
  std::function<void(Place, const Notice&)> on_notice;
  std::function<void(Place from, Place to, ByteView bytes, bool lost)> on_sent;
  std::function<void(Place)> on_input;
  std::function<void(const Address& to)> on_connect;
  // May change what a node writes on a stream.
  std::function<void(Place from, Place to, Bytes& bytes)> on_stream_write;
  // What a node's disk keeps of the shared configuration; null: all of it is lost.
  std::function<void(Place, const KvToKeep* kept)> on_disk;

 private:
  struct Link;
  struct Actor {
    Config config;
    std::unique_ptr<Node> node;
    std::uint64_t life = 0;  // grows with each start; events for an earlier run are dropped
    bool paused = false;
    bool off = false;  // its machine has no power
    // After the process has ended: when its kernel closes its streams and begins to refuse. kNever: it runs.
    Time gone_at = kNever;
    bool starved = false;
    bool forwarded = false;
    std::map<std::uint16_t, bool> ports;  // see set_listening
    Duration takes{};                     // for each input, if the processor is slow
    Time busy_until{};                    // with the last input
    Duration input_delay{};
    std::size_t drained = 0;  // inputs since its last on_time
    // Its steady clock showed `local_from` when the cluster's showed `drift_from`.
    Time drift_from;
    Time local_from;
    std::int64_t drift_ppm = 0;
    Duration wall_offset{};
    KvDisk kv;
    bool heard_nothing = false;                 // the last arrival was dropped, so there are no actions
    std::deque<std::uint32_t> held;             // arrivals while paused or busy, at most kHeldMax datagrams
    std::size_t inbound = 0;                    // open streams from others
    std::deque<std::shared_ptr<Link>> waiting;  // from others, beyond the limit: not yet told to the node
  };
  // An input on its way to a node. The memory is reused.
  struct Arrival {
    Place place = 0;
    std::uint64_t life = 0;
    Address from;    // of a datagram
    Bytes datagram;  // unless there is another input
    std::function<void(Actor&)> input{};
    Time held_at{};
  };
  // Kept small, because a heap moves its entries.
  struct Event {
    Time at;
    std::uint64_t order = 0;  // in the order of creation
    std::uint32_t what = 0;   // index of the arrival
    bool operator<(const Event& other) const { return at != other.at ? at < other.at : order < other.order; }
  };
  class Queue {
   public:
    bool has_one_until(Time end) const { return !heap_.empty() && heap_.front().at <= end; }
    void push(const Event& event);
    Event pop();  // REQUIRES: it is not empty

   private:
    std::vector<Event> heap_;
  };
  struct Link {  // one stream with both of its ends
    Place dialler = 0;
    Place acceptor = 0;
    StreamId dialler_id;
    StreamId acceptor_id;
    Time arrived[2] = {};  // latest arrival planned at the dialler and at the acceptor: streams keep order
    bool admitted = true;
    std::vector<std::function<void(Actor&)>> unheard[2] = {};  // for each: lost in a partition, to be sent again
    Network::StreamFate fate = Network::StreamFate::well;
    bool stalled = false;                             // nothing arrives any more
    std::vector<std::function<void(Actor&)>> held{};  // for the acceptor, until the stream is admitted
  };

  void start(Place place, std::span<const Member> known = {});
  Now now(const Actor& actor) const;
  // The time of the cluster at which the node's steady clock shows `local`.
  Time cluster_time(const Actor& actor, Time local) const;
  void tell_time(Place place);
  template <class Input>
  void tell(Actor& actor, Place place, Input&& input) {
    CHECK(!performing_);
    const Now at = now(actor);
    if (recorder_ != nullptr && place == recorded_) recorder_->hear(at, input);
    Recorder::feed(*actor.node, at, input);
  }
  void hold(Actor& actor, std::uint32_t number);
  void stop(Place place);
  void close_streams(Place place);
  bool listens(const Actor& actor) const { return actor.node != nullptr || actor.gone_at != kNever; }
  // A kernel or a firewall tells the sender that nobody listens there, but not too often.
  void refuse_datagram(Place to, Place sender);
  // Plans an arrival at one end of a stream, not before those planned earlier.
  void arrive_on(Link& link, bool at_acceptor, std::function<void(Actor&)> input, std::size_t bytes = 0);
  // The same, but sent again until the partition is healed.
  void send_on(const std::shared_ptr<Link>& link, bool to_acceptor, std::function<void(Actor&)> input,
               std::size_t bytes = 0);
  void send_again(const std::shared_ptr<Link>& link, bool to_acceptor, Duration after);
  void arrive(Place place, Duration after, std::function<void(Actor&)> input);
  Arrival& arrive(Place place, Duration after, const Address& from, ByteView datagram);
  // Plans an arrival after this time. The caller fills it in.
  Arrival& plan_arrival(Place place, Duration after);
  // Returns false if it was for an earlier run of the node.
  bool hand_over(Actor& actor, std::uint32_t number);
  void free_arrival(std::uint32_t number);
  void perform(Place place);
  void perform(Place place, const SendDatagram& send);
  void perform(Place place, const OpenStream& open);
  void perform(Place place, const WriteStream& write);
  void perform(Place place, const CloseStream& close);
  void perform(Place place, const ResolveName& resolve);
  void perform(Place place, const SaveKeys& save);
  void perform(Place place, const SaveKv& save);
  void perform(Place place, const Notify& notify);
  // Sets its alarm to its next deadline, or to when it has time for the inputs that wait.
  void set_alarm(Place place);
  void on_arrival(std::uint32_t number);
  // One end of a stream, the key of `links_`.
  using End = std::pair<Place, std::uint64_t>;
  static End end_of(const Link& link, bool at_acceptor);
  // This end still knows the stream. It may be the only one, if the other was closed or lost its power unnoticed.
  bool is_held(const Link& link, bool at_acceptor) const;
  // This end is gone. If the acceptor has a free slot now, the stream that waits longest gets it.
  void drop_end(const std::shared_ptr<Link>& link, bool at_acceptor);
  // Does the same, and tells this end.
  void close_end(const std::shared_ptr<Link>& link, bool at_acceptor, const char* why);
  // Does the same, and also closes the other end if it can be reached.
  void hang_up(const std::shared_ptr<Link>& link, bool at_acceptor, const char* why);
  std::optional<Place> place_of(const Address& address) const;
  const Address& address_at(Place place) const { return actors_[place].config.advertise; }

  Driver* driver_ = nullptr;
  Network network_;
  base::Rng rng_;
  ToyAead aead_;
  SeededNonces nonces_;
  std::shared_ptr<base::Interner> interner_;
  std::shared_ptr<engine::Scratch> scratch_;
  Time now_;
  bool performing_ = false;  // a node's actions, which are in memory that all nodes share
  Place recorded_ = 0;
  Recorder* recorder_ = nullptr;
  std::uint64_t numbers_ = 0;
  std::uint64_t accepted_ = 0;
  boost::ptr_vector<Actor> actors_;
  Alarms alarms_;  // by place
  Queue due_arrivals_;
  std::vector<Arrival> arrivals_;  // by number
  std::vector<std::uint32_t> free_arrivals_;
  std::map<End, std::shared_ptr<Link>> links_;  // by each end that still knows the stream
  // How far each sender has used up the refusals of a node that is gone, by node and sender.
  std::map<std::pair<Place, Place>, Time> refusals_;
  std::map<std::string, Place> hosts_;
  std::map<Place, Place> moved_in_;  // who has address_of(place) now, if it has changed hands
};

}  // namespace hearsay::sim
