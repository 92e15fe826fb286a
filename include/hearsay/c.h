// The interface for C99, and for languages that call C. A host is a member of a cluster, with its own thread.
//
//   hearsay_options options = {.name = "ada", .seeds = (const char*[]){"10.0.0.1", NULL}};
//   hearsay_host* host;
//   if (hearsay_start(&options, &host) != HEARSAY_OK) fprintf(stderr, "%s\n", hearsay_last_error());
//   ...
//   hearsay_leave(host);
//   hearsay_close(host);
//
// Any thread may call any function, but must not close a handle that another thread uses. The library calls nothing
// back, lets no exception out, and copies what it is given. A result is a copy that belongs to you: release it with
// hearsay_free. After an error, the result is NULL. A value may contain any bytes. In a result a zero byte follows
// it, so that a text can be used as it is.
//
// docs/c-and-python.md has more.
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "hearsay/version.h"

#ifdef __cplusplus
extern "C" {
#endif
// NOLINTBEGIN(readability-identifier-naming): these are names of C

// ---- errors and memory ----

// How a call ended. Unless the code says otherwise, a call that failed has changed nothing.
typedef enum hearsay_code {
  HEARSAY_OK = 0,
  HEARSAY_INVALID_ARGUMENT = 1,
  HEARSAY_INVALID_CONFIG = 2,
  HEARSAY_TOO_LARGE = 3,
  HEARSAY_NOT_FOUND = 4,
  HEARSAY_WRONG_STATE = 5,  // for example, the host has left
  HEARSAY_OUTDATED = 6,     // what is there is the same or newer
  HEARSAY_UNREACHABLE = 7,  // nobody answered
  HEARSAY_REFUSED = 8,      // a peer refused
  HEARSAY_TIMED_OUT = 9,    // no end within 30 s; it may still have an effect
  HEARSAY_IO = 10,          // the operating system refused, or memory ran out
  HEARSAY_DEFUNCT = 11,     // the host found an error of its own
  HEARSAY_WRONG_VERSION = 12
} hearsay_code;

// The cause and the cure of the last call of this thread that failed. Valid until the next one fails.
const char* hearsay_last_error(void);
// Releases a result with all that it points to. Does nothing with NULL.
void hearsay_free(const void* result);

// ---- starting and ending ----

typedef struct hearsay_host hearsay_host;

// Only the name is required; leave the rest zero for the default. Lists end with NULL. host.h and config.h have the
// details.
typedef struct hearsay_options {
  const char* name;          // unique in the cluster
  const char* bind;          // an IP, an interface or a host name, optionally with ":PORT"; default: all, 7946
  const char* advertise;     // where others reach this host; default: found by itself
  const char* const* seeds;  // addresses or host names, contacted until one answers
  const char* const* tags;   // each as "key=value"
  const char* const* keys;   // for encryption, in base64 (hearsay keygen); the first one encrypts
  const char* data_dir;      // for what must survive a restart; default: nothing is saved
  const char* profile;       // "local", "lan" (default) or "wan"
  const char* cluster;       // the name of the cluster
  const char* zone;          // the data centre
} hearsay_options;

// hearsay_start for bindings, which name the HEARSAY_VERSION that they were written for.
hearsay_code hearsay_start_version(int version, const hearsay_options* options, hearsay_host** host);
// Binds the sockets and starts. It does not wait for the seeds. HEARSAY_WRONG_VERSION: the library does not fit
// these headers.
static inline hearsay_code hearsay_start(const hearsay_options* options, hearsay_host** host) {
  return hearsay_start_version(HEARSAY_VERSION, options, host);
}
// hearsay_start_with for bindings.
hearsay_code hearsay_start_with_version(int version, const hearsay_options* options, const char* const* settings,
                                        hearsay_host** host);
// hearsay_start with any other settings, written as for the agent's flag --set: "label=blue",
// "swim.probe_interval=500ms", "kv.signers=app/=PUBLICKEY". The list ends with NULL. HEARSAY_INVALID_CONFIG: a
// setting is unknown, invalid, ambiguous, or given twice. Only lists and tables may be repeated.
static inline hearsay_code hearsay_start_with(const hearsay_options* options, const char* const* settings,
                                              hearsay_host** host) {
  return hearsay_start_with_version(HEARSAY_VERSION, options, settings, host);
}
// Contacts these peers once, and waits until this host knows their members. The list ends with NULL.
hearsay_code hearsay_join(hearsay_host* host, const char* const* peers);
// Waits until this host has fetched the keys, services and leaders from another member, or has found nobody to
// fetch them from (readiness.h). Call it after a start with seeds, or after hearsay_join. timeout_ms: 0 means 30 s.
hearsay_code hearsay_wait_until_ready(hearsay_host* host, uint64_t timeout_ms);
// Hands over what only this member has, leaves the cluster, and waits until the others know: a second or two. With
// HEARSAY_UNREACHABLE it has left, but has not heard from any other member, or none has confirmed its last writes.
hearsay_code hearsay_leave(hearsay_host* host);
// Releases the handle. The host stops when its watches and rings are closed, too. Without hearsay_leave, the others
// expect a restart, and report a failure after 30 s. It hands over as hearsay_leave does, but only logs a failure.
// Does nothing with NULL.
void hearsay_close(hearsay_host* host);

// ---- members ----

// A key with its value: a tag, a published value, or an entry of the shared configuration.
typedef struct hearsay_entry {
  const char* key;
  const char* value;
  size_t value_bytes;
} hearsay_entry;

// Entries, ordered by key.
typedef struct hearsay_entries {
  const hearsay_entry* items;
  size_t count;
} hearsay_entries;

typedef struct hearsay_member {
  const char* name;
  const char* address;  // "10.0.0.1:7946"
  const char* status;   // "alive", "suspect", "leaving", "left" or "failed"
  const char* zone;     // "": none
  hearsay_entries tags;
  int is_self;
} hearsay_member;

typedef struct hearsay_members {
  const hearsay_member* items;
  size_t count;
} hearsay_members;

// All members by name, including this one and those that have failed or left.
hearsay_code hearsay_list_members(hearsay_host* host, const hearsay_members** members);
// Sets a tag of this member. With NULL as the value, removes it.
hearsay_code hearsay_set_tag(hearsay_host* host, const char* key, const char* value);

// ---- published values, events and the shared configuration ----

// Publishes a value of this member (state.h). It is deleted after ttl_ms without another write; 0: never.
hearsay_code hearsay_publish(hearsay_host* host, const char* key, const void* value, size_t bytes, uint64_t ttl_ms);
hearsay_code hearsay_unpublish(hearsay_host* host, const char* key);
// What a member has published; no entries if nothing has arrived. HEARSAY_NOT_FOUND: there is no such member.
hearsay_code hearsay_read_state(hearsay_host* host, const char* member, const hearsay_entries** entries);

// Sends an event to all members, including this one (events.h).
hearsay_code hearsay_fire_event(hearsay_host* host, const char* name, const void* payload, size_t bytes);

// Writes a key of the configuration that all members share (kv.h). With a data_dir, it waits for the disk.
hearsay_code hearsay_kv_put(hearsay_host* host, const char* key, const void* value, size_t bytes, uint64_t ttl_ms);
hearsay_code hearsay_kv_delete(hearsay_host* host, const char* key);
// HEARSAY_NOT_FOUND: this host has no such key. A host that has just joined gets the entries within seconds.
hearsay_code hearsay_kv_get(hearsay_host* host, const char* key, const hearsay_entry** entry);
// All entries whose keys begin with the prefix.
hearsay_code hearsay_kv_list(hearsay_host* host, const char* prefix, const hearsay_entries** entries);

// One write of a key.
typedef struct hearsay_kv_value {
  const char* version;  // "1766208941123.0@n7"
  const char* value;    // NULL: a deletion
  size_t value_bytes;
} hearsay_kv_value;

// The latest first.
typedef struct hearsay_kv_values {
  const hearsay_kv_value* items;
  size_t count;
} hearsay_kv_values;

// The present value with its version. There is none if the key is missing, and there may be several with
// kv.siblings.
hearsay_code hearsay_kv_versions(hearsay_host* host, const char* key, const hearsay_kv_values** values);
// The present value and earlier ones, as far as this host remembers them.
hearsay_code hearsay_kv_history(hearsay_host* host, const char* key, const hearsay_kv_values** values);

typedef struct hearsay_kv_change {
  const char* key;
  const void* value;  // NULL deletes the key
  size_t value_bytes;
  uint64_t ttl_ms;
  // Unless NULL, write only if this host has that version; "": if it has no such key. This is no lock, because
  // another member may write at the same time.
  const char* if_version;
  const char* const* replaces;  // with kv.siblings, the versions that were read, ending with NULL; NULL: all
} hearsay_kv_change;

// Makes all changes or none. Unless `written` is NULL, it gets their version, without a value. HEARSAY_WRONG_STATE:
// a key has another version than `if_version`.
hearsay_code hearsay_kv_write(hearsay_host* host, const hearsay_kv_change* changes, size_t count,
                              const hearsay_kv_value** written);

// ---- services ----

typedef struct hearsay_strings {
  const char* const* items;
  size_t count;
} hearsay_strings;

// An instance of this member (catalogue.h). Only `service` is required. Lists end with NULL.
typedef struct hearsay_registration {
  const char* service;
  const char* id;       // default: the name of the service
  const char* address;  // default: that of this member
  uint16_t port;
  uint16_t weight;  // its share of the load while it is passing; default 1
  const char* const* tags;
  const char* const* meta;  // each as "key=value"
  const char* health;       // "passing" (default), "warning" or "critical"
} hearsay_registration;

typedef struct hearsay_instance {
  const char* service;
  const char* id;
  const char* member;
  const char* address;  // where to connect: an IP address or a host name
  uint16_t port;
  uint16_t weight;  // with its present health
  hearsay_strings tags;
  hearsay_entries meta;
  const char* health;  // the worse of its own and its member's
} hearsay_instance;

typedef struct hearsay_instances {
  const hearsay_instance* items;
  size_t count;
} hearsay_instances;

// Replaces the instance with the same id. The library runs no checks, so call it again when the health changes.
hearsay_code hearsay_register_service(hearsay_host* host, const hearsay_registration* registration);
hearsay_code hearsay_deregister_service(hearsay_host* host, const char* id);
// The names of all services in the cluster.
hearsay_code hearsay_list_services(hearsay_host* host, const hearsay_strings** names);
// The instances that have all `tags` (may be NULL), and whose health is `worst` or better (NULL: "warning").
hearsay_code hearsay_find_instances(hearsay_host* host, const char* service, const char* const* tags,
                                    const char* worst, const hearsay_instances** instances);

// ---- queries ----

// Only `name` is required (queries.h). Lists end with NULL.
typedef struct hearsay_query_options {
  const char* name;
  const void* payload;
  size_t payload_bytes;
  const char* const* members;  // only these; NULL: all. An empty list is an error
  const char* const* tags;     // only members whose tags match, each as "key=regular expression"
  uint64_t timeout_ms;         // default: 3 s, and more in large clusters
} hearsay_query_options;

typedef struct hearsay_query_result {
  hearsay_entries answers;  // the keys are the names of members
  hearsay_strings silent;   // up to 64 members that may not have received the query
  uint32_t asked;           // how many members
} hearsay_query_result;

// Asks members, including this one, and waits until no more answers can come.
hearsay_code hearsay_query(hearsay_host* host, const hearsay_query_options* options,
                           const hearsay_query_result** result);
// Ends all running and later calls of hearsay_query with HEARSAY_WRONG_STATE, so that the host can be closed.
hearsay_code hearsay_stop_queries(hearsay_host* host);
// Sets which queries this program answers; "*": all. They come as HEARSAY_QUERY, so open the watch first.
hearsay_code hearsay_take_queries(hearsay_host* host, const char* const* names);
// NULL as the payload: there is no answer. HEARSAY_NOT_FOUND: the query is over, or was answered.
hearsay_code hearsay_answer_query(hearsay_host* host, uint64_t ticket, const void* payload, size_t bytes);

// ---- leaders ----

typedef struct hearsay_leader {
  const char* name;  // of the election
  const char* address;
  const char* member;  // that has won, or that announces the winner
  uint64_t epoch;      // rises with each new leader
} hearsay_leader;

// HEARSAY_NOT_FOUND: nobody leads at this moment, as far as this host knows.
hearsay_code hearsay_read_leader(hearsay_host* host, const char* name, const hearsay_leader** leader);

// An election by voters (voting.h). Agents can take part in the same one.
typedef struct hearsay_election {
  const char* name;
  const char* const* voters;  // 1, or 3 to 9 members, the same everywhere; the list ends with NULL
  const char* address;        // announced if this member wins; NULL: it only votes
  uint64_t lease_ms;          // default: 5 s
  uint32_t voters_number;     // raise it by one with each change of the voters; default 1
} hearsay_election;

// A voter needs a data_dir for its votes. Call it again to change something: without an address, a leader resigns.
hearsay_code hearsay_join_election(hearsay_host* host, const hearsay_election* election);
// Resigns if this member leads, and stops voting.
hearsay_code hearsay_leave_election(hearsay_host* host, const char* name);
// Announces the winner of an election that another system has held (leader.h). Repeat it within `lasts_ms`; with 0,
// it lasts as long as this member is up.
hearsay_code hearsay_take_lead(hearsay_host* host, const char* name, uint64_t epoch, const char* address,
                               uint64_t lasts_ms);
// Ends what hearsay_take_lead has announced.
hearsay_code hearsay_step_down(hearsay_host* host, const char* name, uint64_t epoch);

// ---- identities ----

// Only `name` is required (identity.h).
typedef struct hearsay_invitation_options {
  const char* name;          // of the new member; may be a pattern with * and ?
  const char* role;          // its name; default: "full", which may write everything
  const char* const* write;  // what any other role may write, such as "service:web*"; the list ends with NULL
  uint32_t uses;             // default 1
  uint64_t lasts_ms;         // default: 15 minutes
} hearsay_invitation_options;

// On an admitter. The result's key is the ID of the invitation, and its value is the secret, "hs1-...".
hearsay_code hearsay_invite(hearsay_host* host, const hearsay_invitation_options* options,
                            const hearsay_entry** invitation);
// Gets an identity, and waits until this host has joined. It needs a data_dir. It can be repeated.
hearsay_code hearsay_join_by_invitation(hearsay_host* host, const char* invitation);
// On an admitter. Shuts a member out for good, and waits until that is on this host's disk.
hearsay_code hearsay_revoke(hearsay_host* host, const char* member);

// ---- watching ----

// A queue of notices, with a descriptor to wait for.
typedef struct hearsay_watch hearsay_watch;

// The kinds of notices. Each comment says what the fields of a hearsay_notice have.
typedef enum hearsay_kind {
  // A member changed: `name` and `member`. `what` is "joined", "left", "failed", "suspected", "refuted", "updated",
  // "restarted" or another word of MemberChange::What (notice.h). `value` has the reason.
  HEARSAY_MEMBER = 1,
  HEARSAY_EVENT = 2,  // `name`, and the payload in `value`; with identities, `what` is its sender
  HEARSAY_STATE = 4,  // the member `name` has changed its published values
  // The key `name` has this `value`; NULL: it was deleted. `what` is "present" for the entries that were there when
  // the watch was opened, then "put" or "deleted".
  HEARSAY_KV = 8,
  // A line in `value`; `what` is "debug", "info", "warning" or "error".
  // The first such watch also gets the first 100 lines since the start.
  HEARSAY_LOG = 16,
  // Read again what you keep. Either 10,000 notices or 64 MiB were waiting, and later ones were dropped, or a whole
  // zone was cut off or is back. It comes without being asked for. `value` says why.
  HEARSAY_MISSED = 32,
  HEARSAY_SERVICE = 64,  // the instances of the service `name` have changed
  HEARSAY_QUERY = 128,   // the member `what` asks the query `name` with the payload `value`; answer with `ticket`
  // The election `name` has the leader at the address `value`; NULL: it has none any more. `what` is "leads",
  // "lapsed",
  // "resigned" or "gone".
  HEARSAY_LEADER = 256
} hearsay_kind;

typedef struct hearsay_notice {
  hearsay_kind kind;
  const char* what;  // "" if the kind has none
  const char* name;  // likewise
  const char* value;
  size_t value_bytes;
  const hearsay_member* member;  // after the change; NULL for other kinds
  uint64_t ticket;               // for hearsay_answer_query
} hearsay_notice;

// Collects the notices of some kinds, for example HEARSAY_MEMBER | HEARSAY_EVENT. No change after the return is
// missed, so read the members afterwards. With HEARSAY_KV, only keys with the prefix count; NULL: all.
hearsay_code hearsay_watch_open(hearsay_host* host, unsigned kinds, const char* kv_prefix, hearsay_watch** watch);
// A descriptor for poll, epoll or select. It is readable as long as notices wait. Do not read or close it.
int hearsay_watch_fd(const hearsay_watch* watch);
// Takes the oldest notice, or gives NULL if none waits. It never blocks.
hearsay_code hearsay_watch_next(hearsay_watch* watch, const hearsay_notice** notice);
// Does nothing with NULL.
void hearsay_watch_close(hearsay_watch* watch);

// ---- who owns a key ----

// A ring of hashes that follows the members (ring.h).
typedef struct hearsay_ring hearsay_ring;

// Use the same on all members. Zero is the default.
typedef struct hearsay_ring_options {
  uint32_t replicas;        // how many members own each key; default 1
  uint32_t tokens;          // places of each member; default 256
  uint32_t slots;           // keys move in this many parts; default: each key alone
  const char* const* tags;  // only members with these tags, each as "key=value"; the list ends with NULL
} hearsay_ring_options;

// `options` may be NULL.
hearsay_code hearsay_ring_open(hearsay_host* host, const hearsay_ring_options* options, hearsay_ring** ring);
// The owners of a key, the first one first; none if no member has the tags. The answer includes every change of
// which a watch has told.
hearsay_code hearsay_ring_owners(hearsay_ring* ring, const void* key, size_t bytes, const hearsay_members** owners);
// Does nothing with NULL.
void hearsay_ring_close(hearsay_ring* ring);

// NOLINTEND(readability-identifier-naming)
#ifdef __cplusplus
}
#endif
