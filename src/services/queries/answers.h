// Sends the answers to queries: by datagram to the member that asked, and copies through as many other members as
// the query wishes (Serf's relay factor). Also passes on the answers of others when a member asks for it.
//
// Nobody can use this node to send packets to strangers. The asker must be a member at the address that the query
// names (queries of Serf 0.8 have no name, only this address), and an answer is passed on only to a member at its
// own address. One query makes every member send copies, so copies are limited to kRelayedPerSecond; the answers
// themselves always go out (Serf query.go respond, relayResponse; delegate.go messageRelayType).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/per_second.h"
#include "base/rng.h"
#include "membership/component/queries.h"
#include "wire/serf.h"

namespace hearsay::services {

// Serf's QueryResponseSizeLimit: of a whole response, and of a relayed one with its head.
inline constexpr std::size_t kAnswerBytesMax = 1024;
inline constexpr std::uint32_t kRelayedPerSecond = 64;

using component::Asker;

class Answers {
 public:
  explicit Answers(base::Rng rng) : rng_(rng) {}

  // The node that sent this query. None, and counted, if no other member is at the address that the query names. If
  // two nodes have one name, the one that is not a member asks about it, too; it is answered only if the query came
  // from its own address.
  std::optional<Asker> asker_of(component::Context& context, const component::Origin& origin,
                                const wire::Query& query) const;
  void send(component::Context& context, const Asker& asker, std::uint32_t flags, ByteView payload);
  // Whether an answer with this payload is small enough for Serf.
  static bool fits(const component::Context& context, const Asker& asker, ByteView payload);

  // Passes the message on. If it is for ourselves, returns the message in it.
  std::optional<ByteView> on_message(component::Context& context, const component::Origin& origin,
                                     const wire::RelayedMessage& relayed);

  template <class Archive>
  void fields(Archive& archive) {
    archive(rng_, relayed_);
  }

 private:
  // False, and counted: no more copies may be sent in this second.
  bool may_relay(component::Context& context);

  base::Rng rng_;
  base::PerSecond relayed_{kRelayedPerSecond};
  std::vector<MemberId> picked_;
};

}  // namespace hearsay::services
