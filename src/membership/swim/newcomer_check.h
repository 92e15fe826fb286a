// Pings newcomers before they become members.
//
// In a cluster without keys, anybody who can send a packet can announce members. A flood of invented ones would
// fill the table, use up the probes and draw the gossip away from real members. So if an unknown sender announces
// a newcomer, we ping it at its claimed address, and it becomes a member when it answers. Answers to our own
// requests and messages encrypted with the cluster's key need no check. Members may announce newcomers without
// one, up to a limit (component::trust_in). A newcomer that asks for our table is also pinged over TCP, because
// its UDP may be blocked.
//
// The number of waiting newcomers is bounded, and each source has its own budget. So a flood from one source
// neither crowds out another source nor makes us ping strangers at an unbounded rate.
#pragma once

#include <map>
#include <set>
#include <string>

#include "base/rng.h"
#include "base/timers.h"
#include "membership/component/context.h"
#include "membership/component/source_budget.h"

namespace hearsay::swim {

// Newcomers whose answer we wait for. If there are too many, the oldest is dropped.
inline constexpr std::size_t kNewcomersMax = 2048;
// How many of them are pinged over TCP as well.
inline constexpr std::size_t kNewcomersByStreamMax = 16;
// How many newcomers one source may announce: in a burst, and then per second.
inline constexpr unsigned kNewcomerCheckBurst = 512;
inline constexpr unsigned kNewcomerCheckRate = 8;

class NewcomerCheck {
 public:
  explicit NewcomerCheck(base::Rng rng);

  void on_outcome(component::Context& context, const component::Outcome& outcome);
  // Returns false if the ack answers no newcomer's ping.
  bool on_message(component::Context& context, const component::Origin& origin, const wire::Ack& ack);
  void on_stream_end(component::Context& context, StreamId stream);
  void on_time(component::Context& context);
  Time next_deadline() const { return patience_.next_deadline(); }
  std::size_t waiting() const { return waiting_.size(); }

  template <class Archive>
  void fields(Archive& archive) {
    archive(seq_, patience_, waiting_, budget_);
  }

 private:
  struct Newcomer {
    std::string name;
    Address address;
    Bytes alive;  // the message that announced it, or one made from a table entry
    bool verbatim = false;
    Evidence::Source source = Evidence::Source::gossip;
    Address heard_from;
    bool asked_twice = false;
    StreamId stream;
    // It contacted us itself: its name came in a push/pull from the address that it claims.
    bool dialled_us() const { return source == Evidence::Source::push_pull && same_ip(heard_from, address); }
    template <class Archive>
    void fields(Archive& archive) {
      archive(name, address, alive, verbatim, heard_from, asked_twice, stream);
    }
  };
  using Waiting = std::map<SeqNo, Newcomer>;

  void ask(component::Context& context, SeqNo seq, const Newcomer& newcomer);
  void ask_by_stream(component::Context& context, SeqNo seq, Newcomer& newcomer);
  void admit(component::Context& context, Waiting::iterator found);
  void give_up(component::Context& context, Waiting::iterator found);
  void forget(Waiting::iterator found);

  SeqNo seq_;
  base::Timers<SeqNo> patience_;  // first ask again, then give up
  Waiting waiting_;
  std::set<std::string, std::less<>> names_;  // of the waiting newcomers
  std::map<StreamId, SeqNo> streams_;
  component::SourceBudget budget_{kNewcomerCheckBurst, kNewcomerCheckRate};
  Newcomer admitted_;  // the submitted claim points into it
};

}  // namespace hearsay::swim
