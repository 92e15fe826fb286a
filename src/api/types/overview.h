// What the page and `hearsay top` show.
#pragma once

#include "api/types/common.h"
#include "api/types/members.h"

namespace hearsay::api {

HEARSAY_STRUCT(SummaryQuery, "Selects how fresh a summary is.",
  (bool, wait, "Wait for a new survey if the last one is older than its `interval_ms`.", kOmitEmpty));

HEARSAY_STRUCT(SummaryPart, "One clause of the summary.",
  (Text, kind,
   "`alive`, `suspect`, `failed`, `leaving`, `unreachable`, `cut_off`, `services`, `rollouts_halted`, "
   "`rollouts_blocked` or `keys` (a rotation is unfinished). From the last survey: `failed_elsewhere` (only others "
   "know it), `one_way`, `two_way` (broken links), `stores`, `silent` or `unable`."),
  (Text, level, "How serious it is.", one_of("good warn bad")),
  (Count, count, "How many it concerns."),
  (Text, text, "Its words."),
  (List<Text>, members, "Up to 16 members that it concerns."));

HEARSAY_STRUCT(Summary, "The cluster in one sentence.",
  (Text, seen_by, "The member whose view this is."),
  (Text, level, "The worst level of its parts.", one_of("good warn bad")),
  (Text, line, "The sentence."),
  (List<SummaryPart>, parts, "Its clauses."),
  (Text, at, "The agent's time. The view of another member has none.", kOmitEmpty));

HEARSAY_STRUCT(TimelineQuery, "Selects entries of the timeline.",
  (Text, after, "Only entries after this ID.", kOmitEmpty),
  (bool, watch, "Answer with a stream.", kOmitEmpty),
  (Optional<Text>, last_event_id, "For a stream: resume after this ID.", kOmitEmpty, kInHeader));

HEARSAY_STRUCT(TimelineNotice, "A notice, in short.",
  (Text, id, "Its place in the timeline."),
  (Text, at, "When."),
  (Text, kind, "As in `/v1/monitor`."),
  (Text, group, "The group of its kind.", one_of("joins verdicts events changes")),
  (Text, line, "A summary for people, cut after 300 bytes."),
  (Optional<Text>, member, "The member that it concerns.", kOmitEmpty),
  (Text, status, "The member's status after the change.", kOmitEmpty, kStatusWords),
  (Optional<Optional<Text>>, before, "Its status before. Null: it is new.", kOmitEmpty, kStatusWords),
  (Text, words, "The evidence, for people.", kOmitEmpty),
  (Optional<Text>, name, "The name of an event, service, leader, file or zone.", kOmitEmpty),
  (Optional<Count>, time, "The Lamport time of an event.", kOmitEmpty),
  (Optional<List<Text>>, keys, "The first 4 keys that changed.", kOmitEmpty),
  (Optional<bool>, cut_off, "Whether the zone is cut off now.", kOmitEmpty),
  (Text, since, "Since when the zone is or was cut off.", kOmitEmpty));

HEARSAY_STRUCT(Sample, "The figures of ten seconds.",
  (Text, id, "Its place in the timeline."),
  (Text, at, "When it was taken."),
  (Count, span_ms, "The time since the sample before."),
  (Count, alive, "Members that were alive at that moment."),
  (Count, suspect, "Members that were suspect."),
  (Count, failed, "Members that had failed."),
  (Count, local_health, "How slow the agent was itself."),
  (Count, bytes_in, "Bytes of gossip received within the span."),
  (Count, bytes_out, "Bytes of gossip sent."),
  (Count, packets_in, "Datagrams received."),
  (Count, packets_out, "Datagrams sent."),
  (Count, probes_failed, "Probes without an answer."),
  (Count, joins, "Notices of the group `joins`."),
  (Count, verdicts, "Notices of the group `verdicts`."),
  (Count, events, "Notices of the group `events`."),
  (Count, changes, "Notices of the group `changes`."));

HEARSAY_STRUCT(Timeline, "The last hour.",
  (Text, at, "The agent's time."),
  (Text, started, "When the agent started."),
  (Text, complete_since, "Notices up to this time may be missing."),
  (Text, last_id, "The value of `after` for the next request."),
  (Optional<Text>, gap, "Why something is missing after the given ID: `restarted` or `forgotten`."),
  (List<TimelineNotice>, notices, "Oldest first."),
  (List<Sample>, samples, "Oldest first."));

HEARSAY_STRUCT(Hello, "The first event of a timeline's stream.",
  (Text, seen_by, "This agent."),
  (Text, at, "Its time."),
  (Text, started, "When it started."),
  (bool, resumed, "Whether the stream continues after the given ID."),
  (Optional<Text>, gap, "Why it does not: `restarted` or `forgotten`."));

HEARSAY_STRUCT(Publishers, "Members that have published something in the last second.",
  (List<Text>, members, "At most 64 of them."),
  (bool, more, "Whether there are more."));

HEARSAY_STRUCT(Difference, "A member that two agents see differently.",
  (Text, member, "Its name."),
  (Optional<Text>, here, "Its status at this agent, or `unreachable`. Null: unknown."),
  (Optional<Text>, there, "The same at the other agent."));

HEARSAY_STRUCT(View, "The members, as another member sees them.",
  (Text, seen_by, "Who was asked."),
  (Text, at, "When."),
  (Summary, summary, "Its sentence about the members."),
  (List<Member>, members, "Tags, zones and versions are those that this agent knows."),
  (bool, more, "Whether it knows more members than fit into 256 KiB, which is some thousands."),
  (List<Difference>, differences, "Where the two views differ."));

HEARSAY_STRUCT(Coordinate, "A round trip is the distance of two positions, plus both heights and adjustments.",
  (List<Int>, position, "In microseconds."),
  (Int, height, "In microseconds."),
  (Int, adjustment, "In microseconds."));

HEARSAY_STRUCT(SurveyReport, "What a member says of its own view.",
  (Count, knows, "How many members are up in its view."),
  (Count, local_health, "How slow it is itself."),
  (Text, store, "The hash of its key-value store."),
  (List<Text>, suspects, "Who is suspect there."),
  (List<Text>, failed, "Who has failed there."),
  (bool, more, "Whether its problems did not fit into a packet."),
  (Optional<Coordinate>, coordinate, "Its network coordinate."));

HEARSAY_STRUCT(Surveyed, "A member in a survey.",
  (Text, name, "Its name."),
  (Text, zone, "Its zone."),
  (Text, status, "Its status at this agent.", kStatusWords),
  (Text, answer, "Only `answered` has the following fields.", one_of("answered silent unable down")),
  (Optional<SurveyReport>, report, "", kInline));

HEARSAY_STRUCT(BrokenLink, "Packets from one member to another are lost.",
  (Text, from, "The sender."),
  (Text, to, "The receiver."),
  (bool, one_way, "Whether nobody reports the other direction."),
  (List<Text>, said_by, "Which of its ends report it."),
  (Text, since, "When it began."),
  (Text, line, "A summary for people."));

HEARSAY_STRUCT(Stores, "Whether the members have the same key-value store.",
  (bool, equal, "Whether all that answered do."),
  (Optional<Text>, equal_since, "The first survey that found this store everywhere."),
  (List<Text>, differing, "Members whose store is not the most common one."));

HEARSAY_STRUCT(Reach, "The result of a survey.",
  (Text, seen_by, "This agent."),
  (Text, at, "When the survey ended."),
  (Int, interval_ms, "The time until the next one: 20 ms for each member, and at least 3 s."),
  (Count, answered, "How many members answered."),
  (Count, silent, "How many did not."),
  (Count, unable, "How many cannot."),
  (List<Surveyed>, members, "All members that have not left."),
  (List<BrokenLink>, lines, "Broken links."),
  (bool, more_lines, "Whether there are more than 2,000."),
  (Stores, stores, "The key-value stores."));

HEARSAY_STRUCT(SpreadQuery, "Selects one event, key or state.",
  (Optional<Text>, event, "The latest event of this name.", kOmitEmpty, kOnce),
  (Optional<Text>, key, "The latest write of this key.", kOmitEmpty, kOnce),
  (Optional<Text>, state, "What this member has published last.", kOmitEmpty, kOnce),
  (Optional<Count>, time, "With `event`: the one of this Lamport time.", kOmitEmpty));

HEARSAY_STRUCT(Holder, "Whether a member has an update.",
  (Text, name, "The member."),
  (Text, zone, "Its zone."),
  (Optional<Int>, after_ms, "How long after the first member it got it. Times of keys may be 0.1 s late."),
  (Text, answer, "What it said.", one_of("has lacks silent unable")));

HEARSAY_STRUCT(Spread, "How far an update has spread.",
  (Text, kind, "`event`, `key` or `state`."),
  (Text, name, "Which one."),
  (Text, version, "Its version."),
  (Text, at, "When the members were asked."),
  (Int, interval_ms, "The time until they are asked again: 5 ms for each, and at least 1 s."),
  (Count, has, "How many members have it."),
  (Count, lacks, "How many lack it."),
  (Count, silent, "How many did not answer."),
  (Count, unable, "How many cannot say."),
  (Optional<Int>, took_ms, "The longest `after_ms`."),
  (Text, line, "A summary for people."),
  (List<Holder>, members, "Each member that is up."));

}  // namespace hearsay::api
