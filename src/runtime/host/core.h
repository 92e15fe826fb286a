// One member on an event loop: its sockets, its waiting commands, its listeners, and the snapshot of the members.
//
// Other threads reach the node in two ways only: they post work to the loop, and they read snapshots of the
// members, which the loop's thread builds. A reader causes a new snapshot if the members have changed since the
// last one, and that one is older than kSnapshotAge, or older than the latest notice or end of a command. So a
// reader that was told of a change also sees it.
#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>
#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "hearsay/kv.h"
#include "runtime/host/callbacks.h"
#include "runtime/host/on_loop.h"
#include "runtime/host/own_address.h"
#include "runtime/host/persistence.h"
#include "runtime/net/pool.h"

namespace hearsay::host {

namespace asio = boost::asio;

class Core : public std::enable_shared_from_this<Core> {
 public:
  using Members = std::shared_ptr<const std::vector<Member>>;
  struct Listener {
    std::function<void(const Notice&)> hear;
    std::function<void()> on_missed{};  // called when notices were missed; may be null
    bool removed = false;               // changed and read where callbacks run
  };
  using Listening = std::shared_ptr<Listener>;
  // The functions to call at the end of a command, and for the parts of its answer.
  struct Waiting {
    std::function<void(const CommandDone&)> done;
    std::function<void(const std::any&)> part;
  };

  Core(asio::io_context& loop, HostOptions& options);

  // Binds the sockets and makes the node. On any thread, before everything else. `persistence` may be null.
  std::optional<Error> open(HostOptions& options, std::shared_ptr<Persistence> persistence);

  // ---- on the loop's thread ----

  void begin();
  // `done` is called on the loop's thread.
  void command(const std::function<Command(CommandId)>& make, Host::Done done);
  void command(const std::function<Command(CommandId)>& make, Waiting waiting);
  // Passes on what only this node has: writes, files, and changes of identities. Logs a warning for each kind that
  // no other member has confirmed, and ends with the first of them (Errc::unreachable). In
  // runtime/host/hand_over.cc.
  void hand_over(Host::Done done);
  void hand_over_only_files(Host::Done done);
  // Hands over, and then leaves, whether that has succeeded or not.
  void leave(Host::Done done);
  void manage_keys(KeyAction action, const Bytes& key, bool force, const Host::KeysDone& done);
  void why(std::string member, std::function<void(Result<Explanation>)> done);
  // Sets `id` to that of the command, for Withdraw.
  void ask(std::any what, const std::shared_ptr<CommandId>& id, std::function<void(Result<AnyAnswer>)> done,
           std::function<void(const std::any&)> part);
  void add_listener(Listening listener) { listeners_.push_back(std::move(listener)); }
  void remove_listener(const Listening& listener) { std::erase(listeners_, listener); }
  void attach(std::weak_ptr<Companion> companion);
  // The members now, never an older snapshot.
  Members members_now() {
    expire_snapshot();
    return members();
  }
  void use(const std::function<void(Node&, Now)>& work);
  void end_commands(const Error& error);
  // Logs how the others will judge this end if the node has not left.
  void warn_unless_left();
  void close();
  // Writes all that waits for the disk, and unlocks the data directory. REQUIRES: the node gets no more inputs.
  void finish_saving();

  NodeInfo info();
  std::any read(const std::any& question) { return pooled_->node().read_any(question); }
  std::vector<Notice> history() { return pooled_->node().history(); }
  SocketCounters socket_counters() { return pool_.counters(); }

  // ---- on any thread ----

  bool on_loop() const { return loop_.get_executor().running_in_this_thread(); }
  asio::io_context& loop() const { return loop_; }
  void stop_soon() { stopping_ = true; }
  // The program has told this node to leave, or to join again.
  void set_leaves(bool leaves) { leaves_ = leaves; }
  const Address& bound() const { return pool_.bound(); }
  Address advertised() const {
    const std::lock_guard lock(mutex_);
    return advertised_;
  }
  Callbacks& callbacks() const { return *callbacks_; }
  // Adds members of the previous run to the contacts.
  void add_remembered(Config& config) const;
  Members members();

 private:
  // Decides where changes of the keyring are saved, if anywhere, and loads the saved keys.
  std::optional<Error> open_keyring(HostOptions& options);
  bool has_left() const;
  // The parts of hand_over().
  class Ending;
  void hand_over_events(const std::shared_ptr<Ending>& ending);
  void hand_over_writes(const std::shared_ptr<Ending>& ending);
  void hand_over_verdicts(const std::shared_ptr<Ending>& ending);
  void hand_over_identities(const std::shared_ptr<Ending>& ending);
  void hand_over_files(const std::shared_ptr<Ending>& ending);
  void repeat_soon(void (Core::*part)(const std::shared_ptr<Ending>&), const std::shared_ptr<Ending>& ending);
  void look_for_seeds();
  // Watches this machine's addresses, which may change, until the end.
  void watch_addresses();
  void look_at_addresses();
  // Watches the address of the advertised host name until the end.
  void watch_host();
  // Passes each new text of the invitation's file to the node, until that has an identity. In invitation_file.cc.
  void watch_invitation_file();
  // Tells the others the new address of this node.
  void advertise(const Address& next);
  // The addresses of this machine at which this node answers, besides the advertised one.
  std::vector<Address> own_addresses(const std::vector<Address>& machine) const;
  // Which of this machine's addresses may be advertised, and which of them reach peers.
  LocalAddresses local_addresses();
  // Addresses of a few peers: of those that this node looks for.
  std::vector<Address> some_peers() const;
  void on_notice(const Notice& notice);
  // Passes on the notices that have waited for the disk.
  void release_notices();
  void pass_on(const Notice& notice);
  void deliver_notice(const Notice& notice);
  // Gives the node the saved shared configuration.
  void restore_kv();
  void save_kv(const SaveKv& save);
  void save_identity();
  // Where what waits for the disk is done, one after the other.
  asio::thread_pool& disk_thread();
  void end_command(const CommandDone& end);
  void hear_part(const PartOfAnswer& part);

  Members snapshot() const;
  bool snapshot_serves() const;
  void expire_snapshot();
  void build_snapshot();

  asio::io_context& loop_;
  const std::shared_ptr<Callbacks> callbacks_;
  net::Pool pool_;
  std::shared_ptr<net::PooledNode> pooled_;
  asio::steady_timer address_timer_;
  asio::steady_timer host_timer_;
  asio::steady_timer invitation_timer_;
  std::string invitation_file_;
  Address wanted_;         // the configured address to advertise; invalid: choose one
  std::string interface_;  // whose address is advertised; empty: any interface
  std::string host_;       // the host name whose address is advertised; empty: none
  std::vector<Address> also_at_;
  unsigned missed_looks_ = 0;  // checks since the advertised address was last on this machine
  BetterAddress better_;
  std::vector<std::string> seeds_;
  std::shared_ptr<Persistence> persistence_;  // null: nothing is saved
  std::function<Result<void>(const std::vector<Bytes>& keys)> keep_keys_;
  bool program_saves_keys_ = false;        // with HostOptions::save_keys
  std::optional<asio::thread_pool> disk_;  // made at first use
  std::vector<Listening> listeners_;
  std::weak_ptr<Companion> companion_;
  std::map<std::uint64_t, Waiting> waiting_;
  std::map<std::uint64_t, std::vector<KeyAnswer>> key_answers_;              // of commands that have not ended
  std::map<std::uint64_t, std::shared_ptr<Result<Explanation>>> explained_;  // by the number of the command
  std::uint64_t next_command_ = 1;
  bool defunct_ = false;
  std::atomic<bool> stopping_ = false;
  std::atomic<bool> leaves_ = false;
  std::optional<Error> lost_at_leave_;     // what the last leave could not hand over
  std::atomic<std::uint64_t> missed_ = 0;  // notices that were dropped, and not yet reported

  std::atomic<std::uint64_t> version_ = 0;  // current version of the members
  mutable std::mutex mutex_;                // guards the members below
  Address advertised_;                      // written only by the loop's thread
  Members snapshot_;
  std::uint64_t snapshot_version_ = 0;
  std::chrono::steady_clock::time_point snapshot_at_;
};

// The error of commands that the host's end interrupted.
Error stopped();

}  // namespace hearsay::host
