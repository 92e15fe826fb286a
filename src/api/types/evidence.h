// Why an agent believes what it believes of members.
#pragma once

#include "api/types/common.h"
#include "api/types/members.h"

namespace hearsay::api {

HEARSAY_STRUCT(FailedProbes, "Probes that got no answer.",
  (Count, direct_probes, "Direct probes that failed in a row."),
  (Count, indirect_probes, "Members that were asked to probe it."),
  (List<Text>, helpers, "Their names."),
  (Count, nacks, "How many of them reported that they got no answer."),
  (bool, stream_probe_failed, "Whether a probe over TCP failed, too."));

HEARSAY_STRUCT(Evidence, "Why a member's status changed.",
  (Text, source,
   "`own_probe`, `own_timer`, `gossip`, `push_pull` (a table exchange), `first_hand` (the member itself), "
   "`command`, `self`, `silence` (of the heartbeat), `moved`, `refused` (the process is gone), `unreachable` "
   "(its machine is silent), `stands_still`, `restarts`, or `missed` (it was there before this agent restarted)."),
  (Text, accuser, "Who says so.", kOmitEmpty),
  (List<Text>, confirmers, "Who else says so.", kOmitEmpty),
  (Text, heard_from, "The address that the update came from.", kOmitEmpty),
  (Optional<FailedProbes>, probes, "", kInline),
  (Count, local_health, "How slow this agent was itself. 0: not at all."),
  (Optional<Int>, silent_for_ms, "How long nothing had come from the member.", kOmitEmpty),
  (Text, words, "What was found out about its machine, for people.", kOmitEmpty));

HEARSAY_STRUCT(Link, "A link that loses datagrams although the member is up.",
  (Text, member, "The member at its other end."),
  (Text, addr, "That member's address."),
  (Text, fault,
   "`outgoing`: this agent's packets do not arrive. `unheard`: the member's do not arrive, or neither do."),
  (Optional<Text>, since, "When it began."),
  (Count, failed_probes, "Direct probes that failed in a row."),
  (Text, line, "A summary for people."));

HEARSAY_STRUCT(Claims, "Two addresses that claim one name.",
  (Text, known, "In a conflict: the address that has the name."),
  (Text, claimed, "The address that claims it."),
  (bool, own, "Whether it is this agent's own name."),
  (bool, join_refused, "Whether the newcomer's join was refused."));

HEARSAY_STRUCT(CatchUp, "What an agent fetches in bulk, because it is new or was away for long.",
  (Text, what, "`states` or `heartbeats`."),
  (Text, stage, "`running`, `ended` or `given_up`."),
  (Text, peer, "From whom."),
  (Count, members, "How many members have arrived."),
  (Count, members_total, "How many there are."),
  (Optional<Count>, bytes, "For states: how much has arrived.", kOmitEmpty),
  (Optional<Count>, bytes_total, "For states: how much there is.", kOmitEmpty),
  (Int, took_ms, "How long it has taken."),
  (Text, line, "A summary for people."));

HEARSAY_STRUCT(Notice, "Something that happened to a member, or to this agent.",
  (Text, at, "When."),
  (Text, kind,
   "For a member: `joined`, `updated` (tags or address), `suspected`, `confirmed` (one more accuses it), "
   "`excused`, `refuted`, `failed`, `restarted` (it was back before anybody declared it failed), `leaving`, "
   "`left` or `forgotten`. Otherwise `link`, `conflict`, `catch_up`, `keys` (the keyring changed), `evidence` "
   "(an answer of `why`), `command`, `warning` or `defunct`.",
   one_of("joined updated suspected confirmed excused refuted failed restarted leaving left forgotten link "
   "conflict catch_up keys evidence command warning defunct")),
  (Optional<Text>, member, "The member that it concerns.", kOmitEmpty),
  (Text, line, "A summary for people, as in the log."),
  (Text, addr, "The member's address after the change.", kOmitEmpty),
  (Text, status, "Its status after the change.", kOmitEmpty, kStatusWords),
  (Optional<Count>, incarnation, "Its incarnation after the change.", kOmitEmpty),
  (Optional<Evidence>, evidence, "Why it changed.", kOmitEmpty),
  (Optional<Claims>, claims, "", kInline),
  (Text, change, "For a link: `broken`, `restored` or `unknown`.", kOmitEmpty),
  (Optional<Link>, link, "The link.", kOmitEmpty),
  (Optional<CatchUp>, catch_up, "The progress of catching up.", kOmitEmpty),
  (Object, other, "", kInline));

HEARSAY_STRUCT(HistoryQuery, "Selects notices.",
  (Text, member, "Only the changes of this member.", kOmitEmpty));

HEARSAY_STRUCT(History, "Recent notices.",
  (List<Notice>, history, "Oldest first, up to `limits.history_bytes_max`."));

HEARSAY_STRUCT(Verdict, "What an accuser found.",
  (Text, what, "`suspected`, `confirmed` or `failed`."),
  (Count, incarnation, "The incarnation that it accused."),
  (Int, age_ms, "How long ago."),
  (Text, line, "The evidence, for people."),
  (Evidence, evidence, "The evidence."));

HEARSAY_STRUCT(Testimony, "What a member's accuser says.",
  (Text, witness, "Who was asked."),
  (bool, available, "Whether it answered."),
  (Text, missing, "Why there is no answer.", kOmitEmpty),
  (Optional<Verdict>, verdict, "", kInline));

HEARSAY_STRUCT(Probe, "One probe of a member by this agent.",
  (Optional<Text>, at, "When it began."),
  (Text, answer,
   "`relayed`: another member got an answer. `stream`: only TCP was answered.",
   one_of("direct relayed stream none")),
  (Int, took_us, "How long it took."),
  (Text, through, "The member that got the answer.", kOmitEmpty),
  (Count, helpers, "How many members were asked to probe it."),
  (Count, nacks, "How many of them reported that they got no answer."));

HEARSAY_STRUCT(Heartbeat, "What the detector of the heartbeat family sees of a member.",
  (Count, heartbeat, "The member's counter."),
  (Int, silent_for_ms, "How long the counter has not grown."),
  (Count, increases, "How often it grew."),
  (Int, mean_ms, "The mean time between two increases."),
  (Int, deviation_ms, "Their deviation."),
  (double, phi, "How improbable the present silence is."),
  (Int, suspect_at_ms, "The silence that makes it suspect."),
  (Int, failed_at_ms, "The silence that makes it failed."),
  (List<Text>, suspected_by, "Who suspects it."),
  (Text, line, "A summary for people."),
  (Text, member, "In `/v1/info`: the member.", kOmitEmpty));

HEARSAY_STRUCT(Why, "The status of a member, and the evidence for it.",
  (Text, cause, "The answer in one sentence."),
  (Optional<Text>, cut_off, "Why this agent itself may be cut off."),
  (Optional<Member>, member, "The member. Null: it is forgotten."),
  (Optional<Text>, address_taken_by, "Who is now at the address of a member that is down."),
  (Optional<Link>, link, "What is wrong with the link to it."),
  (List<Notice>, changes, "What happened to it."),
  (Optional<Testimony>, testimony, "What its accuser says."),
  (Optional<Heartbeat>, heartbeat, "Only in the heartbeat family.", kOmitEmpty),
  (List<Probe>, probes, "This agent's last probes of it."));

}  // namespace hearsay::api
