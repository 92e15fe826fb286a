// TCP probes: connect to the port of a member. The finding is what its kernel and its process answer. While there
// is only silence, we connect again until the patience is over. Several nodes that ask at the same time share one
// probe, which lasts as long as the most patient of them wants. Later ones get its result if it is fresh.
// A finding is about one incarnation: if the member has refuted or restarted meanwhile, it answers.
//
// Only members are probed, and a bounded number at once, so that nobody can make us scan strangers.
#pragma once

#include <optional>
#include <vector>

#include "base/per_second.h"
#include "membership/component/context.h"
#include "membership/component/stream_end.h"
#include "wire/crash.h"

namespace hearsay::crash {

inline constexpr std::size_t kTcpProbesMax = 64;
// Requests of others get half of the probes, and this many per second. So a member that asks for too much neither
// blocks our own probes nor keeps us busy.
inline constexpr unsigned kTcpProbesForOthers = 64;
inline constexpr std::size_t kAskersMax = 16;  // for one probe
inline constexpr Duration kFindingAge = std::chrono::milliseconds(200);

class TcpProbes {
 public:
  // Who wants the finding: a member, with the number that it gave, or this node itself, with the number 0.
  struct Asker {
    MemberId member;
    std::uint32_t number = 0;
    template <class Archive>
    void fields(Archive& archive) {
      archive(member, number);
    }
  };
  struct TcpProbe {
    MemberId subject;
    Incarnation incarnation;  // of the subject when the probe began
    std::vector<Asker> askers{};
    Time began{};
    Time until{};
    StreamId stream{};                       // 0: not connecting now
    Time dialled{};                          // latest time
    Time again = kNever;                     // when to connect again, or to end
    std::optional<wire::Finding> finding{};  // set when it has ended
    Time ended{};
    template <class Archive>
    void fields(Archive& archive) {
      archive(subject, askers, began, until, stream, dialled, again, finding, ended);
    }
  };

  // Returns a fresh finding if there is one. Otherwise it comes when the probe ends.
  std::optional<wire::Finding> ask(component::Context& context, MemberId subject, Duration patience,
                                   const Asker& asker);
  // These return a probe that has ended; null if none has, or if nothing was found out.
  const TcpProbe* on_answer(const component::Context& context, StreamId stream);
  const TcpProbe* on_stream_end(const component::Context& context, StreamId stream, component::StreamEnd how);
  // Call it again until it returns null.
  const TcpProbe* on_time(component::Context& context);
  Time next_deadline() const;

  template <class Archive>
  void fields(Archive& archive) {
    archive(tcp_probes_, for_others_);
  }

 private:
  void dial(component::Context& context, TcpProbe& tcp_probe);
  static const TcpProbe* end(const component::Context& context, TcpProbe& tcp_probe, wire::Finding finding);

  bool may_begin(const component::Context& context, bool for_others);

  std::vector<TcpProbe> tcp_probes_;
  base::PerSecond for_others_{kTcpProbesForOthers};
};

}  // namespace hearsay::crash
