// Moves a running cluster from its shared key to identities.
//
// An admitter visits each member. A visit brings it the records, and returns its public keys once it has saved
// both. AdoptMembers makes two rounds: the first collects the keys, and the second delivers the certificates.
// RequireIdentities makes one more, which proves that each member still has its keys.
#pragma once

#include <map>

#include "services/identity/spreading.h"

namespace hearsay::services::identity {

class Adoption {
 public:
  Adoption(trust::Keys& keys, Saving& saving, Spreading& spreading)
      : keys_(keys), saving_(saving), spreading_(spreading) {}

  enum class Round : std::uint8_t { collect, deliver, require };
  void on_command(Context& context, CommandId id, Round round);
  void on_visit(Context& context, StreamId stream, const wire::AdoptionVisit& visit);
  bool on_answer(Context& context, StreamId stream, const wire::AdoptionAnswer& answer);
  void on_stream_end(Context& context, StreamId stream, const std::string& why);
  void on_declined(Context& context, StreamId stream);

 private:
  void begin_round(Context& context, Round round);
  void visit_next(Context& context);
  // Why the member has no identity; empty: it has one.
  std::string adopt(const std::string& member, const wire::AdoptionAnswer& answer);
  void finish(Context& context);

  trust::Keys& keys_;
  Saving& saving_;
  Spreading& spreading_;
  std::optional<CommandId> command_;
  Round round_ = Round::collect;
  std::vector<std::pair<std::string, Address>> waiting_;
  std::map<StreamId, std::string> visits_;
  std::map<std::string, std::string> errors_;  // by member
};

}  // namespace hearsay::services::identity
