// Joining: contacts every given peer, after resolving those that are names, and reports at how many somebody
// answered. One is enough. The membership protocol defines what is exchanged (component::Introduction).
//
// "NODE/host:port" means that node only (memberlist has the same form), because another one may have the address
// now. Such a peer gets a greeting first, and nothing else before it answers. So do all if our cluster has a name.
//
// Attempts of our own (`quiet`) look for missing members. If a name has many addresses, we ask one where no member
// is. While we know nobody, failures are reported, but less and less often: the first node of a cluster is alone,
// too. If all others have failed, only a refusal is reported: we may have lost our name while cut off.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "hearsay/command.h"
#include "hearsay/node.h"
#include "membership/component/context.h"
#include "membership/component/stream_end.h"

namespace hearsay::join {

// Joins that may run at once. More are refused.
inline constexpr std::size_t kJoinsMax = 64;
// Addresses tried for one name in one join. The next join continues with the following ones.
inline constexpr std::size_t kAddressesPerName = 16;

// A peer that resets or closes the stream before it answers is asked again so often. The pause doubles each time.
inline constexpr unsigned kJoinRetries = 3;
inline constexpr Duration kJoinRetryPause = std::chrono::milliseconds(100);

// How many peers of the application's joins are kept. The oldest is dropped.
inline constexpr std::size_t kAskedForMax = 16;

// While we are alone, the first warning comes after this time, each later one after twice the last pause.
inline constexpr Duration kAloneWarningPause = std::chrono::minutes(1);
inline constexpr Duration kAloneWarningPauseMax = std::chrono::hours(1);

// A peer in the form "NODE/host:port" or "host:port".
struct Wanted {
  std::string node;  // empty: any node
  std::string place;
};
Wanted read_wanted(const std::string& text);

class Join {
 public:
  explicit Join(component::Introduction& introduction) : introduction_(&introduction) {}

  // Returns false if the command cannot run. Its end has been reported then, and nothing else has changed.
  bool accepts(component::Context& context, const hearsay::Join& command) const;
  // `quiet`: the node does this on its own. The join is not announced to the cluster, and peers that are being
  // asked are not asked again. REQUIRES: accepts(context, command).
  void on_command(component::Context& context, const hearsay::Join& command, bool quiet);
  void on_reply(component::Context& context, CallId call, const Resolved& resolved);
  // Returns true if this answers an exchange of a join that the application asked for. Such a join is announced.
  bool on_answer(component::Context& context, StreamId stream);
  void on_stream_end(component::Context& context, StreamId stream, std::string_view why,
                     component::RequestError error);
  // The peer answered our greeting, so it gets the introduction. Returns false if this was no greeting of ours.
  bool on_greeted(component::Context& context, StreamId stream);
  // A node sent a greeting. Returns false if it is in another cluster; then we have refused it.
  bool on_greeting(component::Context& context, const component::Origin& origin, std::string_view cluster);
  void on_refusal(component::Context& context, StreamId stream, std::string_view why);
  // Repeats the exchanges that were reset.
  void on_time(component::Context& context);
  Time next_deadline() const { return retries_.empty() ? kNever : retries_.begin()->first; }

  // Peers to contact again and again: the seeds, and those that answered a join of the application.
  std::size_t contacts(const Config& config) const { return config.contact.seeds.size() + asked_for_.size(); }
  const std::string& contact(const Config& config, std::size_t number) const {
    const auto& seeds = config.contact.seeds;
    return number < seeds.size() ? seeds[number] : asked_for_[number - seeds.size()];
  }

  // We know no other member; or none is up, and nobody has answered a join since our start.
  bool is_alone(const table::MemberTable& members) const {
    return members.size() == 1 || (members.up() <= 1 && !has_joined_);
  }
  bool is_running() const { return !running_.empty(); }
  // Somebody has answered a join since our start.
  bool has_joined() const { return has_joined_; }
  // The last peer that we asked on our own refused us.
  bool is_refused() const { return !refused_by_.empty(); }
  // We know nobody yet, and have a seed that is not this node itself. Peers with a node's name do not count, as
  // they are remembered from earlier. Or all other members have failed, and one of them refuses us.
  bool is_seeking(const Config& config, const table::MemberTable& members) const;

  template <class Archive>
  void fields(Archive& archive) {
    archive(running_, streams_, calls_, numbers_, next_address_, asked_for_, has_joined_, warned_at_, only_us_,
            warns_at_, warning_pause_, refused_by_);
    for (auto& [at, asked] : retries_) archive(at, asked);
  }

 private:
  struct Running {
    CommandId command;
    bool quiet = false;
    std::vector<std::string> peers;    // as the application wrote them
    std::uint32_t waiting = 0;         // exchanges and look-ups still open
    std::set<std::uint32_t> answered;  // indexes in the command's peers
    Time retries_until{};
    std::string last_failure;
    component::RequestError last_error = component::RequestError::other;
    std::string refusal;  // reported first, because it says more than last_failure
    std::string self;     // the peer that is this node itself
    template <class Archive>
    void fields(Archive& archive) {
      archive(command, quiet, peers, waiting, answered, last_failure, refusal, self);
    }
  };
  struct Asked {  // an exchange or a look-up, and the join that it belongs to
    std::uint64_t join = 0;
    std::uint32_t peer = 0;  // index in the command's peers
    std::string what;
    std::string node;  // only this one may answer; empty: any
    Address address;   // of an exchange
    bool greeted = false;
    unsigned retries = 0;
    template <class Archive>
    void fields(Archive& archive) {
      archive(join, peer, what, node, address, greeted);
    }
  };
  void exchange(component::Context& context, Asked asked);
  void keep(const Config& config, const std::string& peer);
  // Should an attempt of our own contact this peer?
  bool is_missing(const component::Context& context, const std::string& node, const Address& peer) const;
  // An exchange or a look-up has ended. `failure` says why nobody answered.
  void one_done(component::Context& context, std::uint64_t number, std::string failure = {},
                component::RequestError kind = component::RequestError::other);
  void maybe_warn(component::Context& context, const Error& error);

  component::Introduction* introduction_;
  std::uint64_t numbers_ = 0;
  std::map<std::uint64_t, Running> running_;
  std::map<StreamId, Asked> streams_;
  std::map<CallId, Asked> calls_;
  std::vector<std::pair<Time, Asked>> retries_;  // the earliest first
  std::size_t next_address_ = 0;                 // in names with many addresses
  std::vector<std::string> asked_for_;
  bool has_joined_ = false;
  Time warned_at_{};
  std::set<std::string> only_us_;  // names, as written, whose addresses are all ours
  Time warns_at_{};
  Duration warning_pause_{};
  std::string refused_by_;  // the last peer that refused an attempt of our own; empty if it is gone
};

}  // namespace hearsay::join
