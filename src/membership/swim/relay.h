// The helper's side of an indirect probe: pings the target for another node, and passes the ack on. If none comes
// in time, it sends a nack to askers that understand it, so that they know their link to us works (Lifeguard).
//
// A nack is sent after four fifths of the probe timeout (Lifeguard IV.A). memberlist sends it at the end. With its
// default timings that is the very moment of the asker's deadline, so a healthy asker hears no nack and blames
// itself for every member that dies.
//
// Only addresses of known members are pinged, a bounded number at a time and per second. Otherwise anybody could
// use us as a reflector.
#pragma once

#include <map>
#include <vector>

#include "base/rng.h"
#include "base/timers.h"
#include "membership/component/context.h"

namespace hearsay::swim {

inline constexpr std::size_t kRelaysMax = 256;        // waiting for an answer
inline constexpr std::size_t kRelaysPerSecond = 512;  // for all askers together
inline constexpr std::uint32_t kRelaysPerAsker = 64;  // per second, for one IP address

constexpr Duration nack_after(Duration probe_timeout) { return probe_timeout / 5 * 4; }

class Relay {
 public:
  explicit Relay(base::Rng rng);

  void on_message(component::Context& context, const component::Origin& origin, const wire::IndirectPing& asked);
  // Returns false if no relay of ours waits for it.
  bool on_message(component::Context& context, const component::Origin& origin, const wire::Ack& ack);
  // Drops all relays: after a pause of this process, their answers are of no use any more.
  void on_pause();
  void on_time(component::Context& context);
  Time next_deadline() const { return due_.next_deadline(); }
  std::size_t pending() const { return pending_.size(); }

  template <class Archive>
  void fields(Archive& archive) {
    archive(seq_, due_, pending_, second_, relayed_);
    for (Asker& asker : askers_) archive(asker.from, asker.relayed);
  }

 private:
  struct Asker {
    Address from;  // port 0: all nodes on one machine are one asker
    std::uint32_t relayed = 0;
  };
  // Counts one ping for this asker. Returns false if that would exceed the rates.
  bool within_rates(Time now, const Address& from);

  struct Pending {
    MemberId target;
    Address target_address;
    component::ReplyTo asker;
    SeqNo asked_seq;
    bool nack = false;  // still to be sent
    template <class Archive>
    void fields(Archive& archive) {
      archive(target, target_address, asker.peer.to, asked_seq, nack);
    }
  };
  SeqNo seq_;
  base::Timers<SeqNo> due_;  // the nack, if one is wanted; then the end
  std::map<SeqNo, Pending> pending_;
  Time second_{};  // when the counts below were reset
  std::size_t relayed_ = 0;
  std::vector<Asker> askers_;  // at most kRelaysPerSecond
};

}  // namespace hearsay::swim
