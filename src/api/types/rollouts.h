// Versions that members apply in stages.
#pragma once

#include "api/types/common.h"
#include "api/types/kv.h"

namespace hearsay::api {

HEARSAY_STRUCT(RolloutQuery, "Selects rollouts.",
  (Text, prefix, "Only prefixes that begin with this.", kOmitEmpty, kSubjectPrefix));

HEARSAY_STRUCT(RolloutMember, "A member that takes part in a rollout.",
  (Text, name, "Its name."),
  (Count, stage, "Its stage. 0: it gets the version when that is done."),
  (Text, state, "`waiting`, `applying`, `soaking`, `passed`, `failed`, `down` or `skipped`."),
  (Text, version, "The version that it has. Empty: its last change has failed."),
  (Text, note, "What is wrong there, or empty."));

HEARSAY_STRUCT(PastRollout, "One version that was rolled out.",
  (Text, version, "The version."),
  (Text, began, "When it began."),
  (Text, state, "How it has ended, `replaced`, or its present state."),
  (Text, reason, "Why it was halted, or what it waits for."));

HEARSAY_STRUCT(RolloutState, "How far the present version of a prefix is.",
  (Text, prefix, "The prefix. That of files begins with `_files/`."),
  (Text, version, "A hash of its keys and values."),
  (Text, state, "`running`, `blocked`, `halted`, `aborted` or `done`."),
  (Count, stage, "The present stage, or the one that has failed. 0: none."),
  (Count, stages, "How many there are."),
  (Text, reason, "Why it is halted, or what it waits for."));

HEARSAY_STRUCT(Rollout, "The rollouts of one prefix.",
  (RolloutState, now, "", kInline),
  (Text, line, "Its state in one line, for people."),
  (Text, good, "The last version that has passed all stages, or empty."),
  (List<RolloutMember>, members, "In the order of the stages."),
  (List<Text>, other_stages, "Members that ask for other stages than those in use."),
  (List<Text>, not_taking_part, "The other members that are up."),
  (List<PastRollout>, history, "The last 20 versions, the latest first."));

HEARSAY_STRUCT(RolloutList, "The prefixes that members apply in stages.",
  (List<Rollout>, rollouts, "By prefix."));

HEARSAY_STRUCT(RolloutOrder, "An operator's order for the present version.",
  (Text, prefix, "The prefix.", kSubjectPrefix),
  (Text, action, "`resume`, `resume_all` (all members in one stage), `abort` or `skip`."),
  (Text, member, "With `skip`: the member.", kOmitEmpty));

HEARSAY_STRUCT(RolloutStep, "How this member is. Send it twice a second.",
  (Text, prefix, "The prefix.", kSubject),
  (Text, stages, "Such as `1,10%,50%`."),
  (Int, soak_ms, "For how long this member must stay healthy.", range(0, 604'800'000)),
  (Text, holder, "Tells programs on one member apart.", kOmitEmpty),
  (Text, memory, "That of the last answer, also after a restart.", kOmitEmpty),
  (Text, done, "The `id` of the last task that has ended.", kOmitEmpty),
  (Text, fault, "Why that task has failed.", kOmitEmpty),
  (Text, unhealthy, "What is wrong now.", kOmitEmpty),
  (Text, not_ready, "Why this member cannot begin with the present version yet.", kOmitEmpty),
  (Int, task_max_ms, "How long a task may take. Default: 5 minutes.", kOmitEmpty, range(1, UINT32_MAX)));

HEARSAY_STRUCT(RolloutTask, "What this member should have.",
  (Text, id, "Apply `version` unless this is empty, or the same as `done`."),
  (Text, version, "The version."),
  (bool, trial, "Whether a failure halts the rollout. Do not try again then."),
  (Text, memory, "Save it before you act, so that a crash counts as a failure."));

HEARSAY_STRUCT(RolloutVersion, "Selects the present or the last good version.",
  (Text, prefix, "The prefix.", kSubject),
  (Text, version, "The version."));

HEARSAY_STRUCT(RolloutValues, "One version.",
  (Map<KvValue>, values, "By key, without the prefix."));

}  // namespace hearsay::api
