// A member with sockets, on its own thread.
//
//   auto host = hearsay::Host::start({.config = config, .bind = bind, .seeds = {"10.0.0.1"}}).value();
//   host->on_notice([](const hearsay::Notice& notice) { std::puts(describe(notice).c_str()); });
//   for (const auto& member : host->members()) ...
//   host->leave();  // without it, the others report this node as failed,
//                   // unless it is back within CrashConfig::pause_max
//
// docs/embedding.md explains threads, event loops and lifetimes.
#pragma once

#include <any>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "hearsay/address.h"
#include "hearsay/config.h"
#include "hearsay/member.h"
#include "hearsay/membership.h"
#include "hearsay/node.h"
#include "hearsay/notice.h"
#include "hearsay/result.h"
#include "hearsay/service.h"
#include "hearsay/socket_counters.h"
#include "hearsay/state.h"

namespace hearsay {

namespace host {
struct OnLoop;
}

// The importance of a log line.
enum class LogLevel : std::uint8_t { debug, info, warning, error };
const char* name_of(LogLevel level);
// Receives log lines. Called on the host's thread, even with `deliver`; must not block for long. Without it, the
// library logs nothing, except for one line on stderr if a callback throws.
using LogSink = std::function<void(LogLevel, std::string_view line)>;

// Passes a function to the embedder's event loop, which must run it soon, once. Called on the host's thread. Must
// not block, nor call the function itself.
using Deliver = std::function<void(std::function<void()> work)>;

// Saves a keyring for the next start, with the encrypting key first. Call `done` once, from any thread, but not
// after the host is gone: with an empty text when the keys are safe, and otherwise with the error.
using SaveKeysWith = std::function<void(std::vector<Bytes> keys, std::function<void(std::string fault)> done)>;

// A pointer to an io_context of any version of Boost.Asio, for HostOptions::loop.
struct AsioLoop {
  AsioLoop(std::nullptr_t = nullptr) {}
  template <class IoContext>
  AsioLoop(IoContext* loop) {
    if (loop == nullptr) return;
    deliver = [loop](std::function<void()> work) {
      loop->get_executor().post(std::move(work), std::allocator<void>());
    };
    keep_running = [loop] {
      loop->get_executor().on_work_started();
      return std::shared_ptr<void>(loop, [](IoContext* busy) { busy->get_executor().on_work_finished(); });
    };
  }
  explicit operator bool() const { return deliver != nullptr; }

  Deliver deliver;
  std::function<std::shared_ptr<void>()> keep_running;  // run() does not return while the result exists
};

struct HostOptions {
  // config.advertise may be invalid. Then the bound address is advertised. If the host is bound to an unspecified
  // address, one of this machine is found: IPv4 before IPv6, private before public, and a bridge's (containers)
  // only if it leads to other machines. If this machine loses the address, another one is found, and the others are
  // told.
  Config config{};
  // Advertises the address of this interface ("eth0"), and follows its changes. config.advertise may have its
  // present address. Empty: no interface.
  std::string advertise_interface{};
  // Advertises the address of this host name ("home.example"). The name is looked up regularly, and the others are
  // told if its address changes. config.advertise may have its present address. Empty: no host name.
  std::string advertise_host{};
  // Where to listen, with UDP and TCP. Default: port 7946 of all IPv4 addresses, or of all addresses if this
  // machine can only be reached over IPv6. Port 0: the system chooses one, the same for both.
  Address bind{};
  // Addresses of the cluster: "10.0.0.1", "seed.example:8000"; the default port is 7946. They are contacted at
  // once, then at growing intervals until one answers, and again whenever none of them is an up member, as long as
  // the host exists. Names are resolved each time. All hosts may have the same list, even if it contains
  // themselves. Above 64, the rest is contacted only at the start.
  std::vector<std::string> seeds{};
  // The directory for everything that must survive a restart. That is the incarnation and the clocks, so that
  // others do not take new messages for old ones; the known members, so that the node finds them again; and keys
  // that were changed at run time, which are used as long as config.crypto.keys stays the same. Tags are not saved:
  // the program sets them. Only one host may use the directory. It is created if its parent exists. If the disk
  // fails later, the host continues, and logs the failure. Empty: nothing is saved.
  std::string data_dir{};
  // Also saves the shared configuration (kv.h) there, so that a write ends only after it is on this disk. False: it
  // is only in memory, and after a restart the other members send it.
  bool kv_on_disk = true;
  // Also looks for the members of the last run, unless the node left on purpose.
  bool rejoin = true;
  // A keyring file that Serf agents can read, too: a JSON list of keys, of which the first encrypts. It is read if
  // config.crypto.keys is empty. Changes are written there before they take effect. Empty: changes are saved in
  // data_dir, or are only in memory.
  std::string keyring_file{};
  // Where callbacks run: notices, and functions for the ends of commands. Null: on the host's thread. Otherwise on
  // your event loop, one at a time and in order. For any version of Boost.Asio:
  //   .deliver = [&loop](auto work) { boost::asio::post(loop, std::move(work)); }
  // The gossip itself never waits for that loop. If 10,000 notices are waiting, one Warning replaces all further
  // ones.
  Deliver deliver{};
  // For programs of hearsay 0.1; new ones use `deliver`. Callbacks, `log` and `save_keys` run on this io_context,
  // which must outlive the host. The gossip and Host::post still run on the host's own thread.
  AsioLoop loop{};
  LogSink log{};
  // Called with every notice, except the ends of commands. The first may come before start() has returned.
  // Callbacks that need the host itself are added with on_notice.
  std::function<void(const Notice&)> notices{};
  // Saves changed keys in place of keyring_file and data_dir, for example in a vault. Called on the host's thread
  // before a change takes effect; must not block.
  SaveKeysWith save_keys{};
  // Seed for the node's random numbers; 0: chosen by the system.
  std::uint64_t seed = 0;
  // The file that config.invitation was read from. It is read again every 2 s, until the node has an identity.
  std::string invitation_file{};
};

// Whether other members can reach the advertised address: Host::info().of<OwnAddress>().
struct OwnAddress {
  static constexpr std::string_view kKind = "address";
  // Members answer this host, but none of them knows it. So they may not reach its advertised address.
  bool unseen = false;
  Address advertised{};
  void fields(Fields& to) const;
  std::string line() const;
};

// All functions may be called from any thread, also by callbacks, unless stated otherwise. Callbacks run one at a
// time (HostOptions::deliver says where). They must not throw: an exception is logged as an error, and the host
// continues.
class Host final : public Membership {
 public:
  // Binds the sockets and starts. The host lives as long as the returned object. Errors: invalid_config; io, with
  // the address and a cure; for data_dir and keyring_file also wrong_state (another host uses it), refused (others
  // may write there), invalid_argument (damaged).
  [[nodiscard]] static Result<std::unique_ptr<Host>> start(HostOptions options);
  // Stops WITHOUT leaving: the others will report this node as failed, unless it is back within
  // CrashConfig::pause_max. To be seen as left, call leave() first. No callback runs afterwards, not even for
  // commands that have not ended; their functions are destroyed. Waits for a callback that runs on another thread,
  // so do not hold a lock that it may need.
  //
  // Unless a callback calls it, it first hands over as leave() does, and logs what no other member has confirmed.
  ~Host();
  Host(const Host&) = delete;
  Host& operator=(const Host&) = delete;

  // Exchanges tables with these peers, once. The result is how many answered. Host names are resolved each time. To
  // look for a cluster until it appears, use HostOptions::seeds.
  //
  // The first function waits. Errors: unreachable; timed_out: the join continues; wrong_state: called by a callback
  // on the host's own thread, which cannot wait for itself; the join has begun, and continues.
  Result<std::uint32_t> join(std::vector<std::string> peers, Duration patience = std::chrono::seconds(30));
  void join(std::vector<std::string> peers, Done done);
  // join(peers, {}): does not report the end.
  void join(std::vector<std::string> peers, std::initializer_list<std::monostate> nobody);
  // Hands over what only this member has, for up to 3 s: writes, files, events, and changes of identities
  // (hand_over.h). Leaves the cluster, and waits until the others were told often enough, which takes a second or
  // two. Then the host may be destroyed, or join again. Errors: unreachable: it has left, but no other member was
  // heard from during the leave, or none has confirmed what only this member had; the others as with join.
  Result<void> leave(Duration patience = std::chrono::seconds(30));
  void leave(Done done) override;
  // set_tags replaces all tags. change_tags changes some, and keeps the others.
  void set_tags(Tags tags, Done done = {});
  void change_tags(Tags set, std::vector<std::string> remove, Done done = {}) override;
  // Lists or changes the keys of all up members; see ManageKeys for what is refused. `answers` has the result of
  // each member. It is empty if no member was asked.
  using KeysDone = std::function<void(Result<std::uint32_t>, const std::vector<KeyAnswer>& answers)>;
  void manage_keys(KeyAction action, Bytes key, bool force, KeysDone done = {});
  // Explains this node's view of a member. Asks the accuser, which takes up to a probe interval. Errors: not_found.
  void why(std::string member, std::function<void(Result<Explanation>)> done);
  // Declares that a failed member has left. `prune`: forgets it at once.
  void force_leave(std::string name, bool prune, Done done = {});
  // Services: ask(WriteState{...}, done) and read(ReadState{"n7"}); see service.h and the header of each service.
  // Values are copied on the host's thread, as with info(). The function that withdraws a command may be called
  // from any thread, even after the command's end.
  using Services::ask;
  // The same, but waits for the end. Additional errors: as with join.
  template <ServiceCommand T>
  Result<typename T::Answer> ask(T command, Duration patience) {
    return unwrapped<typename T::Answer>(finish_any(std::move(command), patience));
  }
  std::function<void()> ask_any(std::any command, AnyDone done, AnyPart part) override;
  std::any read_any(const std::any& question) const override;
  // Functions of hearsay 0.1. New programs use read(ReadState{}), ask(WriteState{}) and ask(WatchState{}).
  std::optional<NodeState> state(std::string member) const;
  void write_state(std::vector<StateWrite> writes, Done done = {});
  using WatchDone = std::function<void(Result<std::uint32_t>, const std::optional<StateHolders>& holders)>;
  std::function<void()> watch_state(WatchState command, WatchDone done);
  // Applies the settings that a running node can change (command.h: Reconfigure). `config` must be complete, with
  // all tags, and with the HostOptions::seeds to keep in config.contact.seeds.
  void reconfigure(Config config, Done done = {});
  // After this returns, no change is missed: read members() then. Waits for the host's thread, so do not hold a
  // lock that a callback may need. subscribe() does not wait.
  std::function<void()> on_notice(std::function<void(const Notice&)> listener) override;
  std::function<void()> subscribe(OnMembers listener) override;

  // The members as of at most 50 ms ago: a shared immutable snapshot, built only on request. If the host's thread
  // is blocked, for example by a callback that waits for a lock of the caller, this waits for a second, and returns
  // the last snapshot.
  MemberList members() const override;
  // These return copies made on the host's thread. Other threads wait for it, so do not hold a lock that a callback
  // may need.
  NodeInfo info() const;
  std::vector<Notice> history() const;
  SocketCounters socket_counters() const;

  // The address that this node listens on, and the one that it advertises now.
  Address bound() const;
  Address advertised() const;
  // Calls the function with the node on the host's own thread. Inputs that it gives to the node take effect. For
  // tools and tests.
  void post(std::function<void(Node&, Now)> work);

 private:
  struct Impl;
  friend struct host::OnLoop;
  explicit Host(std::shared_ptr<Impl> impl);
  Result<AnyAnswer> finish_any(std::any command, Duration patience);
  std::shared_ptr<Impl> impl_;
};

}  // namespace hearsay
