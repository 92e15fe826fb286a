// Decides which instances are handed out while their member restarts (docs/protocol/crash.md). The membership waits
// crash.pause_max for such a member, but nobody checks its instances meanwhile, and its machine may be shutting
// down.
//
// Every node takes the instances out after kUncheckedMax. Until then, the watchers that got the member's farewell
// connect to its machine. If the machine is silent, they report a doubt, which takes all instances out. If the port
// of an instance refuses, they repeat the excuse with that port, which takes only this instance out.
//
// Instances return when the member is back and has published its values again. Decision 0064 has the reasons.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "services/catalogue/index.h"
#include "services/service.h"

namespace hearsay::catalogue {

inline constexpr Duration kUncheckedMax = std::chrono::seconds(5);
// A watcher connects to the member's own port at this interval, and to ports of instances at every second one.
inline constexpr Duration kConnectInterval = std::chrono::milliseconds(250);
// The machine is silent after this many unanswered connections in a row, so one lost packet decides nothing.
inline constexpr unsigned kUnansweredMax = 3;
inline constexpr std::size_t kPortsPerRound = 32;     // of one member; more ports take turns
inline constexpr std::size_t kConnectionsMax = 128;   // no port of an instance is tried while this many are pending
inline constexpr std::size_t kRefusedPortsMax = 128;  // of one member, so that they fit one rumor

// Sends the member a doubt, which it refutes if it runs. It may have lost its disk, and have the incarnation of the
// run that has ended.
void ask_for_sign_of_life(component::Context& context, MemberId id, Incarnation incarnation);

// Whether an accepted claim shows that its member runs. With heartbeats, other tags and a higher counter do not:
// they have no incarnation of their own, and may arrive after the member has stopped.
inline bool is_sign_of_life(const component::Outcome& outcome) {
  const auto& body = outcome.claim->body;
  const bool may_be_late = !outcome.raised && (outcome.what == MemberChange::What::updated ||
                                               outcome.what == MemberChange::What::refuted);
  return std::holds_alternative<table::NewLifeClaim>(body) ||
         (std::holds_alternative<table::AliveClaim>(body) && !may_be_late);
}

class Absences {
 public:
  using Context = component::Context;

  explicit Absences(const Index& index) : index_(&index) {}
  void meet(const services::ServiceRegistry& registry) { registry_ = &registry; }

  void on_outcome(Context& context, const component::Outcome& outcome);
  void on_published(const Context& context, std::string_view member);
  // They may come after the member's farewell, which then found nothing to take out.
  void on_first_instances(const Context& context, MemberId id);
  void on_connect_end(Context& context, StreamId stream, component::StreamEnd how);
  void on_time(Context& context);
  Time next_deadline() const;

  // Whether all instances of this member are out.
  bool is_out(std::string_view member) const;
  // Whether they are out, and the member has not been heard of since it stopped.
  bool is_overdue(std::string_view member) const;
  bool is_refused(std::string_view member, std::uint16_t port) const;
  // The members for which these answers may have changed since the last call.
  std::set<std::string> take_changed() { return std::exchange(changed_, {}); }

  template <class Archive>
  void fields(Archive& archive) {
    for (auto& entry : absences_) archive(entry);
    for (auto& entry : connections_) archive(entry);
  }

 private:
  struct Absence {
    Incarnation incarnation;  // of the run that has ended
    std::uint64_t run = 0;    // whose values this node holds
    Time out_at = kNever;
    Time expires = kNever;
    bool is_out = false;
    std::set<std::uint16_t> refused{};
    bool is_back = false;        // the membership has heard of it again
    bool has_published = false;  // values of another run have arrived
    Time ask_at = kNever;        // set while it has published, and is not back
    // The rest is for watchers.
    bool watches = false;
    Time connect_at = kNever;
    Time doubt_at = kNever;
    std::vector<std::uint16_t> ports{};  // the next ones first
    unsigned rounds = 0;
    unsigned unanswered = 0;
    template <class Archive>
    void fields(Archive& archive) {
      archive(incarnation, run, out_at, expires, is_out, refused, is_back, has_published, ask_at, watches,
              connect_at, doubt_at, ports, rounds, unanswered);
    }
  };
  using Map = std::map<std::string, Absence, std::less<>>;
  using Entry = Map::value_type;

  void on_excuse(Context& context, const component::Outcome& outcome, const table::ExcuseClaim& excuse);
  // Begins to wait for the present run of this member to be replaced.
  Map::iterator begin(const Context& context, MemberId id);
  void watch(const Context& context, Entry& entry, MemberId id) const;
  void on_back(const Context& context, Entry& entry);
  void take_out(Entry& entry);
  void put_back(const Context& context, Entry& entry);
  // Takes out the instances on these ports, and tells others if any port is new.
  void add_refused(Context& context, Entry& entry, std::string_view prober,
                   const std::vector<std::uint16_t>& ports);
  void connect_round(Context& context, Entry& entry, MemberId id);
  std::uint64_t run_of(const Context& context, const std::string& member) const;

  const Index* index_;
  const services::ServiceRegistry* registry_ = nullptr;
  Map absences_;
  std::map<StreamId, std::pair<std::string, std::uint16_t>> connections_;  // member and port; 0: its own port
  std::set<std::string> changed_;
};

}  // namespace hearsay::catalogue
