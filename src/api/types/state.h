// What members publish, and aggregates of it.
#pragma once

#include "api/types/common.h"

namespace hearsay::api {

HEARSAY_STRUCT(StateQuery, "Selects published keys.",
  (List<Text>, key, "Only these keys.", kOmitEmpty, kSubject));

HEARSAY_STRUCT(StateItem, "A published value.",
  (Text, value, "The value."),
  (Text, base64, "The value, if it is not valid UTF-8.", kOmitEmpty),
  (Count, version, "The version at which it was written."),
  (Int, ttl_ms, "It is deleted after this time without another write.", kOmitEmpty));

HEARSAY_STRUCT(State, "What a member publishes.",
  (Text, member, "The member."),
  (Count, generation, "Grows with each restart of the member."),
  (Count, version, "Grows with each change."),
  (Map<StateItem>, keys, "Its values by key."));

HEARSAY_STRUCT(StateList, "What all members publish.",
  (List<State>, states, "One for each member."));

HEARSAY_STRUCT(StateChange, "An atomic change of what this member publishes.",
  (Map<Text>, set, "Values to publish, such as `{\"load\":\"0.7\"}`.", kOmitEmpty, kSubject),
  (List<Text>, delete_, "Keys to delete.", kOmitEmpty, kSubject),
  (Int, ttl_ms,
   "Delete what is set after this time, unless it is written again.", kOmitEmpty, range(1, UINT32_MAX)),
  (Map<Count>, if_version,
   "Only if these keys still have these versions. 0: if the key does not exist.", kOmitEmpty),
  (WaitFor, waiting, "", kInline),
  (Preconditions, only_if, "", kInline));

HEARSAY_STRUCT(StateWritten, "The result of a change.",
  (Text, member, "This member."),
  (Count, generation, "Its generation."),
  (Count, version, "The version of the latest of these keys."),
  (Optional<WaitResult>, wait, "With `wait`: how the waiting ended.", kOmitEmpty));

HEARSAY_STRUCT(AggregateQuery, "Selects published values.",
  (Text, key, "A key that members publish.", kInPath),
  (List<Text>, where, "Only members that publish this: `dc=eu`.", kOmitEmpty),
  (Optional<Text>, quantile, "The share of members for `quantile`, from 0 to 1. Default: 0.5.", kOmitEmpty),
  (bool, gossip,
   "Let the members compute it together, for clusters in which no agent knows all states.", kOmitEmpty));

HEARSAY_STRUCT(Extreme, "The lowest or highest value.",
  (double, value, "The value."),
  (Text, member, "Who has it."));

HEARSAY_STRUCT(AggregateErrors, "How wrong each figure may be. All are 0 without `gossip=true`.",
  (double, count, "For `count`."),
  (double, sum, "For `sum`."),
  (double, avg, "For `avg`."),
  (double, median, "For `median`."),
  (double, quantile, "For `quantile`."));

HEARSAY_STRUCT(Uncounted, "A member that does not count.",
  (Text, member, "Its name."),
  (Text, why, "It publishes `nothing` or a `text` that is no number, or it was `silent`."));

HEARSAY_STRUCT(Aggregate, "Figures about the values of many members.",
  (Text, of, "The key and the members that were selected."),
  (double, count, "How many values there are."),
  (double, sum, "Their sum."),
  (double, avg, "Their mean."),
  (Extreme, min, "The lowest."),
  (Extreme, max, "The highest."),
  (double, median, "Their median."),
  (double, quantile, "The value that the requested share of members does not exceed."),
  (AggregateErrors, error, "How wrong the figures may be."),
  (Int, oldest_ms, "How long this agent has known the oldest value."),
  (List<Uncounted>, left_out, "Members that do not count."),
  (Count, left_out_count, "How many these are, even if not all are named."));

}  // namespace hearsay::api
