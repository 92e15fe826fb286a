// Versions that members apply in stages.
#pragma once

#include "api/types/common.h"
#include "api/types/kv.h"

namespace hearsay::api {

HEARSAY_STRUCT(RolloutQuery, "Selects rollouts.",
  (Text, prefix, "Only prefixes that begin with this.", kOmitEmpty, kSubjectPrefix));

HEARSAY_STRUCT(RolloutFiles, "What a member's version does not tell about its directory. These are names of files in the cluster, up to 160 KiB in all.",
  (List<Text>, tagged, "It has these files of that version, which are only for some members.", kOmitEmpty),
  (List<Text>, kept, "These are left from an earlier version, because that one has no file for it.", kOmitEmpty));

HEARSAY_STRUCT(RolloutMember, "A member that takes part in a rollout.",
  (Text, name, "Its name."),
  (Count, stage, "Its stage. 0: it has none, and gets its turn after the last one."),
  (Text, state, "How far it is.", one_of("waiting applying soaking passed failed down skipped")),
  (Text, version, "The version that it has. Empty: it is changing, or that has failed. `local`: files from before it took part. `partial`: it lacks a file that its new tags call for."),
  (Text, note, "What is wrong there, or empty."),
  (bool, tried, "It has begun to apply the present version.", kOmitEmpty),
  (bool, on_trial, "It would go back from its version if it lost its agent.", kOmitEmpty),
  (bool, excluded, "The changes of the present version are only for other members.", kOmitEmpty),
  (bool, departed, "It has left or shut down, so nobody waits for it.", kOmitEmpty),
  (Text, last_tried, "If it went down while it changed its version: the one that it has last begun to try, and may have.", kOmitEmpty),
  (Optional<RolloutFiles>, files, "For a prefix of files. Missing: its program does not say.", kOmitEmpty));

HEARSAY_STRUCT(PastRollout, "One version that was rolled out.",
  (Text, version, "The version."),
  (Text, began, "When it began."),
  (Text, state, "How it has ended, `replaced`, or its present state."),
  (Text, reason, "Why it was halted, or what it waits for."));

HEARSAY_STRUCT(RolloutState, "How far the present version of a prefix is.",
  (Text, prefix, "The prefix. That of files begins with `_files/`."),
  (Text, version, "A hash of its keys and values."),
  (Text, state, "How far it is.", one_of("running blocked halted aborted done")),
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
  (List<PastRollout>, history, "The last 20 versions, the latest first."),
  (Text, cause, "Why it is blocked.", kOmitEmpty, one_of("incomplete too_large too_few_members member_silent member_stuck records")),
  (Count, needed, "How many members must have the version for a success.", kOmitEmpty),
  (bool, restored_in_part, "Whether it is halted because the restore of a snapshot has not ended.", kOmitEmpty),
  (List<Text>, ended_in_trial, "Members that have left or shut down while they tried this version, and are not up now.", kOmitEmpty),
  (List<Text>, untried_groups, "The groups whose changes are in `good`, but have passed on no member yet.", kOmitEmpty),
  (List<Text>, may_return, "Members that may lack the last good version, and whose agents may only be restarting. Each is named for up to 12 s.", kOmitEmpty));

HEARSAY_STRUCT(RolloutList, "The prefixes that members apply in stages.",
  (List<Rollout>, rollouts, "By prefix."));

HEARSAY_STRUCT(RolloutOrder, "An operator's order for the present version.",
  (Text, prefix, "The prefix.", kSubjectPrefix),
  (Text, action, "`resume`, `resume_all` (all members in one stage), `abort` or `skip`."),
  (Text, member, "With `skip`: the member.", kOmitEmpty));

HEARSAY_STRUCT(RolloutPrefix, "Selects one rollout.",
  (Text, prefix, "The prefix.", kSubjectPrefix));

HEARSAY_STRUCT(RolloutHolders, "Who has the latest write or order. An agent that has just been cut off still shows the old reports of the others.",
  (List<Text>, members, "Those that have confirmed it within 2 s, including this one."),
  (List<Text>, writers, "The members that wrote the latest value, or any since the last good version. Half of a fleet that is cut off with one of them may still roll out what that one wrote."));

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
  (Int, task_max_ms, "How long a task may take. Default: 5 minutes.", kOmitEmpty, range(1, UINT32_MAX)),
  (bool, stopping, "This is the last step before an orderly end, which is no failure. Its task may be to go back.", kOmitEmpty),
  (bool, stuck, "`not_ready` needs an operator, so the rollout is blocked.", kOmitEmpty),
  (Int, health_age_ms, "How long ago the check began that `unhealthy` rests on. One from before the task's end does not count.", kOmitEmpty, range(0, UINT32_MAX)),
  (Optional<Text>, prepared, "The version (`next`) that `not_ready`, `excluded` and `groups` are about. Default: the present one.", kOmitEmpty),
  (bool, excluded, "The changes of that version are only for other members.", kOmitEmpty),
  (bool, unchanged, "The last task had nothing to change.", kOmitEmpty),
  (bool, keeps_fallback, "The program keeps a copy of the answer's `fallback`. Without one, a late member cannot go back.", kOmitEmpty),
  (bool, heartbeat, "Only says that the program still works on its task. Send it with the same `holder`, `memory` and `process`, and without `done`, `fault`, `unhealthy` and `stopping`. The next step must then come within 10 s. Ignore the answer.", kOmitEmpty),
  (Optional<bool>, gone_back, "Whether the program has returned to `fallback` since the last answer, because its steps failed. If this is missing after such a gap, the trial's task comes again with a new `id`.", kOmitEmpty),
  (Int, health_pending_ms, "How long ago the oldest check began whose result is still open. A soak does not end while one is open that began in it.", kOmitEmpty, range(0, UINT32_MAX)),
  (Text, process, "Differs with each start of the program. Without it, a crash during the first task of a process is missed.", kOmitEmpty),
  (List<Text>, groups, "If the version in `prepared` has changes that only some members get: a name for each such group that this member is in, up to 1,024. Each group has a first stage of its own.", kOmitEmpty),
  (Optional<RolloutFiles>, files, "For a prefix of files. The status shows them, so that a writer can tell who has applied its change.", kOmitEmpty),
  (List<Text>, all_groups, "The names of all groups of that version, also of those that this member is not in. A name must stay the same for as long as its change does, and no longer. A change that was being tried when a version was stopped must then pass in a later one. Each has up to 512 bytes, and all together 40 KiB.", kOmitEmpty));

HEARSAY_STRUCT(RolloutTask, "What this member should have.",
  (Text, id, "Apply `version` unless this is empty, or the same as `done`."),
  (Text, version, "The version."),
  (bool, trial, "Whether a failure halts the rollout at once. Do not try again then."),
  (Text, memory, "Save it before you act, so that a crash counts as a failure."),
  (Text, next, "The version that this member will try next.", kOmitEmpty),
  (Text, good, "The last version that has passed all stages.", kOmitEmpty),
  (bool, own_copy, "Only with `keeps_fallback`: go back to your own copy of `version`, which the cluster has no more.", kOmitEmpty),
  (Text, fallback, "Whenever this is the version that you have, make it your own copy, before you act.", kOmitEmpty),
  (Text, warning, "A mistake in the step, because of which a part of it was ignored.", kOmitEmpty),
  (List<Text>, untried_groups, "The groups whose changes are in `good`, but have passed on no member yet. Name each in `all_groups` for as long as its change is in the prepared version, and in `groups` if this member is in it. A new member of such a group waits for a turn, and its `fallback` is `empty`.", kOmitEmpty));

HEARSAY_STRUCT(RolloutVersion, "Selects the present or the last good version.",
  (Text, prefix, "The prefix.", kSubject),
  (Text, version, "The version, or `good` for the last good one."));

HEARSAY_STRUCT(RolloutValues, "One version.",
  (Map<KvValue>, values, "By key, without the prefix."),
  (List<Text>, untried_groups, "For `good`: as in a task. A member of such a group must take part, and wait for its turn.", kOmitEmpty),
  (Text, stages, "With `untried_groups`: the stages of the members, if they are known.", kOmitEmpty));

}  // namespace hearsay::api
