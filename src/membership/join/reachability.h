// Finds links that are broken in one direction, as firewalls, routes and NAT often cause. Direct probes then fail
// although the member is healthy. Helpers or TCP answer for it, and nobody learns why the cluster is slow.
//
// A probe needs both directions. If the direct ack is missing twice in a row while packets of this member arrive,
// the way from it to us works, so the way to it is broken. If no packets arrive although it is alive, its way to
// us is broken, and perhaps both. The node at the other end then sees the first case, and names the direction. If
// the member is not known to be alive, nothing is reported, because it may be dead.
//
// Packet loss can look the same for a moment: at 30 % each way, every second probe fails. So the member is pinged
// kChecks more times before the link is reported. Any answer, however late, clears the link.
//
// Only members whose direct probes fail are watched, at most kWatchedMax of them.
#pragma once

#include <array>
#include <optional>
#include <vector>

#include "base/rng.h"
#include "membership/component/context.h"
#include "membership/component/probe_report.h"

namespace hearsay::join {

inline constexpr std::size_t kWatchedMax = 64;
inline constexpr std::uint8_t kChecks = 8;
inline constexpr std::uint32_t kFailuresWanted = 2;

// What is wrong with a link whose two last direct probes failed and whose checks were not answered. `packets`:
// some arrived from the member meanwhile. `alive`: both probes were answered otherwise, by a helper or over TCP.
std::optional<Link::Fault> judge_link(bool packets, bool alive);

class Reachability {
 public:
  explicit Reachability(base::Rng rng) : rng_(rng) {}

  void on_probe(component::Context& context, const component::ProbeReport& report);
  // Returns true if the ack answers one of our checks, or a probe that has ended already.
  bool on_message(component::Context& context, const component::Origin& origin, const wire::Ack& ack);
  // A datagram from this address was processed.
  void on_packet(component::Context& context, const Address& from);
  void on_outcome(component::Context& context, const component::Outcome& outcome);
  void on_time(component::Context& context);
  Time next_deadline() const;

  // The reported links, oldest first.
  std::vector<Link> links(const table::MemberTable& members) const;

  template <class Archive>
  void fields(Archive& archive) {
    archive(rng_, watched_);
  }

 private:
  // The probe numbers that an ack may still answer: the last two probes and all checks.
  using Asked = std::array<SeqNo, 2 + kChecks>;
  struct Watch {
    MemberId member;
    Address address;
    std::uint32_t failed = 0;                     // direct probes in a row
    std::array<Time, 2> began{};                  // of the last two of them, the latest last
    std::array<OwnProbe::Answer, 2> otherwise{};  // how these two were answered in the end
    Time packet{};                                // its latest packet since the first of them; Time{}: none
    Asked asked{};
    std::size_t next_asked = 0;
    std::uint8_t checks_left = kChecks;
    bool checked = false;  // all checks were sent, and their time is up
    Time check = kNever;   // the next one
    Time forget = kNever;  // if it is neither probed nor heard any more
    std::optional<Link::Fault> error;
    Time since{};

    bool doubtful() const { return failed >= kFailuresWanted; }
    template <class Archive>
    void fields(Archive& archive) {
      archive(member, address, failed, began, otherwise, packet, asked, checks_left, checked, check, forget, error,
              since);
    }
  };
  using Place = std::vector<Watch>::iterator;

  Place find(MemberId member);
  void ask(Watch& watch, SeqNo seq);
  void check(component::Context& context, Watch& watch);
  // Returns false if nothing can be said about this link any more.
  bool judge(component::Context& context, Watch& watch);
  void plan_to_forget(const component::Context& context, Watch& watch);
  void end(component::Context& context, Place place, LinkChange::What what);
  static Link describe(const table::MemberTable& members, const Watch& watch);
  static void tell(component::Context& context, const Watch& watch, LinkChange::What what);

  base::Rng rng_;
  std::vector<Watch> watched_;
};

}  // namespace hearsay::join
