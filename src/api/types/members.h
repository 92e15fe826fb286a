// Members, zones and distances.
#pragma once

#include "api/types/common.h"

namespace hearsay::api {

HEARSAY_STRUCT(MemberName, "Selects one member.",
  (Text, name, "The name of a member.", kInPath));

HEARSAY_STRUCT(MemberFilter, "Selects members.",
  (List<Text>, status,
   "Only members with one of these statuses, separated by commas. `unreachable`: their zone is cut off.",
   kOmitEmpty),
  (Optional<Text>, name,
   "Only names that match: `*` stands for any text and `?` for one byte. `^(db|web)$` is a regular expression.",
   kOmitEmpty),
  (Optional<Text>, zone, "Only members of zones that match, with `*` and `?`.", kOmitEmpty),
  (List<Text>, tag, "Only members with this tag: `role=db*`. The value is a pattern like `name`.", kOmitEmpty));

HEARSAY_STRUCT(ProtocolVersions, "The versions of a protocol.",
  (Int, min, "The lowest that is understood."),
  (Int, max, "The highest that is understood."),
  (Int, version, "The one that is spoken."));

HEARSAY_STRUCT(Excuse, "Why a suspect is silent.",
  (Text, reason, "`restarts`, or `stands_still` if its process hangs or is paused."),
  (Optional<Text>, until, "Nobody declares it failed before this time."));

HEARSAY_STRUCT(Member, "A member, as one agent sees it.",
  (Text, name, "Its name."),
  (Text, addr, "Where other members reach it."),
  (Text, status, "Its status.", kStatusWords),
  (Map<Text>, tags, "Its tags."),
  (Count, incarnation, "Grows when it refutes a suspicion, or changes its tags or address."),
  (Optional<Count>, life,
   "Changes when it has restarted or returned. Each agent counts for itself. Null: unknown, as for Serf agents."),
  (Optional<Text>, status_since, "When this agent learned its status."),
  (Optional<Int>, status_age_ms, "How long ago that was."),
  (Optional<Text>, last_contact, "The last sign of life that came from it directly."),
  (Optional<Int>, last_contact_age_ms, "How long ago that was."),
  (Count, intent_time, "The Lamport time of its last join or leave."),
  (Optional<Excuse>, excuse, "Only for a suspect that is silent for a known reason.", kOmitEmpty),
  (Text, zone, "Its zone, or empty."),
  (Optional<Text>, unreachable_since, "Since when its zone is cut off. `status` is then the last known one."),
  (Optional<Int>, unreachable_age_ms, "How long ago that was."),
  (bool, self, "Whether it is the agent that answers."),
  (ProtocolVersions, protocol, "Its versions of memberlist's protocol."),
  (ProtocolVersions, delegate, "Its versions of Serf's protocol."));

HEARSAY_STRUCT(MemberList, "The members that pass a filter.",
  (List<Member>, members, "The members."),
  (List<Text>, notes, "Sentences for people: why a filter selects nobody, or whom it leaves out.", kOmitEmpty));

HEARSAY_STRUCT(JoinRequest, "Where to join.",
  (List<Text>, peers, "A list of 1 to 256 addresses, such as `10.0.0.1:7946`. The port is optional."));

HEARSAY_STRUCT(Joined, "The result of a join.",
  (Count, joined, "How many of the peers answered."));

HEARSAY_STRUCT(ForceLeaveRequest, "A failed member that will not return.",
  (Text, name, "Its name."),
  (bool, prune, "Make all members forget it at once.", kOmitEmpty));

HEARSAY_STRUCT(Left, "A member has left.",
  (bool, left, "Always true."));

HEARSAY_STRUCT(Zone, "A zone, as this agent sees it.",
  (Text, name, "Its name."),
  (Text, state, "`own`, `direct`, `relayed`, `silent`, `cut_off` or `empty`."),
  (Text, through, "If it is relayed: the next zone on the way."),
  (Optional<Text>, since, "Its last sign of life if it is cut off. Otherwise, when it appeared or returned."),
  (Optional<Int>, since_age_ms, "How long ago that was."),
  (Count, members, "How many of its members are up, as last known."),
  (Count, failed, "How many have failed."),
  (List<Text>, gateways, "Its members that speak with other zones."),
  (Optional<Int>, rtt_us, "The round trip between our gateways and its gateways."),
  (Count, bytes_per_second, "What our gateways send to it."),
  (Text, fault, "What is wrong with the link: `none`, `no_udp`, `no_tcp` or `one_way`."),
  (Text, fault_line, "The cause and its fix as a sentence, or empty."));

HEARSAY_STRUCT(ZoneList, "All zones.",
  (List<Zone>, zones, "Sorted by name. The list is empty if this agent has no zone."),
  (Int, without_zone, "Members that are up and have no zone."));

HEARSAY_STRUCT(RoundTripQuery, "Selects the ends of a round trip.",
  (Text, from, "Measure from this member. Default: this agent.", kOmitEmpty),
  (Text, to, "Measure only to this member.", kOmitEmpty));

HEARSAY_STRUCT(Distance, "How far a member is.",
  (Text, name, "The member."),
  (Int, rtt_us, "The estimated round trip."));

HEARSAY_STRUCT(RoundTrips, "Estimated round trips.",
  (Optional<List<Distance>>, members, "Without `to`: all members that are up, nearest first.", kOmitEmpty),
  (Optional<Int>, rtt_us, "With `to`: the round trip.", kOmitEmpty));

}  // namespace hearsay::api
