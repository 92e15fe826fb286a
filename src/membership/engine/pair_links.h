// Chooses the seal for what a node with an identity sends, and finds one where there is none.
//
// Two members need no handshake once each has the other's certificate, and the sender has the receiver's link key.
// So a request is sealed at once if the member at its address is known. If it is not, or cannot open the request,
// both send a hello with their certificates and link keys, and the request follows on the same stream. A datagram
// that cannot be opened is lost, but its refusal brings the link key for the next one.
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
  void set_sender(const Address& from, const wire::Sealer& sealer) { sender_ = {from, sealer}; }
  wire::Seal seal_for(const Address& to);
  // False: it has the permanent key, which its sender no longer uses.
  bool accepts(const wire::Sealer& sealer, wire::Binding binding);
  // The packet for the sender of a datagram that was not opened or accepted. Empty: it gets none.
  ByteView refusal_for(Time now, const Address& source);
  // For a datagram that was not opened. Otherwise an operator would look for a network failure.
  std::optional<Warning> warning_of_old_member(Time now, const Address& from);
  // False: the datagram is no refusal.
  bool take_refusal(Time now, const Address& source, ByteView datagram);
  // False: it comes from the address of another member.
  bool fits_address(const Address& from, const wire::Record& sender) const;

  // Makes the first frame of a stream. False: it cannot be sealed.
  bool seal_request(const component::Outbox::Request& request, ByteView message, Streams::Link& link, Bytes& frame);
  wire::Seal seal_for_answer(StreamId stream);

  struct Step {
    enum What : std::uint8_t { deliver, wait, close } what = deliver;
    std::string why{};  // it is closed
    component::RequestError error = component::RequestError::identity;
  };
  Step on_event(Time now, const Streams::Event& event);

 private:
  MemberId member_at(const Address& place) const;
  Bytes hello();
  // Also binds the stream's answer to this request.
  bool seal_request_for(wire::Seal seal, ByteView message, Streams::Link& link, Bytes& frame);
  wire::IdentityHello refusal_of(const wire::IdentityHello& theirs) const;
  // Returns the sender's key if it is valid.
  wire::KeyId take_hello(const wire::IdentityHello& hello);
  Step answer_hello(StreamId stream, const wire::IdentityHello& theirs);
  Step on_hello_answer(StreamId stream, const wire::IdentityHello& theirs);
  Step write_clear(StreamId stream, ByteView message);
  Step write(StreamId stream, ByteView frame);

  trust::Keys& keys_;
  const table::MemberTable& members_;
  const wire::Envelope& envelope_;
  Streams& streams_;
  Scratch& scratch_;
  struct Sender {
    Address address;
    wire::Sealer sealer;
  } sender_;
  Time next_warning_{};
  component::SourceBudget hellos_{400, 100};
  component::SourceBudget refusals_sent_{400, 100};
  component::SourceBudget refusals_read_{400, 100};
};

}  // namespace hearsay::engine
