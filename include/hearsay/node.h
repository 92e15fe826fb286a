// The state machine without I/O: (state, now, input) -> (state, actions).
//
//   auto node = Node::create(config, resources, now).value();
//   for (;;) {
//     // Wait until node->next_deadline() or until something arrives. Pass in everything that has arrived (bounded)
//     // before the time: if timers ran before waiting packets were read, every member would be suspected.
//     node->on_datagram(now, from, bytes);   perform(node->actions());
//     node->on_time(now);                    perform(node->actions());
//   }
//
// A node owns no clock, socket, file, thread or random source. It belongs to one thread. Calls that return nothing
// cannot fail: a peer's errors are counted, the caller's errors end in a CommandDone.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "hearsay/action.h"
#include "hearsay/address.h"
#include "hearsay/admission.h"
#include "hearsay/aead.h"
#include "hearsay/bytes.h"
#include "hearsay/command.h"
#include "hearsay/config.h"
#include "hearsay/counters.h"
#include "hearsay/heartbeat.h"
#include "hearsay/identity.h"
#include "hearsay/identity_driver.h"
#include "hearsay/ids.h"
#include "hearsay/member.h"
#include "hearsay/notice.h"
#include "hearsay/result.h"
#include "hearsay/sent.h"
#include "hearsay/service.h"
#include "hearsay/time.h"

namespace hearsay {

namespace base {
class Interner;
}
namespace engine {
class Router;
struct Scratch;
}  // namespace engine
namespace node = engine;  // its name up to 0.2: programs that share memory between nodes use node::Scratch

// Stores names, addresses and metas once. Nodes on one thread may share an interner, which is not thread-safe.
// Sharing it only saves memory.
std::shared_ptr<base::Interner> make_interner();

// The memory that a node uses for an input, and that holds its actions. Nodes on one thread may share it, so that
// thousands of them fit the processor's caches better. Then the actions of each are valid until the next input of
// any of them, or until another one is created.
std::shared_ptr<engine::Scratch> make_scratch();

// A member from before this node's restart that had not left.
struct FormerMember {
  std::string name;
  Address address;
  // Only for a member of another zone: its Member::meta. If that zone is not heard, the member counts as
  // unreachable instead of failed.
  Bytes meta{};
  // Since when it has been failed or missing; SerfConfig::forget_after counts from then. None: it was up.
  std::optional<WallTime> down_since{};
};

// What a node borrows from its driver. Everything must outlive the node.
struct Resources {
  std::uint64_t seed = 0;         // of all randomness except nonces; the same seed gives the same behaviour
  Aead* aead = nullptr;           // required if keys are configured or may be installed
  NonceSource* nonces = nullptr;  // likewise
  std::shared_ptr<base::Interner> interner{};  // null: the node makes its own
  std::shared_ptr<engine::Scratch> scratch{};  // likewise
  // Members that the node knows from the start, as alive and with their address, tags and incarnation. Nobody is
  // notified of them, and nothing is gossiped. They count as hearsay nodes of this version. Members with this
  // node's name are skipped, and so are those that the limits or the protocol refuse. Fastest if sorted by name.
  // For simulators that start with a joined cluster; empty by default.
  std::span<const Member> known{};
  // Members from before this node's restart, as far as its driver has kept them. They are not known yet. Those
  // that are not heard within CrashConfig::pause_max count as failed, unless a peer that was not restarted knows
  // better.
  std::span<const FormerMember> former{};
  // Null: the node cannot have an identity. Otherwise the driver answers SaveIdentity, and passes `aead` and
  // `nonces`. The node's private keys come from `nonces`.
  const IdentityCrypto* identity = nullptr;
  std::optional<Bytes> saved_identity{};
};

// Why a datagram or a connection did not arrive. When a process has ended, its kernel refuses. When the machine is
// gone, nothing answers. docs/protocol/crash.md tells how a node uses this.
enum class NetFault : std::uint8_t {
  refused,      // the machine is there, but nobody listens on that port
  unreachable,  // silence until the deadline, or no route there
  own,          // we have no descriptor, port or buffer left: not caused by the peer
};

// The events of a stream.
struct StreamOpened {
  StreamId stream;
  Address peer;
  bool inbound = false;  // accepted by the driver (odd id); otherwise the answer to OpenStream
  Address local{};       // inbound: our address that the peer reached; invalid if unknown
};
// A connection that the peer accepted and then reset is better reported as opened and closed. The peer may only be
// busy, so a join then tries again.
struct StreamFailed {  // the answer to an OpenStream that failed; the stream is gone
  StreamId stream;
  std::string why;  // for people
  NetFault fault = NetFault::unreachable;
};
struct StreamData {
  StreamId stream;
  ByteView bytes;
};
struct StreamWritable {  // what was written has been handed to the operating system
  StreamId stream;
};
struct StreamClosed {  // the peer closed or reset; the stream is gone
  StreamId stream;
  std::string why;  // empty: an orderly close
};
using StreamInput = std::variant<StreamOpened, StreamFailed, StreamData, StreamWritable, StreamClosed>;

// The answer to ResolveName. Without addresses the name could not be resolved; see `why`.
struct Resolved {
  std::vector<Address> addresses;
  std::string why;
};
// The answer to SaveKeys. Without an error the keys are saved.
struct Saved {
  std::string fault;
};
using Reply = std::variant<Resolved, Saved>;

inline constexpr std::size_t kWatchedMembers = 16;
struct WatchedMember {
  std::string name;
  HeartbeatView seen;
};

// Only with the heartbeat protocol.
struct HeartbeatInfo {
  std::uint64_t heartbeat = 0;  // our own counter
  Duration age_of_news{};       // only one in a million news is older than this, in a cluster of this size
  double highest_phi = 0;       // of all members that are up, at the last round
  std::string highest_phi_member;
  // The members that are up and were closest to a suspicion at the last round, closest first.
  std::vector<WatchedMember> watched;
};

// Most of the cluster has failed within a minute, so this node is probably cut off. Then its view of the others is
// old, and programs that act on failures should wait. The first failures come before this is known, and a crash of
// most other members looks the same.
struct CutOff {
  Time since{};
  std::uint32_t lost = 0;  // members that have failed
};

// How full a table is whose limit refuses more. Tables in which old entries give way are not listed.
struct LimitUse {
  std::string_view name;  // a constant, such as "kv_bytes"
  std::uint64_t used = 0;
  std::uint64_t most = 0;
};

// Figures about a node, for `hearsay info` and metrics.
struct NodeInfo {
  Member self;
  std::uint32_t members[5] = {};  // by Status
  std::uint8_t local_health = 0;  // 0 is healthy
  LamportTime lamport;
  std::uint32_t rumors_queued = 0;
  std::uint32_t rumor_bytes_queued = 0;
  std::uint32_t suspicions_running = 0;
  std::uint32_t streams_open = 0;
  std::vector<Link> links;              // links that do not carry datagrams as they should, oldest first
  std::vector<NameConflict> conflicts;  // names that two nodes claimed within the last five minutes
  std::uint32_t relays_pending = 0;     // pings for others that wait for an answer
  std::uint32_t intents_kept = 0;       // intents about members that are not known yet
  std::vector<Refusal> refusals;        // members refused lately, with the reason; the latest first, at most 16
  std::vector<CatchUp> catch_ups;       // running ones: at most one of each kind
  std::uint32_t lifelines = 0;          // members that this one watches: it notices at once when their process ends
  std::uint32_t watchers = 0;           // members that watch this one
  std::optional<CutOff> cut_off;        // this node may be cut off; also set if most others have really crashed
  std::optional<HeartbeatInfo> heartbeat;  // none with the swim protocol
  bool is_seeking = false;                 // it has peers to join, none has accepted it, and no other member is up
  std::vector<FormerMember> missed;        // members of Resources::former that may still return
  // Members answer, but none of them knows this node. They may not reach it at the address that it advertises.
  bool is_unseen = false;
  bool encrypted = false;
  bool has_left = false;
  bool defunct = false;
  Counters counters;
  std::vector<ServiceReport> services;  // the figures of each service: StateFigures, ...

  // The StateFigures by their names in hearsay 0.1. New programs use of<StateFigures>().
  std::uint32_t generation = 0;
  std::uint64_t state_version = 0;
  std::uint32_t states_known = 0;
  std::uint64_t state_bytes = 0;
  std::uint32_t state_watches = 0;

  std::vector<LimitUse> limits;

  // The figures of one service; all zero if it is switched off.
  template <SelfDescribing T>
  T of() const {
    for (const ServiceReport& told : services) {
      if (const T* figures = told.as<T>()) return *figures;
    }
    return {};
  }
};

class Node {
 public:
  // Creates a node, which announces itself. Errors: invalid_config (the cause names all errors).
  static Result<std::unique_ptr<Node>> create(const Config& config, const Resources& resources, Now now);
  ~Node();
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  // Inputs. `now.steady` must not be earlier than at the previous input.
  void on_datagram(Now now, const Address& from, ByteView bytes);
  void on_stream(Now now, const StreamInput& input);
  void on_time(Now now);
  void on_command(Now now, const Command& command);
  void on_reply(Now now, CallId call, const Reply& reply);
  // A datagram to this address was not sent, or came back as undeliverable.
  void on_send_failed(Now now, const Address& to, NetFault fault);

  // What the driver must do after the last input, in order. Valid until the next input.
  std::span<const Action> actions() const;
  // When to call on_time at the latest; kNever if nothing waits.
  Time next_deadline() const;

  // Reading returns copies. members() is O(N) and sorted by name.
  std::vector<Member> members() const;
  std::optional<Member> member(std::string_view name) const;  // none if the name is unknown
  std::vector<Notice> history() const;                        // accepted changes, oldest first; bounded
  // What a service knows, for example node->read(ReadState{"n7"}). Changes nothing. Empty if it is switched off.
  template <ServiceQuestion T>
  typename T::Answer read(const T& question) const {
    return answer_in<T>(read_any(question));
  }
  // The same if the type is not known at compile time.
  std::any read_any(const std::any& question) const;
  NodeInfo info() const;
  const Counters& counters() const;  // those of info(), without a copy
  const Sent& sent() const;
  // Grows whenever members() would return something else. Use it to know when a snapshot is old.
  std::uint64_t members_version() const;
  // A hash of the whole protocol state. Two nodes with the same inputs have the same one, with any compiler.
  std::uint64_t state_hash() const;

 private:
  Node();
  std::unique_ptr<engine::Router> router_;
};

}  // namespace hearsay
