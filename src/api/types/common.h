// Types that the routes of several features share.
#pragma once

#include "api/struct.h"

namespace hearsay::api {

inline constexpr Rule kStatusWords = one_of("alive suspect leaving left failed");
inline constexpr Rule kHealthWords = one_of("passing warning critical");
inline constexpr Int kWaitMsMax = 600'000;
inline constexpr Int kTtlMsMax = INT64_MAX / 1'000'000 - 1;

HEARSAY_STRUCT(ErrorDetail, "What went wrong, and how to fix it.",
  (Text, code, "A word for programs, such as `not_found`."),
  (Text, cause, "What is wrong."),
  (Text, cure, "What to do about it. It may be empty."));

HEARSAY_STRUCT(ErrorAnswer, "The body of every answer that reports an error.",
  (ErrorDetail, error, "The error."));

HEARSAY_STRUCT(WaitFor, "How many members must have a change before the answer.",
  (Optional<Text>, wait,
   "Answer when this many members are known to have it: `95%`, `all`, or a number such as `7`.", kOmitEmpty),
  (Int, timeout_ms,
   "Answer after this time at the latest. Default: 10 s. It needs `wait`.", kOmitEmpty, range(1, kWaitMsMax)));

HEARSAY_STRUCT(WaitParameters, "The same for a request without a body of JSON.",
  (Optional<Text>, wait,
   "Answer when this many members are known to have it: `95%`, `all`, or a number such as `7`.", kOmitEmpty),
  (Optional<Duration>, timeout,
   "Answer after this time at the latest. Default: 10s. It needs `wait`.", kOmitEmpty, range(1, kWaitMsMax)));

HEARSAY_STRUCT(Preconditions, "What must hold for everything that a request changes.",
  (Optional<Text>, if_match,
   "Only if it has this version, or any with `*`. Otherwise the status is 412.", kOmitEmpty, kInHeader),
  (Optional<Text>, if_none_match,
   "`*`: only if it does not exist. Otherwise the status is 412.", kOmitEmpty, kInHeader));

HEARSAY_STRUCT(WaitCounts, "Who is known to have a change.",
  (Count, needed, "How many members were wanted."),
  (Count, held, "How many members are known to have it."),
  (Count, members, "How many members were asked."),
  (Count, others, "Members that do not run hearsay. They are not asked."),
  (List<Text>, missing, "Members that are not known to have it."),
  (bool, more, "Whether more are missing than `missing` names."),
  (Int, took_ms, "How long the waiting took."));

HEARSAY_STRUCT(WaitCost, "The traffic that waiting caused.",
  (Count, questions, "Questions that were sent. Only changes of state and of instances report their cost."),
  (Count, question_bytes, "Their size."),
  (Count, answers, "Answers that arrived."),
  (Count, answer_bytes, "Their size."));

HEARSAY_STRUCT(WaitResult, "How waiting for other members ended. If it could not begin, there is only `error`.",
  (Optional<WaitCounts>, counts, "", kInline),
  (Optional<WaitCost>, cost, "", kInline),
  (Optional<ErrorDetail>, error, "Why fewer members have it than were wanted."));

HEARSAY_STRUCT(Deleted, "It is gone.",
  (bool, deleted, "Always true."),
  (Optional<WaitResult>, wait, "With `wait`: how the waiting ended.", kOmitEmpty));

HEARSAY_STRUCT(Bye, "The last event of a stream.",
  (Text, reason, "Why it ends."));

HEARSAY_STRUCT(Dropped, "The reader of a stream was too slow.",
  (Count, dropped, "How many events it has missed."));

}  // namespace hearsay::api
