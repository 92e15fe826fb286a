// The keys that encrypt gossip.
#pragma once

#include "api/types/common.h"

namespace hearsay::api {

HEARSAY_STRUCT(KeyChange,
   "One change of the keys. Give a key in base64, or the fingerprint of one that a member has.",
  (Optional<Text>, rotate, "Replace all keys with this one.", kOmitEmpty),
  (Optional<Text>, install, "Add this key.", kOmitEmpty),
  (Optional<Text>, use, "Encrypt with this key.", kOmitEmpty),
  (Optional<Text>, remove, "Remove this key.", kOmitEmpty),
  (bool, force, "Continue even if that could lock members out.", kOmitEmpty));

HEARSAY_STRUCT(KeyAnswer, "What one member answered.",
  (Text, name, "The member."),
  (Text, result, "What it did.", one_of("done failed silent")),
  (Text, message, "Why."),
  (Optional<List<Text>>, keys, "In a list: its keys. The first one encrypts.", kOmitEmpty),
  (Optional<bool>, restarts, "For a silent member: whether it is known to restart.", kOmitEmpty));

HEARSAY_STRUCT(KeyRound, "The answers to one question about keys.",
  (Count, asked, "How many members were asked."),
  (Count, done, "How many did it."),
  (Count, failed, "How many refused."),
  (Count, silent, "How many did not answer."),
  (List<KeyAnswer>, members, "What each one said."));

HEARSAY_STRUCT(AbsentMember, "A member that was not asked.",
  (Text, name, "Its name."),
  (Text, addr, "Its address."),
  (Text, status, "`failed`, `left`, or `missed` since this agent restarted."));

HEARSAY_STRUCT(ClusterKey, "A key, and who has it.",
  (Text, key, "The key in base64."),
  (Text, fingerprint, "A short name that is no secret."),
  (Count, held_by, "How many members have it."),
  (Count, encrypts_for, "How many encrypt with it."),
  (List<Text>, holders, "Who has it."),
  (List<Text>, lacking, "Who does not."));

HEARSAY_STRUCT(KeyList, "The keys of all members.",
  (Text, action, "Always `list`."),
  (KeyRound, round, "", kInline),
  (Optional<bool>, rotation_unfinished,
   "Whether the members have more than one key. Agents up to 0.3 do not say.", kOmitEmpty),
  (List<ClusterKey>, keys, "Each key."),
  (List<AbsentMember>, absent, "Members that are down."),
  (Optional<ErrorDetail>, error, "Why not all members answered."));

HEARSAY_STRUCT(RotationStep, "One step of a rotation.",
  (Text, action, "`install`, `use` or `remove`."),
  (KeyRound, round, "", kInline),
  (List<AbsentMember>, absent, "Members that are down."),
  (Optional<ErrorDetail>, error, "Why the rotation ended here."),
  (Text, fingerprint, "The key of this step."));

HEARSAY_STRUCT(LeftOutMember, "A member that a forced rotation has left without the key.",
  (Text, name, "Its name."),
  (Text, reason, "Why."));

HEARSAY_STRUCT(Rotation, "The course of a rotation.",
  (Text, fingerprint, "For a rotation: the new key."),
  (List<RotationStep>, steps, "For a rotation: its steps."),
  (List<LeftOutMember>, left_out, "For a rotation: who lacks the new key."));

HEARSAY_STRUCT(KeysChanged,
   "The result of a change of the keys. A rotation has `steps` instead of the counts and `members`.",
  (Text, action, "`rotate`, `install`, `use` or `remove`."),
  (Optional<KeyRound>, round, "", kInline),
  (Optional<Rotation>, rotation, "", kInline),
  (List<AbsentMember>, absent, "Members that are down."),
  (Optional<ErrorDetail>, error, "Why not all members did it."));

}  // namespace hearsay::api
