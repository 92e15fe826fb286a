// The crash detector (docs/protocol/crash.md), for both membership protocols. The kernel of another machine can
// tell whether a process has ended or only hangs, and a silent machine gives no answer at all. (The idea is from
// Falcon: Leners et al., SOSP 2011.)
//
//   crash/watch_ring     which members watch which
//   crash/lifelines      streams that end with the process at their other end
//   crash/tcp_probes     what answers at a member's address
//   crash/confirmations  which other members find the same
//   crash/restarts       which members have restarted
//   crash/isolation      whether this node itself is cut off
//
// It declares members failed like the membership protocol, but earlier. In some cases it is late, or finds nothing:
// with few hearsay nodes, with proxies that accept every connection, and with only two nodes. Then the protocol
// finds the failure itself.
#pragma once

#include <optional>
#include <vector>

#include "base/rng.h"
#include "membership/component/context.h"
#include "membership/crash/confirmations.h"
#include "membership/crash/isolation.h"
#include "membership/crash/lifelines.h"
#include "membership/crash/restarts.h"
#include "membership/crash/tcp_probes.h"
#include "membership/crash/watch_ring.h"

namespace hearsay::crash {

// News of a death is sent at once to this many peers, and again after this pause if there is more.
inline constexpr std::size_t kToldAtOnce = 6;
// If it is more than a packet holds, to up to this many.
inline constexpr std::size_t kToldAtOnceMax = 64;
inline constexpr Duration kTellPause = std::chrono::milliseconds(25);

class Detector {
 public:
  explicit Detector(const base::Rng& rng) : rng_(rng), confirmations_(rng.fork("inquests")) {}

  void start(const component::Context& context);
  void on_reconfigured(const component::Context& context) { review_ = context.now.steady; }
  // This process ends on purpose, and will soon be back. Members that connect until then keep no lifeline to it.
  void say_goodbye(component::Context& context);

  // A request on a stream. False: it gets no answer, or was answered.
  bool on_message(component::Context& context, const component::Origin& origin, const wire::Hail& hail);
  // True: the stream stays open.
  bool on_message(component::Context& context, const component::Origin& origin, const wire::HailAnswer& answer);
  void on_message(component::Context& context, const component::Origin& origin, const wire::Farewell& farewell);
  void on_message(component::Context& context, MemberId sender, const wire::TcpProbeRequest& call);
  void on_message(component::Context& context, MemberId sender, const wire::TcpProbeAnswer& answer) {
    confirmations_.on_answer(context, sender, answer);
  }
  void on_message(component::Context& context, const component::Origin& origin, const wire::Excuse& excuse);
  void on_message(component::Context& context, const component::Origin& origin, const wire::Doubt& doubt);
  void on_message(component::Context& context, const component::Origin& origin, const wire::NewLife& told) {
    restarts_.on_message(context, origin, told);
  }
  // In the heartbeat protocol, which does not gossip verdicts by itself.
  void on_message(component::Context& context, const component::Origin& origin, const wire::Dead& dead);
  void on_stream_end(component::Context& context, StreamId stream, component::StreamEnd how);
  void on_send_failed(component::Context& context, const Address& to, NetFault error);
  // This member has been silent for long. If this node watches it, it probes its address.
  void doubt(component::Context& context, MemberId member);
  void on_outcome(component::Context& context, const component::Outcome& outcome);
  void on_pause() { confirmations_.on_pause(); }
  void on_time(component::Context& context);
  Time next_deadline() const {
    return first_of(review_, tell_, remind_, lifelines_.next_deadline(), tcp_probes_.next_deadline(),
                    confirmations_.next_deadline());
  }

  // A member that this node should watch, but that may not run hearsay; invalid: there is none.
  MemberId unknown() const { return unknown_; }
  const Lifelines& lifelines() const { return lifelines_; }
  const std::optional<CutOff>& cut_off() const { return isolation_.cut_off(); }

  template <class Archive>
  void fields(Archive& archive) {
    archive(rng_, lifelines_, tcp_probes_, confirmations_, restarts_, isolation_, returns_, review_, tell_, told_,
            untold_, ends_until_, unknown_, excused_, remind_);
  }

 private:
  struct Excused {
    MemberId member;
    Incarnation incarnation;
    Time since{};
    bool restarts = false;  // otherwise it was found paused
    template <class Archive>
    void fields(Archive& archive) {
      archive(member, incarnation, since, restarts);
    }
  };

  // Decides whom this node watches now.
  void review(component::Context& context);
  void plan_review(const component::Context& context, Duration after);
  void end_tcp_probe(component::Context& context, const TcpProbes::TcpProbe* tcp_probe);
  void answer(component::Context& context, const TcpProbes::Asker& asker, MemberId subject, wire::Finding finding);
  void tcp_probe(component::Context& context, MemberId subject, Duration patience);
  // Applies what this node has found at the address of a silent member.
  void take_own_finding(component::Context& context, MemberId subject, wire::Finding finding);
  void excuse(component::Context& context, MemberId subject, Evidence::Source why);
  static void send_excuse(component::Context& context, MemberId to, const Excused& excused);
  // Tells the members that this node has excused, because gossip may miss them. One that runs refutes, which ends
  // its excuse on all nodes.
  void remind_excused(component::Context& context);
  // The first refusal does not prove a crash, but clients of the member's services should try others.
  static void doubt_services(component::Context& context, MemberId subject);
  void on_refused_line(component::Context& context, const Lifelines::Refused& refused);
  // Whether all its recent watchers are down, so that this node has taken over from them.
  static bool is_heir(const component::Context& context, MemberId subject);
  // It has failed and returned, while rumors may still report the failure.
  bool has_returned(const component::Context& context, std::string_view name);
  void tell_on(component::Context& context, const component::Outcome& outcome);
  void tell_at_once(component::Context& context);
  // Tells the watchers of a suspect. They can find out whether it has ended, hangs, or is silent.
  void tell_watchers(component::Context& context, MemberId subject);

  base::Rng rng_;
  Lifelines lifelines_;
  TcpProbes tcp_probes_;
  Confirmations confirmations_;
  Restarts restarts_;
  IsolationDetector isolation_;
  std::optional<WatchRing> ring_;  // as of the last review
  struct Return {
    MemberId member;
    Time at{};
    template <class Archive>
    void fields(Archive& archive) {
      archive(member, at);
    }
  };
  std::vector<Return> returns_;   // heartbeat protocol: members that failed and returned in one generation
  std::vector<Excused> excused_;  // by this node
  Time remind_ = kNever;
  Time review_ = kNever;
  Time tell_ = kNever;
  Time told_{};
  std::uint32_t untold_ = 0;  // news since then
  Time ends_until_{};  // this process has announced its end; if it still runs at this time, it continues normally
  MemberId unknown_;
  std::vector<MemberId> picked_;  // reused buffer
  Bytes encoded_;                 // reused buffer
};

}  // namespace hearsay::crash
