// Claims and outcomes. A component submits a claim, and the table answers with an outcome. Nothing else changes
// verdicts.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "hearsay/bytes.h"
#include "hearsay/ids.h"
#include "hearsay/member.h"
#include "hearsay/notice.h"
#include "membership/table/precedence.h"
#include "membership/table/row.h"

namespace hearsay::table {

// What a member says about itself.
struct AliveClaim {
  std::string_view name;
  Incarnation incarnation;
  ByteView addr;
  std::uint16_t port = 0;
  ByteView meta;
  ByteView vsn;
};
struct SuspectClaim {
  std::string_view name;
  Incarnation incarnation;
  std::string_view from;
};
struct DeadClaim {  // from == name: it left on purpose
  std::string_view name;
  Incarnation incarnation;
  std::string_view from;
};
struct IntentClaim {
  std::string_view name;
  LamportTime time;
  Intent intent = Intent::none;  // joining or leaving
  bool prune = false;            // forget the member after its leave
};
struct ExcuseClaim {  // there is a reason for its silence, which the evidence names
  std::string_view name;
  Incarnation incarnation;
};
struct DoubtClaim {  // it may have crashed, or restarts, so clients should use other members
  std::string_view name;
  Incarnation incarnation;
};
struct NewLifeClaim {  // it has restarted, and nobody declared it failed in between
  std::string_view name;
  std::uint64_t began = 0;  // as the member says
};
struct ForgetClaim {    // deletes the row
  std::string name{};   // a copy, because the row's own name is deleted, too
  bool prunes = false;  // others may not know that it is down, so the protocol tells them as after a prune
};

// How far the source of a claim is trusted to add a new member.
enum class Trust : std::uint8_t {
  stranger,  // not at all: the new member itself is asked
  member,    // for a limited number, then like a stranger (component/admission.h)
  proven,    // completely: encrypted with the cluster's key, an answer to our own request, or our own finding
};

struct Claim {
  enum class Kind : std::uint8_t {
    news,         // received from a peer, or found by this node
    own,          // about this node, by itself
    known,        // known to all that we could tell, so it is not gossiped
    before_join,  // an ExcuseClaim that the others heard before this node joined, so it is not gossiped
    // The following are only for AliveClaim.
    missed,      // a member of this node's last run that was not heard since: it is added as dead, and not gossiped
    remembered,  // the same, of another zone: it is added as unreachable
    moved,       // both its old and its new address were asked, and the name moves to the new one
    contested,   // the holder of its name answers at another address: a name conflict
    join_refused,  // the same, and the new member was refused when it tried to join
  };
  std::variant<AliveClaim, SuspectClaim, DeadClaim, IntentClaim, ExcuseClaim, DoubtClaim, NewLifeClaim, ForgetClaim>
      body;
  Evidence evidence;
  Kind kind = Kind::news;
  ByteView verbatim{};                       // the original message, to be passed on unchanged; empty: made here
  Authority authority = Authority::anybody;  // how far it may raise an incarnation
  Trust trust = Trust::proven;
  bool unheard = false;   // an AliveClaim from a peer for which the member's zone is cut off
  bool answered = false;  // an AliveClaim of an unknown member that was asked, and has answered
  Duration down_for{};    // Kind::missed: it was down for this long already, before this node's restart

  // Only this node's last run knew the member. Its row has the incarnation 0, so any news of it counts for more.
  bool is_from_last_run() const { return kind == Kind::missed || kind == Kind::remembered; }
  bool is_name_conflict() const { return kind == Kind::contested || kind == Kind::join_refused; }
};

// The incarnation of a claim; an intent has none.
inline std::optional<Incarnation> incarnation_in(const Claim& claim) {
  if (const auto* alive = std::get_if<AliveClaim>(&claim.body)) return alive->incarnation;
  if (const auto* suspect = std::get_if<SuspectClaim>(&claim.body)) return suspect->incarnation;
  if (const auto* dead = std::get_if<DeadClaim>(&claim.body)) return dead->incarnation;
  return std::nullopt;
}

struct Outcome {
  enum class Kind : std::uint8_t {
    accepted,    // the table changed
    confirmed,   // a suspicion has another independent accuser; `accusers` counts them
    about_self,  // somebody accuses this node, or has wrong facts about it, at a relevant incarnation: refute
    stale,       // the table has newer facts, or the same
    conflict,    // another address claims the name; join/moves finds out whether two nodes have it
    unverified,  // a stranger announces an unknown member, or anybody a pruned one: check whether it exists
    foreign,     // an accusation that only the member's own zone can judge (component/zone_rules.h)
    refused,     // invalid, unknown, or above a limit
  };
  Kind kind = Kind::refused;
  const Claim* claim = nullptr;  // only valid while the outcome is passed to components
  MemberId member;               // invalid if there is no such row
  Incarnation held;              // present incarnation in the table (for stale and about_self: before the change)
  Status before = Status::failed;
  Status after = Status::failed;
  Verdict verdict = Verdict::dead;
  bool appeared = false;  // the row is new
  bool absurd = false;    // refused, because its incarnation is higher than this source is believed
  bool new_run = false;   // a far member that was up has restarted (component/zone_rules.h)
  bool raised = false;    // an AliveClaim has raised the incarnation of a known member
  std::uint8_t accusers = 0;
  std::optional<MemberChange::What> what;  // set if users should be told

  bool accepted() const { return kind == Kind::accepted; }
};

}  // namespace hearsay::table
