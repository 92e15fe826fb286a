// Chooses the pair key for what a node with an identity sends, and finds one on streams where there is none.
//
// Two members need no handshake once each has the other's certificate. So a request is sealed at once if the member
// at its address is known. If it is not, or cannot open the request, both send a hello with their certificates, and
// the request follows on the same stream.
#pragma once

#include "membership/component/context.h"
#include "membership/component/source_budget.h"
#include "membership/engine/scratch.h"
#include "membership/engine/streams.h"
#include "wire/identity_messages.h"

namespace hearsay::engine {

class PairLinks {
 public:
  PairLinks(trust::Keys& keys, const table::MemberTable& members, const wire::Envelope& envelope, Streams& streams,
            Scratch& scratch)
      : keys_(keys), members_(members), envelope_(envelope), streams_(streams), scratch_(scratch) {}

  // Who has sent the datagram of the present input. It gets its answer even if it is no member yet.
  void set_sender(const Address& from, wire::KeyId key) { sender_ = {from, key}; }
  wire::Seal seal_for(const Address& to) { return keys_.seal_for(key_at(to)); }
  // False: it comes from the address of another member.
  bool fits_address(const Address& from, const wire::Record& sender) const;

  // Makes the first frame of a stream. False: it cannot be sealed.
  bool seal_request(const component::Outbox::Request& request, ByteView message, Streams::Link& link, Bytes& frame);
  wire::Seal seal_for_answer(StreamId stream);

  struct Step {
    enum What : std::uint8_t { deliver, wait, close } what = deliver;
    std::string why{};  // it is closed
  };
  Step on_event(Time now, const Streams::Event& event);

 private:
  wire::KeyId key_at(const Address& place) const;
  Bytes hello() const;
  wire::IdentityHello refusal_of(const wire::IdentityHello& theirs) const;
  // Returns the sender's key if it is valid.
  wire::KeyId take_hello(const wire::IdentityHello& hello);
  Step answer_hello(StreamId stream, const wire::IdentityHello& theirs);
  Step on_hello_answer(StreamId stream, const wire::IdentityHello& theirs);
  Step write(StreamId stream, ByteView message, const wire::Seal& seal);

  trust::Keys& keys_;
  const table::MemberTable& members_;
  const wire::Envelope& envelope_;
  Streams& streams_;
  Scratch& scratch_;
  std::pair<Address, wire::KeyId> sender_;
  component::SourceBudget hellos_{400, 100};
};

}  // namespace hearsay::engine
