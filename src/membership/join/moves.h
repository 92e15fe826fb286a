// What to do when a known name appears at another address. The member may have moved: a container was started
// anew, or a machine got another address. Or two nodes have the same name. Before we believe anything, we ask for
// this node at both addresses:
//
//   old address   new address   what it means
//   there         there         a name conflict: the old node keeps the name, and a warning is sent
//   gone          there         it has moved: its old run has left, and the new one is a member
//   any           gone          an old rumor; nothing changes
//
// If a new member appears at the address of a failed one, the failed one has left.
//
// A node that asks to join is there, and is answered when the old address is checked. The old node is gone if its
// machine refuses the connection, or does not answer for a second. If the connection is accepted but nobody
// answers, the process may hang, and counts as there. It does not count against a newcomer that holds the
// cluster's key, because anybody can accept connections. memberlist accepts another address only when it has
// forgotten the old node (table::reclaim_time).
//
// The silence of a member of another zone may be that of the line. So it keeps its name against a node of a
// different zone, unless its machine refuses the connection.
#pragma once

#include <deque>
#include <string>
#include <vector>

#include "base/rng.h"
#include "membership/component/context.h"
#include "membership/component/stream_end.h"

namespace hearsay::join {

inline constexpr Duration kAnswerWithin = std::chrono::seconds(1);
// Names checked at the same time, and joins that wait for one of them.
inline constexpr std::size_t kMovesMax = 128;
inline constexpr std::size_t kJoinsPerMove = 8;

class Moves {
 public:
  Moves(base::Rng rng, component::Reception& reception) : rng_(rng), reception_(&reception) {}

  // A node asks to join on this stream with these facts. Returns true if its name is in use at another address.
  // Then this class answers the join.
  bool on_join(component::Context& context, const component::Origin& origin, const table::AliveClaim& newcomer);
  void on_outcome(component::Context& context, const component::Outcome& outcome);
  // An address that we asked has answered: on the stream of the question, or by a datagram with its number. `node`
  // is the name that answered, if it is known. Returns false if we did not ask there.
  bool on_answer(component::Context& context, StreamId stream);
  bool on_answer(component::Context& context, const Address& from, SeqNo number, std::string_view node = {});
  // A node that refuses us because it has our name is there. The refusal may arrive before its datagram.
  void on_refusal(component::Context& context, StreamId stream, std::string_view why);
  void on_stream_end(component::Context& context, StreamId stream, component::StreamEnd how);
  std::size_t running() const { return moves_.size(); }

  template <class Archive>
  void fields(Archive& archive) {
    archive(rng_, moves_, told_, next_told_);
  }

 private:
  enum class Found : std::uint8_t { unknown, there, gone };
  struct Place {
    Address address;
    Found found = Found::unknown;
    StreamId stream;
    SeqNo number;
    bool may_be_silent = false;
    template <class Archive>
    void fields(Archive& archive) {
      archive(address, found, stream, number);
    }
  };
  // The claimed facts, copied.
  struct Facts {
    std::string name;
    Incarnation incarnation;
    Bytes addr;
    std::uint16_t port = 0;
    Bytes meta;
    Versions versions{};
    table::AliveClaim claim() const { return {name, incarnation, addr, port, meta, versions}; }
    template <class Archive>
    void fields(Archive& archive) {
      archive(name, incarnation, addr, port, meta, versions);
    }
  };
  struct Move {
    Facts facts;
    Address heard_from;
    bool proven = false;  // the source of the claim holds the cluster's key
    Place old_place, new_place;
    std::vector<StreamId> joins;
    template <class Archive>
    void fields(Archive& archive) {
      archive(facts, heard_from, proven, old_place, new_place, joins);
    }
  };
  using Entry = std::vector<Move>::iterator;

  Entry find(std::string_view name);
  Move& begin(component::Context& context, const table::AliveClaim& claim, MemberId holder,
              const Address& heard_from);
  void ask(component::Context& context, Place& place, std::string_view node);
  // Ends the check if the answers so far are enough.
  void maybe_finish(component::Context& context, Entry move);
  void take(component::Context& context, Move& move);
  void let_in(component::Context& context, Move& move, Incarnation held);
  // Declares failed members as left if another member is at their address. They will not come back there, so their
  // names are free and nobody has to look for them.
  static void clear_place(component::Context& context, MemberId member);
  void tell_conflict(component::Context& context, const Move& move);
  void refuse(component::Context& context, StreamId join, const table::AliveClaim& newcomer);
  bool was_told(const component::Context& context, std::string_view name) const;

  base::Rng rng_;
  component::Reception* reception_;
  std::vector<Move> moves_;
  std::deque<Move> ended_;  // claims point here until all components have seen them
  // Conflicts reported lately. Two nodes with one name cause a new one with every packet.
  struct ReportedConflict {
    std::string name;
    Time at{};
    template <class Archive>
    void fields(Archive& archive) {
      archive(name, at);
    }
  };
  std::vector<ReportedConflict> told_;
  std::size_t next_told_ = 0;
};

}  // namespace hearsay::join
