// The key-value store.
#pragma once

#include "api/types/common.h"

namespace hearsay::api {

HEARSAY_STRUCT(KvKey, "Selects one key.",
  (Text, key, "The key, such as `app/limit`.", kInPath, kSubject));

HEARSAY_STRUCT(KvRead, "Reads one key.",
  (Text, key, "The key, such as `app/limit`.", kInPath, kSubject),
  (Optional<Text>, wait_change, "Answer when it has another version than this. Empty: when it exists.", kOmitEmpty),
  (Optional<Duration>, timeout,
   "Answer after this time at the latest. Default: 1m.", kOmitEmpty, range(1, kWaitMsMax)));

HEARSAY_STRUCT(KvHeaders, "The header fields that come with a value.",
  (Text, etag, "Its version, in quotes."),
  (Text, hearsay_writer, "The member that wrote it, percent-encoded."),
  (Text, hearsay_written, "When it was written."),
  (Text, hearsay_ends, "When it expires.", kOmitEmpty),
  (Count, hearsay_siblings, "How many concurrent values it has beside this one.", kOmitEmpty));

HEARSAY_STRUCT(KvTarget, "The key of a write, and its conditions.",
  (Text, key, "The key, such as `app/limit`.", kInPath, kSubject),
  (WaitParameters, waiting, "", kInline),
  (Preconditions, only_if, "", kInline));

HEARSAY_STRUCT(KvPut, "Writes one key.",
  (KvTarget, target, "", kInline),
  (Optional<Duration>, ttl, "Delete it after this time, such as `1h`, unless it is written again.", kOmitEmpty),
  (Text, value, "The value.", kWholeBody));

HEARSAY_STRUCT(KvValue, "A value in one of two forms.",
  (Optional<Text>, value, "The value as text.", kOmitEmpty),
  (Optional<Text>, base64, "Instead of `value`: any bytes, in base64.", kOmitEmpty));

HEARSAY_STRUCT(KvChange, "The change of one key. It has one of `value`, `base64` and `delete`.",
  (Text, key, "The key.", kSubject),
  (KvValue, content, "", kInline),
  (bool, delete_, "Delete the key.", kOmitEmpty),
  (Optional<List<Text>>, replaces,
   "For a key that keeps siblings: the versions to replace. Default: all that this agent knows.", kOmitEmpty),
  (Optional<Int>, ttl_ms,
   "Delete it after this time, unless it is written again. 0: never.", kOmitEmpty, range(0, kTtlMsMax)),
  (Optional<Text>, if_version, "Only if it has this version. Empty: only if it does not exist.", kOmitEmpty));

HEARSAY_STRUCT(KvWrite, "An atomic write of several keys.",
  (List<KvChange>, changes, "Such as `[{\"key\":\"app/limit\",\"value\":\"250\"}]`."),
  (WaitFor, waiting, "", kInline),
  (Int, ttl_ms, "The time to live of each value that has none of its own.", kOmitEmpty, range(0, kTtlMsMax)),
  (Preconditions, only_if, "", kInline));

HEARSAY_STRUCT(KvStamp, "Who wrote a value, and when.",
  (Text, version, "The version: `TIME.COUNTER@WRITER`."),
  (Text, written, "When it was written."),
  (Text, writer, "The member that wrote it."));

HEARSAY_STRUCT(KvWritten, "The result of a write.",
  (KvStamp, stamp, "", kInline),
  (Optional<WaitResult>, wait, "With `wait`: how the waiting ended.", kOmitEmpty));

HEARSAY_STRUCT(KvQuery, "Selects keys.",
  (Text, prefix, "Only keys that begin with this.", kOmitEmpty, kSubjectPrefix),
  (Text, after, "Only keys after this one, to continue where the previous answer ended.", kOmitEmpty),
  (Count, most, "At most this many. An answer never has more than 10,000.", kOmitEmpty, range(1, UINT32_MAX)),
  (Optional<bool>, values, "`false` leaves out the values.", kOmitEmpty),
  (bool, watch, "Answer with a stream. `after`, `most` and `values` have no effect on it.", kOmitEmpty),
  (bool, raw, "With `watch`: send siblings and signatures, too.", kOmitEmpty),
  (bool, hide_rollouts, "In a list without a prefix: leave out the records of rollouts.", kOmitEmpty));

HEARSAY_STRUCT(KvEntry, "A key with its value.",
  (Text, key, "The key."),
  (KvValue, content, "", kInline),
  (bool, deleted, "In a stream: the key is gone.", kOmitEmpty),
  (KvStamp, stamp, "", kInline),
  (Optional<Int>, ends_ms, "When it expires, in milliseconds since 1970.", kOmitEmpty),
  (Count, siblings, "How many concurrent values it has beside this one.", kOmitEmpty),
  (Count, skipped, "In a stream: changes before this one that the reader has not seen.", kOmitEmpty));

HEARSAY_STRUCT(KvEntries, "A page of keys.",
  (List<KvEntry>, entries, "Sorted by key."),
  (bool, more, "Whether there are more keys."));

HEARSAY_STRUCT(KvSiblings, "The concurrent values of a key.",
  (Text, key, "The key."),
  (List<KvEntry>, values, "Its values."));

HEARSAY_STRUCT(KvPastValue, "A value that a key had.",
  (KvValue, content, "", kInline),
  (Text, ended, "Instead of a value: it expired at this time.", kOmitEmpty),
  (bool, deleted, "Instead of a value: it was deleted.", kOmitEmpty),
  (KvStamp, stamp, "", kInline),
  (bool, proven, "With identities: this member has verified the writer's signature.", kOmitEmpty));

HEARSAY_STRUCT(KvHistory, "The values that a key had.",
  (Text, key, "The key."),
  (List<KvPastValue>, values, "Newest first."));

HEARSAY_STRUCT(KvHistoryQuery, "Selects keys that have changed.",
  (Optional<Duration>, since,
   "Only changes within this time, such as `12h`.", kOmitEmpty, range(0, INT64_MAX / 1'000'000)),
  (Text, prefix, "Only keys that begin with this.", kOmitEmpty, kSubjectPrefix),
  (Text, after, "The `after` of the previous answer.", kOmitEmpty));

HEARSAY_STRUCT(KvHistories, "The keys that have changed.",
  (Text, since, "The time from which changes are listed."),
  (List<KvHistory>, keys, "The last value of each may be older: it is what the key was before."),
  (Optional<Text>, after, "If there may be more: ask again with it.", kOmitEmpty));

HEARSAY_STRUCT(KvStatusQuery, "Selects what to compare.",
  (Optional<Text>, key, "Compare only the version of this key.", kOmitEmpty),
  (Optional<Duration>, timeout,
   "How long to wait for the members. Default: 2s.", kOmitEmpty, range(1, kWaitMsMax)));

HEARSAY_STRUCT(KvFigures, "The key-value store of one agent.",
  (Count, entries, "How many entries it has."),
  (Count, bytes, "Their size."),
  (Count, deleted, "Deleted keys that are remembered."),
  (Text, hash, "Members with the same hash have the same entries."),
  (Count, writes_total, "Writes taken, from here and from others."),
  (Count, repairs_total, "Comparisons with another member that found a difference."),
  (Count, watches, "Watches that run."),
  (Count, unsaved, "Entries that are not on the disk yet."),
  (Count, progress, "How much of another member's entries has arrived, in percent."),
  (Text, clock_ms, "How far this machine's clock is ahead of most others'."),
  (Text, fault, "Why the store cannot be written to the disk, or empty."),
  (bool, behind, "Whether it has still to be compared with that of another member."),
  (Count, writers, "Runs of members whose values are here.", kOmitEmpty),
  (Count, past_writers, "Remembered runs of members whose values are all gone.", kOmitEmpty));

HEARSAY_STRUCT(KvKeyStatus, "The present version of a key.",
  (Text, key, "With `key`, instead of the figures above: the key."),
  (KvStamp, stamp, "", kInline),
  (Optional<Int>, ends_ms, "When it expires, in milliseconds since 1970.", kOmitEmpty),
  (Count, siblings, "How many concurrent values it has beside this one.", kOmitEmpty));

HEARSAY_STRUCT(KvRefusal, "A member whose `hearsay kv sync --check` refuses the present version.",
  (Text, member, "Its name."),
  (Text, why, "The reason."));

HEARSAY_STRUCT(KvStatus, "Who has the same entries, or the same version of a key.",
  (Optional<KvFigures>, store, "", kInline),
  (Optional<KvKeyStatus>, entry, "", kInline),
  (Count, failed, "Failed members, which were not asked."),
  (List<KvRefusal>, refused, "Members that refuse the present version."),
  (WaitResult, holders, "Who has the same."));

HEARSAY_STRUCT(KvRepairRequest, "Selects the member to compare with.",
  (Text, peer, "Its name. Default: a random member.", kOmitEmpty));

HEARSAY_STRUCT(KvRepaired, "The result of a comparison.",
  (Text, peer, "The other member."),
  (Count, received, "Entries that only the other one had."),
  (Count, sent, "Entries that only this one had."),
  (Count, dropped, "Entries that had been deleted while this agent was away."),
  (Count, not_signed, "Entries that were not taken, because nobody in `kv.signers` has signed them."),
  (bool, differs, "Whether the two still differed at the end, for example because somebody was writing."),
  (Count, bytes, "The traffic."),
  (Count, round_trips, "The number of round trips."),
  (Int, took_ms, "How long it took."),
  (Count, unproven, "With identities: entries that were not taken, because nothing proves that they were permitted.", kOmitEmpty),
  (Text, first_unproven, "A sentence about the first of these, with its writer and the cause.", kOmitEmpty));

}  // namespace hearsay::api
