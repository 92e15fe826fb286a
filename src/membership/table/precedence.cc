#include "membership/table/precedence.h"

namespace hearsay::table {

const char* name_of(Verdict verdict) {
  switch (verdict) {
    case Verdict::alive:
      return "alive";
    case Verdict::suspect:
      return "suspect";
    case Verdict::dead:
      return "dead";
    case Verdict::left:
      return "left";
  }
  return "unknown";
}

bool supersedes(Standing claim, Standing held) {
  switch (claim.verdict) {
    case Verdict::alive:
      return claim.incarnation > held.incarnation;
    case Verdict::suspect:
      return held.verdict == Verdict::alive && claim.incarnation >= held.incarnation;
    case Verdict::dead:
      return is_up(held.verdict) && claim.incarnation >= held.incarnation;
    case Verdict::left:
      return held.verdict != Verdict::left && claim.incarnation >= held.incarnation;
  }
  return false;
}

bool heartbeat_supersedes(Standing claim, Standing held) {
  if (claim.incarnation != held.incarnation) {
    // Opinions are about the generation that we know. Only the member itself can announce its next one.
    const bool own_word = claim.verdict == Verdict::alive || claim.verdict == Verdict::left;
    return own_word && claim.incarnation > held.incarnation;
  }
  if (held.verdict == Verdict::left) return false;
  switch (claim.verdict) {
    case Verdict::alive:
    case Verdict::left:
      return true;
    case Verdict::suspect:
      return held.verdict == Verdict::alive;
    case Verdict::dead:
      return is_up(held.verdict);
  }
  return false;
}

bool believable(Incarnation claim, Incarnation held, Authority authority) {
  if (claim.value >= kIncarnationMax) return false;
  if (claim <= held || authority == Authority::owner) return true;
  const std::uint32_t above = claim.value - held.value;
  // A newcomer may learn of members whose incarnations have risen for a long time.
  if (held.value == 0)
    return above <= (authority == Authority::answer ? 16 * kIncarnationClimb : kIncarnationClimb);
  return above <= (authority == Authority::answer ? kIncarnationClimb : kIncarnationStep);
}

AddressRuling judge_address(bool same_bytes, Verdict held, Duration down_for, Duration reclaim_after) {
  if (same_bytes) return AddressRuling::same;
  return !is_up(held) && down_for > reclaim_after ? AddressRuling::take : AddressRuling::conflict;
}

Duration reclaim_time(Duration gossip_to_the_dead, Duration probe_interval, std::uint32_t members) {
  return gossip_to_the_dead + probe_interval * members;
}

bool versions_fit(ByteView vsn, const Versions& ours) {
  if (vsn.size() != ours.size()) return false;
  const auto fits = [&](std::size_t at) {
    const std::uint8_t least = vsn[at];
    const std::uint8_t most = vsn[at + 1];
    const std::uint8_t spoken = vsn[at + 2];
    return least <= spoken && spoken <= most && least <= ours[at + 2] && ours[at + 2] <= most &&
           ours[at] <= spoken && spoken <= ours[at + 1];
  };
  return vsn[0] >= 1 && fits(0) && fits(3);
}

}  // namespace hearsay::table
