// Confirmations: before a member is declared dead, other members check it, too. One node's finding is not enough:
// it may be behind a firewall that rejects, or cut off itself. So we ask probers what they find.
//
// - If its lifeline ended and its machine refuses connections: the process is gone when kProbers nodes, us
// included,
//   are refused, and nobody finds that it answers or that its kernel accepts. The member itself is asked, too,
//   because a sidecar or a firewall may end and refuse its streams although datagrams reach it.
// - If it is suspected: its machine is gone when as many nodes find only silence until CrashConfig::silence_max is
//   over.
//
// If only two nodes are left, both must agree. A single node cannot decide, and leaves it to the membership
// protocol. A prober that is gone itself is replaced at once. Otherwise, if most of a cluster dies together, the
// others would need minutes to find out.
#pragma once

#include <algorithm>
#include <optional>
#include <span>
#include <vector>

#include "base/rng.h"
#include "membership/component/context.h"
#include "wire/crash.h"

namespace hearsay::crash {

inline constexpr std::size_t kProbers = 3;
inline constexpr std::size_t kCalledAtOnce = 5;
inline constexpr std::size_t kCalledMax = 256;  // for one subject
inline constexpr std::size_t kConfirmationsMax = 64;

// What all findings together say.
enum class Ruling : std::uint8_t { open, down, up };
struct Findings {
  std::size_t agree = 0;    // refused; silent as well, unless a lifeline ended
  std::size_t lives = 0;    // it answers, or its kernel accepts connections
  std::size_t missing = 0;  // asked, but not answered yet
};
// `due`: the missing ones have had their time.
Ruling rule(const Findings& findings, std::size_t wanted, bool due);

class Confirmations {
 public:
  explicit Confirmations(base::Rng rng) : rng_(rng) {}

  // `closed`: its machine has refused us twice. Otherwise the member is silent, and the caller must start a TCP
  // probe with the returned patience. None: nothing has begun, because one is running already, or too many are.
  std::optional<Duration> begin(component::Context& context, MemberId subject, bool closed,
                                std::span<const MemberId> witnesses);
  void on_finding(component::Context& context, MemberId subject, wire::Finding finding);
  void on_answer(component::Context& context, MemberId prober, const wire::TcpProbeAnswer& answer);
  // Nobody listens there: the prober is gone itself.
  void on_refused(component::Context& context, MemberId member);
  // The member is up again, or known to be down.
  void end(MemberId subject);
  // This process was paused: answers that we missed say nothing about the others.
  void on_pause() { cases_.clear(); }
  bool runs(MemberId subject) const { return std::ranges::contains(cases_, subject, &Case::subject); }
  void on_time(component::Context& context);
  Time next_deadline() const;

  template <class Archive>
  void fields(Archive& archive) {
    archive(rng_, cases_);
  }

 private:
  struct Prober {
    MemberId member;
    bool gone = false;
    std::optional<wire::Finding> found{};
    template <class Archive>
    void fields(Archive& archive) {
      archive(member, gone, found);
    }
  };
  struct Case {
    MemberId subject;
    Incarnation incarnation;
    bool closed = false;
    std::uint32_t number = 0;
    Time began{};
    Duration patience{};            // of a TCP probe
    Time settles{};                 // when the probers that were asked have had their time
    std::vector<Prober> probers{};  // ourselves first
    template <class Archive>
    void fields(Archive& archive) {
      archive(subject, incarnation, closed, number, began, patience, settles, probers);
    }
  };
  using Found = std::vector<Case>::iterator;
  Found find(MemberId subject);
  void call(component::Context& context, Case& inquiry, MemberId member);
  // Returns how many could be asked.
  std::size_t call_others(component::Context& context, Case& inquiry, std::size_t count);
  void take(component::Context& context, Found found, MemberId prober, wire::Finding finding);
  // How many have to agree; 0 if there are too few nodes.
  std::size_t wanted(const component::Context& context, const Case& inquiry) const;
  // Returns false if the case has ended with a ruling.
  bool judge(component::Context& context, Found found);
  static void declare_dead(component::Context& context, const Case& inquiry);

  base::Rng rng_;
  std::vector<Case> cases_;
  std::vector<MemberId> picked_;  // scratch
};

}  // namespace hearsay::crash
