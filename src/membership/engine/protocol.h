// The interface of a membership protocol: what the router needs from the components by which nodes learn of each
// other. A node runs one protocol (Config::family); the components of the other one are not created.
//
// A protocol constructs its components, polls them and offers them outcomes in the order of its header.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "hearsay/command.h"
#include "hearsay/node.h"
#include "membership/component/archive.h"
#include "membership/component/context.h"
#include "membership/component/sleeper.h"
#include "membership/crash/detector.h"
#include "membership/engine/notices.h"
#include "membership/engine/streams.h"
#include "membership/engine/unread.h"
#include "services/inquiry.h"
#include "services/services.h"
#include "wire/envelope.h"
#include "wire/memberlist.h"

namespace hearsay::engine {

// What the router owns and both protocols use. All of it outlives the protocol.
struct Shared {
  const Config& config;
  Counters& counters;
  wire::Envelope& envelope;
  table::MemberTable& members;
  component::Outbox& out;
  Notices& notices;
  services::Services& services;
  component::Sleeper<crash::Detector>& crash;
  component::Sleeper<services::Inquiry>& inquiry;
  const Unread& unread;
};

// Handles messages that both protocols carry: those of services and of the crash detector, and evidence for
// verdicts. Returns false if it is another message. `answered`: a request on a stream has been answered.
bool route_service(const Shared& shared, component::Context& context, const component::Origin& origin,
                   wire::HearsayType type, ByteView body, bool& answered);

class MembershipProtocol {
 public:
  using Context = component::Context;
  using Origin = component::Origin;
  using Drain = std::function<void()>;

  virtual ~MembershipProtocol() = default;

  virtual void start(Context& context) = 0;
  // What our pings and acks carry for other hearsay nodes; may be empty.
  virtual ByteView extension() { return {}; }

  // One message of a datagram, beginning with its type byte.
  virtual void on_message(Context& context, Origin& origin, ByteView message) = 0;
  // All messages of a datagram from this address have been processed.
  virtual void on_packet(Context& /*context*/, const Address& /*from*/) {}
  // A datagram from this address named another cluster, and is not read.
  virtual void on_outsider(Context& context, const Address& from) = 0;
  // A peer's request on a stream. Returns false if it gets no answer, so that the stream can be closed.
  virtual bool on_request(Context& context, const Origin& origin, const wire::StreamMessage& message) = 0;
  // A peer's answer to a request of ours. If it does not answer the request, returns the reason.
  virtual std::optional<std::string> on_answer(Context& context, const Origin& origin,
                                               const wire::StreamMessage& message) = 0;
  virtual void on_stream_end(Context& context, StreamId stream, const std::string& why, component::StreamEnd how,
                             component::RequestError error) = 0;
  virtual void on_reply(Context& context, CallId call, const Reply& reply) = 0;
  virtual void on_outcome(Context& context, const component::Outcome& outcome) = 0;
  // This member is known from the start (Resources::known). Its outcome has been offered already.
  virtual void on_known(Context& /*context*/, MemberId /*member*/) {}
  virtual void on_probe(Context& /*context*/, const component::ProbeReport& /*report*/) {}
  // This process was paused for `length`.
  virtual void on_pause(Context& context, Duration length) = 0;
  virtual void on_time(Context& context, const Drain& drain) = 0;
  virtual Time next_deadline() const = 0;
  // All components have heard of an outcome.
  virtual void after_outcome(Context& /*context*/) {}
  // An input has been processed, and its actions are complete.
  virtual void on_input_end(const Context& /*context*/) {}
  // Why this node has to stop; empty if it can go on.
  virtual std::string_view must_stop() const { return {}; }

  virtual bool is_leaving() const = 0;
  // Returns false if the command cannot run. Its end has been reported then.
  virtual bool accepts(Context& context, const hearsay::Join& join) const = 0;
  // Returns to the cluster after a leave. Errors: wrong_state; then nothing has changed.
  virtual Result<void> come_back(Context& context) = 0;
  // REQUIRES: accepts(context, join). `quiet`: the node does this on its own.
  virtual void join(Context& context, const hearsay::Join& join, bool quiet) = 0;
  // With a gateway of another zone. Only the swim protocol has zones.
  virtual void exchange_tables(Context& /*context*/, MemberId /*peer*/) {}
  virtual void on_zone_changed(Context& /*context*/) {}
  virtual void leave(Context& context, CommandId id) = 0;
  // The process is about to end without a leave.
  virtual void on_shutdown(Context& /*context*/) {}
  // Publishes other tags. Errors: wrong_state; then nothing has changed.
  virtual Result<void> set_meta(Context& context, Bytes meta) = 0;
  virtual void manage_keys(Context& context, const hearsay::ManageKeys& command) = 0;
  virtual void why(Context& context, const hearsay::Why& command) = 0;
  virtual std::optional<Error> force_leave(Context& context, std::string_view name, bool prune) = 0;
  virtual void on_reconfigured(Context& context) = 0;

  virtual void fill(NodeInfo& info) const = 0;
  virtual void hash(component::HashArchive& archive) = 0;
};

}  // namespace hearsay::engine
