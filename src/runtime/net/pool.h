// Nodes on one event loop, with their sockets, their alarm, and everything that they can share.
//
// A host is a pool of one node. A load test is a pool of a thousand: each has its own address behind one UDP socket
// and one listener, and all share the interner, the encryption contexts, the nonces and the resolver.
//
//   wake-up: datagrams, stream bytes --> node.on_*(now, input); perform(node.actions())
//   alarm:   if late, read what has arrived (bounded); then node.on_time(now) for all nodes that are due
//
// Invariants: a node gets no input while its own actions are performed. After close(), only handlers remain that
// find the pool closed and do nothing. A started pool belongs to the thread of its loop; another thread may make
// and fill it.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "hearsay/host.h"
#include "hearsay/node.h"
#include "runtime/net/alarm.h"
#include "runtime/net/clock.h"
#include "runtime/net/resolver.h"
#include "runtime/net/seal.h"
#include "runtime/net/tcp.h"
#include "runtime/net/udp.h"

namespace hearsay::net {

class Pool;

// Saves a keyring for the next start, the encrypting key first. Calls `done` once, at once or later, from any
// thread: with an empty string if the keys are saved, otherwise with what went wrong.
using SaveKeysWith = std::function<void(std::vector<Bytes> keys, std::function<void(std::string error)> done)>;

struct PooledNodeOptions {
  Config config;  // with a valid `advertise`; port 0: that of the pool
  // The node's own address, without port: it gets what is sent there, and sends from there. Invalid: it gets
  // everything that is for no other node, and the system chooses the source address. For the only node of a pool.
  Address own;
  std::uint64_t seed = 0;
  std::vector<FormerMember> former{};  // see Resources::former
  // Called for each notice, within the performing of actions.
  std::function<void(const Notice&)> on_notice;
  // Without it changes of the keyring are not kept. May be called within the performing of actions.
  SaveKeysWith save_keys{};
  // REQUIRES: with KvConfig::keep. It answers with the command KvKept. Called within the performing of actions.
  std::function<void(const SaveKv&)> save_kv{};
  // Called when an input changed what members() answers, before its notices.
  std::function<void(std::uint64_t version)> on_members;
  // As in Resources. on_notice gets SaveIdentity.
  const IdentityCrypto* identity = nullptr;
  std::optional<Bytes> saved_identity{};
};

// One node of a pool.
class PooledNode : StreamHandler {
 public:
  ~PooledNode() override = default;
  const Node& node() const { return *node_; }
  // May be called from on_notice. The node then gets the command after the present input.
  void command(Command command);
  // The latest addresses that the node got for this host name; empty if it has not asked, or got none.
  std::span<const Address> resolved(const std::string& host) const;
  void set_divert(Divert divert) { streams_->set_divert(std::move(divert)); }
  // Lets `work` read the node or give it inputs, then performs its actions. REQUIRES: not called from on_notice.
  void use(const std::function<void(Node&, Now)>& work);

 private:
  friend class Pool;
  PooledNode(Pool& pool, PooledNodeOptions options, std::uint64_t number, std::unique_ptr<Node> node);
  // Performs the actions of the node's construction. Must come before any input, which would replace them.
  void begin();
  template <class Give>
  void input(Give give);
  void perform();
  void perform(const SendDatagram& action);
  void perform(const OpenStream& action);
  void perform(const WriteStream& action);
  void perform(const CloseStream& action);
  void perform(const ResolveName& action);
  void perform(const SaveKeys& action);
  void perform(const SaveKv& action);
  void perform(const Notify& action);
  void perform_input();
  void note_members();
  void on_stream(const StreamInput& input) override;
  void on_datagram(const Address& to, const Address& from, ByteView bytes);

  Pool* pool_;  // null: removed
  PooledNodeOptions options_;
  const std::uint64_t number_;
  std::weak_ptr<PooledNode> self_;
  std::unique_ptr<Node> node_;
  std::unique_ptr<Streams> streams_;
  Time deadline_ = kNever;  // as entered in the pool's schedule
  std::uint64_t members_version_ = 0;
  std::map<std::string, std::vector<Address>> resolved_;
  Address asked_at_, asked_by_;  // destination and sender of the datagram that the node is handling
  bool begun_ = false;
  bool performing_ = false;
};

class Pool final : DatagramHandler, AcceptHandler {
 public:
  Pool(asio::io_context& loop, LogSink log);
  ~Pool() override;
  Pool(const Pool&) = delete;
  Pool& operator=(const Pool&) = delete;

  // Binds both sockets. Errors: io. REQUIRES: not open.
  Result<Address> open(const Address& bind);
  // REQUIRES: open. Errors: invalid_config, also if another node has that address. The node is valid until it is
  // removed or the pool is closed. Its first notices come after this call has returned.
  Result<std::shared_ptr<PooledNode>> add(PooledNodeOptions options);
  // Begins to receive, and starts the timers. REQUIRES: open; on the loop's thread.
  void start();
  // The node vanishes as if its process had been killed. REQUIRES: not called from a callback of this node.
  void remove(PooledNode& pooled);
  // All nodes vanish, and the pool leaves no work on the loop. REQUIRES: not called from a callback of a node.
  void close();

  const Address& bound() const { return bound_; }
  std::size_t size() const { return nodes_.size(); }
  const SocketCounters& counters() const { return counters_; }
  Now now() { return clock_.now(); }
  void log(LogLevel level, const std::string& line) const;
  // Looks up the addresses of a host name that the sockets can reach. `done` is called later, on the loop.
  // REQUIRES: open.
  void resolve(std::string host, std::uint16_t port, std::function<void(const Resolved&)> done) {
    resolver_->resolve(std::move(host), port, std::move(done));
  }

 private:
  friend class PooledNode;
  void on_datagram(const Address& to, const Address& from, ByteView bytes) override;
  void on_send_failed(const Address& from, const Address& to, NetFault error) override;
  void on_accept(Fd fd, const Address& local, const Address& peer) override;
  void on_accept_error(const std::string& why) override;
  void schedule(PooledNode& pooled);
  void ring();
  void list_due();
  // False if nothing has arrived for the nodes that are due. One system call.
  bool has_input();
  // The node with this address, otherwise the one that gets the rest; null if there is neither.
  PooledNode* find(Address own) const;

  asio::io_context& loop_;
  LogSink log_;
  SystemClock clock_;
  SocketCounters counters_;
  OpenSslAead aead_;
  SystemNonces nonces_;
  std::shared_ptr<base::Interner> interner_;
  Address bound_;
  Family family_;
  std::shared_ptr<Udp> udp_;
  std::shared_ptr<Listener> listener_;
  std::shared_ptr<Alarm> alarm_;
  std::unique_ptr<Resolver> resolver_;
  std::map<std::uint64_t, std::shared_ptr<PooledNode>> nodes_;  // by number, in the order in which they came
  std::map<Address, PooledNode*> by_address_;
  PooledNode* rest_ = nullptr;  // gets everything that is for no other node
  std::map<std::pair<Time, std::uint64_t>, PooledNode*> schedule_;
  std::vector<std::weak_ptr<PooledNode>> due_;
  std::vector<pollfd> polled_;  // reused buffer
  bool ringing_ = false;
  std::uint64_t next_number_ = 0;
  bool started_ = false;
};

}  // namespace hearsay::net
