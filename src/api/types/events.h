// User events and queries.
#pragma once

#include "api/types/common.h"

namespace hearsay::api {

HEARSAY_STRUCT(Payload, "What is sent with an event or a query.",
  (Optional<Text>, payload, "A payload as text.", kOmitEmpty),
  (Optional<Text>, base64, "Instead of `payload`: any bytes, in base64.", kOmitEmpty));

HEARSAY_STRUCT(EventRequest, "An event for all members.",
  (Text, name, "What happened, such as `deploy`.", kSubject),
  (Payload, content, "", kInline),
  (bool, coalesce, "A later event of this name may take its place.", kOmitEmpty),
  (WaitFor, waiting, "", kInline));

HEARSAY_STRUCT(EventSent, "An event is on its way.",
  (Count, time, "Its Lamport time."),
  (bool, crowded, "Whether there are so many events that some may not reach everybody."),
  (Optional<WaitResult>, wait, "With `wait`: how the waiting ended.", kOmitEmpty));

HEARSAY_STRUCT(UserEvent, "A user event.",
  (Text, name, "Its name."),
  (Text, name_base64, "The name, if it is not valid UTF-8.", kOmitEmpty),
  (Count, time, "Its Lamport time."),
  (Text, payload, "Its payload."),
  (Text, payload_base64, "The payload, if it is not valid UTF-8.", kOmitEmpty),
  (bool, coalesce, "Whether a later event of this name may take its place."),
  (bool, late, "Whether events of a later time were delivered before it.", kOmitEmpty),
  (Text, from, "In a notice, with identities: the member that has signed it.", kOmitEmpty));

HEARSAY_STRUCT(EventList, "Recent user events.",
  (List<UserEvent>, events, "Ordered by their times."));

HEARSAY_STRUCT(QueryRequest, "A question for members.",
  (Text, name, "The name of the query, such as `load`.", kSubject),
  (Payload, content, "", kInline),
  (List<Text>, nodes, "Ask only these members. Empty: all.", kOmitEmpty),
  (Map<Text>, tags,
   "Ask only members whose tags match these regular expressions: `{\"role\":\"^web$\"}`.", kOmitEmpty),
  (Count, relays,
   "Each answer also comes through this many other members, for networks that lose packets.",
   kOmitEmpty, range(0, 5)),
  (Int, timeout_ms,
   "Default: 3 s for up to 9 members, and 3 s more for each further digit.", kOmitEmpty, range(1, kWaitMsMax)),
  (bool, stream, "Answer with a stream.", kOmitEmpty));

HEARSAY_STRUCT(QueryReply, "The answer of one member.",
  (Text, from, "The member."),
  (Text, from_base64, "Its name, if that is not valid UTF-8.", kOmitEmpty),
  (Text, payload, "What it said."),
  (Text, payload_base64, "The payload, if it is not valid UTF-8.", kOmitEmpty),
  (Text, line, "A summary for people."));

HEARSAY_STRUCT(QueryEnd, "How a query ended.",
  (Count, asked, "Members that were asked."),
  (Count, needed, "Answers that were wanted."),
  (Count, answered, "Members that said something."),
  (Count, quiet, "Members that heard it and said nothing."),
  (Count, gone, "Members that failed or left meanwhile."),
  (List<Text>, silent, "Members that are not known to have heard it."),
  (bool, more, "Whether more are silent than `silent` names."),
  (Count, others, "Members that were not asked, because they do not run hearsay and would not understand it."),
  (Int, took_ms, "How long it took."),
  (Text, line, "A summary for people."),
  (List<Text>, notes, "Sentences for people: why the filters select nobody, or more than it seems.", kOmitEmpty));

HEARSAY_STRUCT(QueryResult, "All answers to a query.",
  (QueryEnd, end, "", kInline),
  (List<QueryReply>, replies, "In the order of their arrival."));

}  // namespace hearsay::api
