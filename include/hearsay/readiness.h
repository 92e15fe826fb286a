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
// It also ends if there is nobody to fetch from: at once without seeds, and after 5 s if no seed answers or every
// transfer fails. A transfer that makes progress may take longer. Later calls end at once.
struct AwaitReady {
  struct Answer {};
};

// True from the moment when this node meets other members until it has fetched what AwaitReady waits for. If no
// seed has answered in time, that happens after the command has ended. Always false unless the command was given.
struct IsCatchingUp {
  static constexpr bool kIsQuestion = true;
  using Answer = bool;
};

}  // namespace hearsay
