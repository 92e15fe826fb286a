// The nonces for owners who change a role and bring none, as all programs for release 0.4 do.
//
// A member that is behind could make the very certificate that a wider one has already replaced. Then the
// restriction would end as soon as that one arrives. So each text that is offered for signing has a new random
// nonce. The owner's second command has no room for it, and may come after a restart or at another member.
// Therefore the member that makes an offer saves its nonce, and the others ask for it (docs/decisions/0075).
#pragma once

#include <deque>
#include <functional>
#include <map>

#include "services/identity/file.h"
#include "services/identity/signing.h"
#include "services/identity/spreading.h"

namespace hearsay::services::identity {

// The latest offers are kept, until their member is revoked.
inline constexpr std::size_t kOffersMax = 16384;

class Offers {
 public:
  // Continues a command, which now has the nonce that its owner has signed.
  using Continue = std::function<void(Context&, CommandId, const Certify&)>;
  Offers(trust::Keys& keys, Saving& saving) : keys_(keys), saving_(saving) {}

  void start(std::vector<Offer> saved, Continue with_nonce);
  const std::vector<Offer>& all() const { return offers_; }
  void forget_former_members();

  // Whether this member has to choose the nonce of this command.
  bool is_responsible_for(const Certify& certify) const;
  // REQUIRES: is_responsible_for(certify).
  void on_command(Context& context, CommandId id, const Certify& certify);

  void on_request(Context& context, StreamId stream, const wire::OffersRequest& request) const;
  bool on_answer(Context& context, StreamId stream, const wire::OffersAnswer& answer);
  void on_stream_end(Context& context, StreamId stream);

 private:
  // A signature that fits none of this member's offers.
  struct Search {
    CommandId id;
    Certify certify;
    wire::KeyId subject = 0;
    std::vector<Address> to_ask{};  // the last one is next
  };

  void offer(Context& context, CommandId id, Certify certify, wire::KeyId subject);
  // The latest first.
  std::vector<std::uint64_t> nonces_for(wire::KeyId subject) const;
  // Continues the command if its signature fits one of these nonces. False: it fits none.
  bool try_nonces(Context& context, CommandId id, Certify certify, const std::vector<std::uint64_t>& nonces);
  std::vector<Address> members_to_ask(const Context& context) const;
  void continue_search(Context& context);

  trust::Keys& keys_;
  Saving& saving_;
  Continue with_nonce_;
  std::vector<Offer> offers_;          // the oldest first
  std::deque<Search> searches_;        // only the first one runs
  std::map<StreamId, Address> asked_;  // by that one
  Address last_source_;                // the member that had the nonce in the last search
};

}  // namespace hearsay::services::identity
