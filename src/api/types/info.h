// The answer of /v1/info.
#pragma once

#include "api/types/common.h"
#include "api/types/evidence.h"
#include "api/types/kv.h"

namespace hearsay::api {

HEARSAY_STRUCT(AgentFacts, "How the agent was started.",
  (Text, version, "The version of hearsay."),
  (Text, gossip_addr, "Where it listens for gossip."),
  (Text, advertise_addr, "Where other members reach it."),
  (Text, http_addr, "Where it serves HTTP, or empty."),
  (Text, https_addr, "Where it serves HTTPS, or empty."),
  (Text, http_socket, "Its Unix socket, or empty."),
  (Text, data_dir, "Its data directory, or empty."),
  (Text, label, "The label of its cluster."),
  (Text, profile, "Its timing profile."),
  (bool, encrypted, "Whether gossip is encrypted."),
  (Text, started, "When it started."));

HEARSAY_STRUCT(MemberCounts, "How many members have each status.",
  (Count, alive, "Members that answer."),
  (Count, suspect, "Members that are accused."),
  (Count, leaving, "Members that have announced their leave."),
  (Count, left, "Members that have left."),
  (Count, failed, "Members that have failed."));

HEARSAY_STRUCT(Conflict, "A member whose name another address has claimed.",
  (Text, member, "The name."),
  (Claims, claims, "", kInline));

HEARSAY_STRUCT(HeartbeatFigures, "The state of the heartbeat family's detector.",
  (Count, heartbeat, "This member's own counter."),
  (Int, age_of_news_ms, "How old an update may be."),
  (double, highest_phi, "The phi of the member that is closest to a suspicion."),
  (Text, highest_phi_member, "That member."),
  (List<Heartbeat>, watched, "The members that are closest to a suspicion."));

HEARSAY_STRUCT(CutOff, "Why this agent may be cut off from the others.",
  (Optional<Text>, since, "When it began."),
  (Count, lost, "How many members failed."),
  (Text, line, "A summary for people."));

HEARSAY_STRUCT(KeyFigures, "The keyring.",
  (List<Text>, held, "The fingerprints of its keys. The first one encrypts."),
  (Count, differ, "Nodes that were heard lately and have other keys."),
  (Text, trouble, "Who they are, for people."),
  (Count, rotation_unfinished, "1 if it has more than one key."));

HEARSAY_STRUCT(ZoneFigures, "The zones.",
  (Count, known, "Zones that have members."),
  (Count, cut_off, "Zones that are not heard any more."),
  (Count, unreachable_members, "The members in them."),
  (Count, gateway, "1 if this member speaks with other zones."));

HEARSAY_STRUCT(AddressFigures, "The advertised address.",
  (Count, unseen, "1 if other members may not reach it."),
  (Text, line, "Why, for people.", kOmitEmpty));

HEARSAY_STRUCT(HandlerFigures, "The handlers. Further fields are the metrics `hearsay_handlers_NAME`.",
  (Count, running, "Programs that run now."),
  (Count, ended_total, "Programs that have exited, or could not be started."),
  (Count, failures_total, "Those that did not exit with status 0."),
  (Count, dropped_total, "Updates that no program ran for."),
  (Object, other, "", kInline));

HEARSAY_STRUCT(NodeFigures, "The gossip node. A further field `FEATURE.NAME` is the metric `hearsay_FEATURE_NAME`.",
  (Text, family, "`swim` or `heartbeat`."),
  (Count, local_health, "How slow the agent is itself. 0: not at all."),
  (Count, lamport, "The Lamport clock of updates about members."),
  (Count, rumors_queued, "Rumors that wait to be sent."),
  (Count, rumor_bytes_queued, "Their size."),
  (Count, suspicions_running, "Suspects whose timer runs."),
  (Count, streams_open, "Open gossip streams."),
  (Count, relays_pending, "Pings for others that wait for their answer."),
  (Count, intents_kept, "Joins and leaves of members that are not known yet."),
  (Count, lifelines, "Members that this one watches."),
  (Count, watchers, "Members that watch this one."),
  (List<Link>, links, "Links that lose datagrams."),
  (List<Conflict>, conflicts, "Names that two addresses claim."),
  (Optional<KvFigures>, kv, "The key-value store.", kOmitEmpty),
  (Optional<KeyFigures>, keys, "The keyring.", kOmitEmpty),
  (Optional<ZoneFigures>, zones, "The zones.", kOmitEmpty),
  (Optional<AddressFigures>, address, "The advertised address.", kOmitEmpty),
  (Optional<HandlerFigures>, handlers, "The handlers.", kOmitEmpty),
  (Object, other, "", kInline),
  (Optional<HeartbeatFigures>, heartbeat, "Only in the heartbeat family.", kOmitEmpty),
  (List<CatchUp>, catch_ups, "What this agent fetches in bulk."),
  (Optional<CutOff>, cut_off, "Why this agent may be cut off."),
  (bool, has_left, "Whether it has left its cluster."),
  (bool, defunct, "Whether it has hit an internal error."));

HEARSAY_STRUCT(RefusedNode, "A node that was not admitted as a member.",
  (Text, name, "Its name."),
  (Text, addr, "Its address."),
  (Text, reason, "Why it was refused."),
  (Count, count, "How often."),
  (Optional<Text>, last, "The last time."),
  (Optional<Int>, last_age_ms, "How long ago that was."),
  (Text, heard_from, "From whom this agent heard of it.", kOmitEmpty));

HEARSAY_STRUCT(HttpFigures, "The HTTP server. A further field is the metric `hearsay_http_NAME_total`.",
  (Count, connections, "Connections since the start."),
  (Count, connections_open, "Open connections."),
  (Count, streams_open, "Open event streams."),
  (Object, other, "", kInline));

HEARSAY_STRUCT(Info, "The agent's health, queues and counters.",
  (Member, self, "This member."),
  (AgentFacts, agent, "How it was started."),
  (MemberCounts, members, "How many members have each status."),
  (NodeFigures, node, "The gossip node."),
  (List<RefusedNode>, refused, "The latest nodes that were not admitted."),
  (Map<Count>, counters, "The metrics `hearsay_NAME_total`."),
  (Map<Count>, sockets, "The metrics `hearsay_socket_NAME_total`."),
  (HttpFigures, http, "The HTTP server."));

}  // namespace hearsay::api
