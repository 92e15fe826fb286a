// A member that has just started knows only a part of what the cluster knows. So a key, a service or a leader that
// it does not find may well exist.
//
//   auto host = Host::start(options).value();
//   host->ask(AwaitReady{}, 60s).value();
//   auto limit = host->read(ReadKv{"app/limit"});  // none: the member that was copied has no such key
#pragma once

namespace hearsay {

// Fetches the shared configuration, the leaders, and what all members publish, such as their services, from a
// member that is ready itself. Ends when that is done. If all members have just started, it fetches from several of
// them.
//
// It also ends if there is nobody to fetch from: at once without seeds or an invitation, and after 5 s if no seed
// answers or every transfer fails. ReadCopyState tells these cases apart. A transfer that makes progress may take
// longer. Later calls end at once.
struct AwaitReady {
  struct Answer {};
};

enum class CopyState {
  complete,  // or this is the first member, or AwaitReady was never asked
  no_peer,   // no seed has answered yet; the copy is made when one does
  running,
  failing,  // AwaitReady has given up; the node tries again for two minutes, and then relies on gossip
};

// How far this node is with what AwaitReady waits for. Unless it is complete, something that a read does not find
// may exist.
struct ReadCopyState {
  static constexpr bool kIsQuestion = true;
  using Answer = CopyState;
};

// Whether this node lacks keys of others, because it has refused them at KvConfig::bytes_max, or could only copy
// from a member that has.
struct ReadKvOverflow {
  static constexpr bool kIsQuestion = true;
  using Answer = bool;
};

// For drivers that save the store (Host does): ReadKvOverflow was true at the end of the last run.
struct ResumeKvOverflow {
  struct Answer {};
};

// Whether it lacks services or values of a member that is up, because of StateConfig::total_bytes_max.
struct ReadStateOverflow {
  static constexpr bool kIsQuestion = true;
  using Answer = bool;
};

}  // namespace hearsay
