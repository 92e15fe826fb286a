#include "membership/engine/protocol.h"

#include "wire/crash.h"

namespace hearsay::engine {

bool route_service(const Shared& shared, component::Context& context, const component::Origin& origin,
                   wire::HearsayType type, ByteView body, bool& answered) {
  if (shared.services.on_message(context, origin, type, body, answered)) return true;
  const auto tell_crash = [&](const auto& message) {
    if (component::readable(context, message) != nullptr) shared.crash->on_message(context, origin, *message);
  };
  switch (type) {
    case wire::HearsayType::evidence_request:
      component::hear(context, origin, wire::decode_evidence_request(body), *shared.inquiry);
      return true;
    case wire::HearsayType::evidence:
      component::hear(context, origin, wire::decode_evidence(body), *shared.inquiry);
      return true;
    case wire::HearsayType::tcp_probe_request:
      component::hear(context, origin, wire::decode_tcp_probe_request(body), *shared.crash);
      return true;
    case wire::HearsayType::tcp_probe_answer:
      component::hear(context, origin, wire::decode_tcp_probe_answer(body), *shared.crash);
      return true;
    case wire::HearsayType::excuse:
      tell_crash(wire::decode_excuse(body));
      return true;
    case wire::HearsayType::new_life:
      tell_crash(wire::decode_new_life(body));
      return true;
    case wire::HearsayType::doubt:
      tell_crash(wire::decode_doubt(body));
      return true;
    default:
      return false;
  }
}

}  // namespace hearsay::engine
