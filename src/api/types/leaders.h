// Leaders and elections.
#pragma once

#include "api/types/common.h"

namespace hearsay::api {

HEARSAY_STRUCT(LeaderName, "Selects one leader.",
  (Text, name, "What is led, such as `scheduler`.", kInPath, kSubject));

HEARSAY_STRUCT(LeaderPath, "Selects a path at a leader.",
  (Text, name, "What is led, such as `scheduler`.", kInPath),
  (Text, path, "The path at the leader. It is passed on as it is, so do not encode its slashes.", kInPath));

HEARSAY_STRUCT(LeaderClaim, "The winner of an election that a program holds by itself.",
  (Text, name, "What is led, such as `scheduler`.", kInPath, kSubject),
  (Count, epoch, "A number greater than that of any leader before.", range(1, INT64_MAX)),
  (Text, address, "Where the leader is: `IP:PORT`, or a URL."),
  (Int, lasts_ms,
   "It ends after this time, unless it is announced again. Default: when this agent fails.",
   kOmitEmpty, range(1, 86'400'000)));

HEARSAY_STRUCT(Resignation, "The end of an epoch.",
  (Text, name, "What is led, such as `scheduler`.", kInPath, kSubject),
  (Count, epoch, "The epoch that is over."));

HEARSAY_STRUCT(Resigned, "The leader has resigned.",
  (bool, resigned, "Always true."));

HEARSAY_STRUCT(Leadership, "The latest leader of a name.",
  (Text, name, "What is led."),
  (Text, address, "Where its leader is."),
  (Count, epoch, "Grows with each election."),
  (Text, member, "The member that says so."),
  (Text, state, "`leads`, or why it does not any more: `lapsed`, `resigned` or `gone`."),
  (Text, rival, "If two have claimed this epoch: the address of the one that lost.", kOmitEmpty));

HEARSAY_STRUCT(Leader, "The latest leader of a name.",
  (Leadership, latest, "", kInline),
  (bool, leads, "Whether it leads now."));

HEARSAY_STRUCT(LeaderList, "All leaders.",
  (List<Leader>, leaders, "One for each name."));

HEARSAY_STRUCT(Election, "An election by voters.",
  (Text, name, "What is led."),
  (List<Text>, voters, "The voters, as configured."),
  (Count, voters_number, "The number of this list of voters, as configured."),
  (Int, lease_ms, "The lease, as configured."),
  (bool, stands, "Whether this agent is a candidate now."),
  (bool, leads, "Whether it leads."),
  (Count, epoch, "The epoch of the vote on its disk. 0: none."),
  (Text, voted_for, "Whom that vote is for."),
  (List<Text>, support, "The voters whose promise to this agent is in force."),
  (List<Text>, troubles,
   "Why a voter does not vote, and how to fix it. Only a candidate knows much about other voters."));

HEARSAY_STRUCT(ElectionList, "The elections in which this agent takes part.",
  (List<Election>, elections, "One for each `[[leader]]` with `voters`."));

}  // namespace hearsay::api
