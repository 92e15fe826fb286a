// Which of two conflicting claims wins. Pure functions, each tested over all pairs.
#pragma once

#include "hearsay/bytes.h"
#include "hearsay/heartbeat.h"
#include "hearsay/ids.h"
#include "hearsay/time.h"
#include "membership/table/row.h"

namespace hearsay::table {

// A verdict, and the incarnation that it is about.
struct Standing {
  Verdict verdict = Verdict::alive;
  Incarnation incarnation;
};

// Returns true if the claim replaces what is held (SWIM section 4.2, memberlist state.go aliveNode, suspectNode,
// deadNode). Only a member itself raises its incarnation, so an alive claim needs a higher one. An accusation
// needs one that is not older. In the paper, "confirm overrides all"; here, a dead member stays dead until an
// alive claim with a higher incarnation comes. Unlike in memberlist, a dead member becomes a left one if that is
// claimed: nodes that found it dead in a partition then agree with the others, and its name is free at once.
bool supersedes(Standing claim, Standing held);

// The same for the heartbeat protocol, whose incarnation is a generation: one run of a node. Within a generation,
// alive, suspect and dead are our own opinion, and the component that claims them has decided already. A leave
// ends the generation, and only a higher one replaces it.
bool heartbeat_supersedes(Standing claim, Standing held);
inline bool supersedes(Family family, Standing claim, Standing held) {
  return family == Family::swim ? supersedes(claim, held) : heartbeat_supersedes(claim, held);
}

// Who makes a claim about a member.
enum class Authority : std::uint8_t {
  anybody,
  answer,  // a peer that we asked, on a stream that we opened to it
  owner,   // the member itself, on a stream from its address
};

// Only a member itself raises its incarnation, by one or a few at a time. A false claim that raised it far would
// leave the member no room to refute, or nobody would believe it. So the accepted range depends on who says it:
inline constexpr std::uint32_t kIncarnationStep = 1u << 10;  // anybody: at most this far above the one that we hold
inline constexpr std::uint32_t kIncarnationClimb =
    1u << 20;  // a peer that we asked; and anybody, about unknown members
inline constexpr std::uint32_t kIncarnationMax = 0xffff'0000u;  // the member itself: anything below this
bool believable(Incarnation claim, Incarnation held, Authority authority = Authority::anybody);

// May the member move to another address?
enum class AddressRuling : std::uint8_t {
  same,      // the bytes are equal
  take,      // accepted at any incarnation, because the old address was given up
  conflict,  // two nodes claim the name
};
// `down_for` is how long the member has been down. After `reclaim_after` it may return at any address: by then,
// memberlist peers have forgotten it and accept anything. Before that, both addresses are asked (join/moves),
// because anybody can claim that a healthy member failed or left.
AddressRuling judge_address(bool same_bytes, Verdict held, Duration down_for, Duration reclaim_after);
// How long a memberlist peer may keep the address of a failed member. It forgets the dead at the end of a round of
// probes, once it has stopped gossiping to them (state.go resetNodes): up to 130 s with 100 members and the lan
// profile, and 17 minutes with 1,000.
Duration reclaim_time(Duration gossip_to_the_dead, Duration probe_interval, std::uint32_t members);

// Returns true if a node with these version bytes can take part in a cluster that speaks `ours`: six bytes, 1 <=
// pmin <= pcur <= pmax, dmin <= dcur <= dmax, and each speaks a version in the other's ranges.
bool versions_fit(ByteView vsn, const Versions& ours);

// An intent replaces one with an earlier Lamport time (Serf handleNodeLeaveIntent).
inline bool intent_supersedes(LamportTime claim, LamportTime held) { return claim > held; }

}  // namespace hearsay::table
