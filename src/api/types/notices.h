// The notices of features in /v1/monitor. Their fields are written by the library (`ServiceReport::fields`), and
// the end-to-end tests compare them with these descriptions.
#pragma once

#include "api/types/common.h"
#include "api/types/events.h"
#include "api/types/leaders.h"
#include "api/types/rollouts.h"

namespace hearsay::api {

HEARSAY_STRUCT(MonitorQuery, "Selects where a stream of notices begins.",
  (Count, last, "Begin with this many past notices.", kOmitEmpty));

HEARSAY_STRUCT(NoticeHead, "What every notice has.",
  (Text, at, "When."),
  (Text, line, "A summary for people, as in the log."));

HEARSAY_STRUCT(EventNotice, "A user event has arrived.",
  (Text, kind, "Its kind.", one_of("event")),
  (NoticeHead, head, "", kInline),
  (UserEvent, event, "", kInline));

HEARSAY_STRUCT(QueryNotice, "A query has arrived.",
  (Text, kind, "Its kind.", one_of("query")),
  (NoticeHead, head, "", kInline),
  (Text, name, "Its name."),
  (Text, from, "Who asks."),
  (Text, payload, "Its payload."),
  (Text, payload_base64, "The payload, if it is not valid UTF-8.", kOmitEmpty),
  (Count, ticket, "For programs that embed the library."),
  (Count, time, "Its Lamport time."),
  (Count, patience_ms, "How long it waits for answers."));

HEARSAY_STRUCT(StateNotice, "A member has published something.",
  (Text, kind, "Its kind.", one_of("state")),
  (NoticeHead, head, "", kInline),
  (Text, member, "The member."),
  (Count, generation, "The generation of its state."),
  (Count, version, "The version of its state."),
  (List<Text>, keys, "The keys that changed."),
  (bool, more, "Whether more keys changed than these."),
  (Map<Optional<Text>>, values, "Their values. Null: deleted, or larger than 256 bytes."));

HEARSAY_STRUCT(ServiceNotice, "Instances of a service have appeared, changed or disappeared.",
  (Text, kind, "Its kind.", one_of("service")),
  (NoticeHead, head, "", kInline),
  (Text, service, "Its name."),
  (Count, version, "Its version at this agent."),
  (Count, passing, "How many instances are healthy."),
  (Count, warning, "How many have a warning."),
  (Count, critical, "How many get no requests."),
  (List<Text>, healthy, "Where those are that get requests, at most 64."));

HEARSAY_STRUCT(KvNotice, "The key-value store has changed.",
  (Text, kind, "Its kind.", one_of("kv")),
  (NoticeHead, head, "", kInline),
  (List<Text>, keys, "At most 64 of the keys."),
  (Count, count, "How many keys changed."));

HEARSAY_STRUCT(FileNotice, "A file is complete on this agent.",
  (Text, kind, "Its kind.", one_of("file")),
  (NoticeHead, head, "", kInline),
  (Text, name, "Its name."),
  (Count, size, "Its size."),
  (Text, sha256, "The hash of its contents."),
  (Text, origin, "The member on which it was put."));

HEARSAY_STRUCT(ZoneNotice, "A zone is cut off, or no longer.",
  (Text, kind, "Its kind.", one_of("zone")),
  (NoticeHead, head, "", kInline),
  (Text, zone, "Its name."),
  (bool, cut_off, "Whether it is cut off now."),
  (Count, since_unix_ms, "Its last sign of life before the cut."),
  (Count, members, "How many members it has."));

HEARSAY_STRUCT(IdentityNotice, "A member has got an identity or another role, or was revoked.",
  (Text, kind, "Its kind.", one_of("identity")),
  (NoticeHead, head, "", kInline),
  (Text, name, "The member."),
  (Text, key, "Its key."),
  (Text, role, "Its role."),
  (bool, admitter, "Whether it can invite and revoke."),
  (bool, revoked, "Whether it is shut out."),
  (Text, by, "The admitter that has done it. Empty: an owner."));

HEARSAY_STRUCT(RolloutNotice, "A rollout has begun, or has another stage or state.",
  (Text, kind, "Its kind.", one_of("rollout")),
  (NoticeHead, head, "", kInline),
  (RolloutState, now, "", kInline));

HEARSAY_STRUCT(LeaderNotice, "Somebody leads, or does not any more.",
  (Text, kind, "Its kind.", one_of("leader")),
  (NoticeHead, head, "", kInline),
  (Leadership, latest, "", kInline));

HEARSAY_STRUCT(HandlerExit, "How a handler's program ended.",
  (Text, news, "What it ran for."),
  (bool, well, "Whether it succeeded."),
  (Count, status, "Its exit status."),
  (Count, signal, "The signal that ended it, or 0."),
  (bool, late, "Whether it timed out."),
  (Count, took_ms, "How long it ran."),
  (Text, last_words, "The end of its standard error."),
  (Text, fault, "Why it did not start.", kOmitEmpty));

HEARSAY_STRUCT(HandlerNotice, "A program of `[[on]]` has ended, or there is a warning about it.",
  (Text, kind, "Its kind.", one_of("handler")),
  (NoticeHead, head, "", kInline),
  (Text, program, "The program."),
  (Text, warning, "The warning. Then the following fields are missing.", kOmitEmpty),
  (Optional<HandlerExit>, exit, "", kInline));

HEARSAY_STRUCT(LeftOutNotice, "A change of the keys may lock members out.",
  (Text, kind, "Its kind.", one_of("members_left_out")),
  (NoticeHead, head, "", kInline),
  (List<Text>, members, "These members."),
  (List<Text>, reasons, "The reason for each."));

}  // namespace hearsay::api
