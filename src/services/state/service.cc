#include "services/state/service.h"

#include <algorithm>

#include "wire/state.h"

namespace hearsay::services {

using wire::HearsayType;

std::optional<NodeState> StateService::read(const ReadState& question, Time now) const {
  const auto* owner = sync_.store().find(question.member);
  if (owner == nullptr || owner->state.empty()) return std::nullopt;
  return sync_.store().read(*owner, now, question.keys);
}

std::vector<NodeState> StateService::read(const ReadStates& question, Time now) const {
  std::vector<NodeState> all;
  for (const auto& [hash, owner] : sync_.store().owners()) {
    if (!owner.state.empty()) all.push_back(sync_.store().read(owner, now, question.keys));
  }
  std::ranges::sort(all, {}, &NodeState::member);
  return all;
}

bool StateService::on_message(Context& context, const Origin& origin, HearsayType type, ByteView body) {
  switch (type) {
    case HearsayType::state_hash:
      return from_member(context, origin, wire::decode_state_hash(body));
    case HearsayType::state_digests: {
      const auto digests = wire::decode_state_digests(body);
      if (!origin.is_stream()) return from_member(context, origin, digests);
      return readable(context, digests) != nullptr && sync_.on_request(context, origin, *digests);
    }
    case HearsayType::state_deltas: {
      const auto deltas = wire::decode_state_deltas(body);
      if (readable(context, deltas) == nullptr) return false;
      sync_.on_message(context, origin, *deltas);
      return origin.answers_us();
    }
    case HearsayType::state_question:
      if (const auto question = wire::decode_state_question(body); readable(context, question) != nullptr)
        sync_.on_message(context, origin, *question);
      return false;
    case HearsayType::state_held:
      return from_member(context, origin, wire::decode_state_held(body));
    default:
      return from_member(context, origin, wire::decode_state_refused(body));
  }
}

void StateService::fill(NodeInfo& info) const {
  const state::Store& store = sync_.store();
  const auto others_and_us = static_cast<std::uint32_t>(store.owners().size());
  info.services.emplace_back(StateFigures{store.own().epoch().generation, store.own().version(),
                                          others_and_us - (store.own().empty() ? 1 : 0), store.bytes(),
                                          sync_.watches()});
  info.limits.push_back({"state_bytes", store.bytes(), store.limits().total_bytes_max});
  info.limits.push_back({"own_state_bytes", store.own().bytes(), store.limits().own_bytes_max});
  if (sync_.catch_up()) info.catch_ups.push_back(*sync_.catch_up());
}

}  // namespace hearsay::services
