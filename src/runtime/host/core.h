// One member on an event loop. It passes commands to the node, and passes the node's notices to the callers that
// wait for them and to the listeners.
//
// Other threads reach the node in two ways only: they post work to the loop, and they read a MemberSnapshot. The
// Advertiser looks after the node's address, and the Saver writes to the disk. start.cc starts the member, and
// hand_over.cc prepares its end.
#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "hearsay/kv.h"
#include "runtime/host/advertiser.h"
#include "runtime/host/callbacks.h"
#include "runtime/host/lifetime.h"
#include "runtime/host/listeners.h"
#include "runtime/host/member_snapshot.h"
#include "runtime/host/on_loop.h"
#include "runtime/host/persistence.h"
#include "runtime/host/saver.h"
#include "runtime/net/pool.h"

namespace hearsay::host {

namespace asio = boost::asio;

class Core : public std::enable_shared_from_this<Core> {
 public:
  using Members = MemberSnapshot::Members;
  // The functions to call at the end of a command, and for the parts of its answer.
  struct Waiting {
    std::function<void(const CommandDone&)> done;
    std::function<void(const std::any&)> part;
  };

  Core(asio::io_context& loop, HostOptions& options);

  // Callbacks hold `owner` while they run. REQUIRES: called before open().
  void set_owner(std::weak_ptr<const void> owner) { lifetime_.set_owner(std::move(owner)); }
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
  void hand_over(Host::Done done, bool is_leaving = false);
  void hand_over_only_files(Host::Done done);
  // Hands over, and then leaves, whether that has succeeded or not.
  void leave(Host::Done done);
  void manage_keys(KeyAction action, const Bytes& key, bool force, const Host::KeysDone& done);
  void why(std::string member, std::function<void(Result<Explanation>)> done);
  // Sets `id` to that of the command, for Withdraw.
  void ask(std::any what, const std::shared_ptr<CommandId>& id, std::function<void(Result<AnyAnswer>)> done,
           std::function<void(const std::any&)> part);
  void add_listener(Listening listener) { listeners_.add(std::move(listener)); }
  void remove_listener(const Listening& listener) { listeners_.remove(listener); }
  void attach(std::weak_ptr<Companion> companion);
  // The members now, never an older snapshot.
  Members members_now() {
    snapshot_.expire();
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
  void stop_soon() { lifetime_.stop(); }
  // The program has told this node to leave, or to join again.
  void set_leaves(bool leaves) { leaves_ = leaves; }
  const Address& bound() const { return pool_.bound(); }
  Address advertised() const { return advertiser_.advertised(); }
  Callbacks& callbacks() const { return *callbacks_; }
  // Adds members of the previous run to the contacts.
  void add_remembered(Config& config) const;
  Members members();

 private:
  // The steps of open() and begin().
  Config complete_config(Config config) const;
  std::optional<Error> continue_last_run(net::PooledNodeOptions& options);
  void connect_outputs(net::PooledNodeOptions& options);
  void restore_saved_state();
  void look_for_seeds();
  // Passes the invitation file's text to the node, until the node has an identity. In invitation_file.cc.
  void watch_invitation_file();

  bool has_left() const;
  // The parts of hand_over().
  class Ending;
  void hand_over_events(const std::shared_ptr<Ending>& ending);
  void hand_over_writes(const std::shared_ptr<Ending>& ending);
  void hand_over_rollouts(const std::shared_ptr<Ending>& ending, bool is_leaving);
  void hand_over_verdicts(const std::shared_ptr<Ending>& ending);
  void hand_over_identities(const std::shared_ptr<Ending>& ending);
  void hand_over_files(const std::shared_ptr<Ending>& ending);
  void repeat_soon(void (Core::*part)(const std::shared_ptr<Ending>&), const std::shared_ptr<Ending>& ending);

  // Tells the others the new address of this node.
  void announce_address();
  void on_notice(const Notice& notice);
  // Passes on the notices that have waited for the disk.
  void release_notices();
  void pass_on(const Notice& notice);
  void end_command(const CommandDone& end);
  void hear_part(const PartOfAnswer& part);

  // Each part refers to members above it, which therefore outlive it.
  asio::io_context& loop_;
  Lifetime lifetime_;
  const std::shared_ptr<Callbacks> callbacks_;
  net::Pool pool_;
  std::shared_ptr<net::PooledNode> pooled_;
  Advertiser advertiser_;
  asio::steady_timer invitation_timer_;
  std::string invitation_file_;
  std::vector<std::string> seeds_;
  std::shared_ptr<Persistence> persistence_;  // null: nothing is saved
  Saver saver_;
  Listeners listeners_;
  MemberSnapshot snapshot_;
  std::weak_ptr<Companion> companion_;
  std::map<std::uint64_t, Waiting> waiting_;
  std::map<std::uint64_t, std::vector<KeyAnswer>> key_answers_;              // of commands that have not ended
  std::map<std::uint64_t, std::shared_ptr<Result<Explanation>>> explained_;  // by the number of the command
  std::uint64_t next_command_ = 1;
  bool defunct_ = false;
  std::atomic<bool> leaves_ = false;
  std::optional<Error> lost_at_leave_;  // what the last leave could not hand over
};

// The error of commands that the host's end interrupted.
Error stopped();

}  // namespace hearsay::host
