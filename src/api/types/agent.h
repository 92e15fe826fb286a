// The agent itself: probes, tags and settings.
#pragma once

#include "api/types/common.h"
#include "api/types/members.h"

namespace hearsay::api {

HEARSAY_STRUCT(AgentHealth, "Whether the agent works.",
  (Text, status, "The status of this member, or `defunct` after an internal error."),
  (Count, local_health, "How slow the agent is itself. 0: not at all."),
  (Text, why, "Why the agent may be cut off from the others. That is no reason to restart it.", kOmitEmpty));

HEARSAY_STRUCT(Readiness, "Whether the agent has joined its cluster.",
  (bool, ready, "Whether it has."),
  (Text, why, "Why it has not.", kOmitEmpty),
  (Text, incomplete, "Why it may lack keys, services or leaders, although it is ready.", kOmitEmpty));

HEARSAY_STRUCT(Version, "The versions of the agent.",
  (Text, version, "The version of hearsay."),
  (ProtocolVersions, memberlist, "Its versions of memberlist's protocol."),
  (ProtocolVersions, serf, "Its versions of Serf's protocol."));

HEARSAY_STRUCT(TagSet, "All tags of this member.",
  (Map<Text>, tags, "Keys and values, such as `{\"role\":\"web\"}`."));

HEARSAY_STRUCT(TagChange, "A change of some tags.",
  (Map<Text>, set, "Tags to add or change, such as `{\"role\":\"web\"}`.", kOmitEmpty),
  (List<Text>, delete_, "Keys of tags to remove.", kOmitEmpty));

HEARSAY_STRUCT(TagsChanged, "The tags after a change.",
  (bool, updated, "Always true."),
  (Map<Text>, tags, "The tags that are now in force."),
  (bool, kept, "Whether they are on the disk, and so survive a restart."),
  (Optional<ErrorDetail>, error, "Why they could not be saved. Null also without a data directory."));

HEARSAY_STRUCT(SettingsQuery, "Selects the details of settings.",
  (bool, meanings, "Also return what each setting means, and its default.", kOmitEmpty));

HEARSAY_STRUCT(Setting, "A setting in force.",
  (Text, key, "Its key."),
  (Text, value, "As in a configuration file. Empty: not set. Passwords of checks and handlers are `<hidden>`."),
  (Text, source, "`default`, `profile`, `file`, `environment`, `flag` or `run time`."),
  (Text, where, "Such as `agent.toml:12` or `--bind`."),
  (bool, reload, "Whether a reload applies a change."),
  (Optional<Text>, meaning, "With `meanings=true`: what it means.", kOmitEmpty),
  (Optional<Text>, default_, "With `meanings=true`: its default.", kOmitEmpty));

HEARSAY_STRUCT(SettingList, "The settings in force.",
  (List<Setting>, settings, "All of them."));

HEARSAY_STRUCT(Reloaded, "The result of a reload.",
  (List<Text>, changed, "Keys whose new value is in force."),
  (List<Text>, needs_restart, "Keys whose new value needs a restart."),
  (List<Text>, warnings, "Sentences for people."));

}  // namespace hearsay::api
