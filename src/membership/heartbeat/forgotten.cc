#include "membership/heartbeat/forgotten.h"

#include <algorithm>

namespace hearsay::heartbeat {

using component::Context;

bool Forgotten::add(const Context& context, const wire::ForgottenMember& member) {
  const auto [name, generation, has_left] = member;
  const auto known = std::ranges::find(records_, name, &Record::name);
  if (known != records_.end()) {
    if (known->generation >= generation) return false;
    records_.erase(known);
  }
  if (records_.size() >= kForgottenMax) records_.erase(records_.begin());
  records_.push_back({std::string(name), generation, context.now.steady, has_left});
  return true;
}

std::optional<Incarnation> Forgotten::life_of(std::string_view name) const {
  const auto known = std::ranges::find(records_, name, &Record::name);
  if (known == records_.end()) return std::nullopt;
  return known->generation;
}

void Forgotten::tell_again(const Context& context, std::string_view name) {
  const auto known = std::ranges::find(records_, name, &Record::name);
  if (known != records_.end()) known->since = context.now.steady;
}

std::size_t Forgotten::tell(const Context& context, std::size_t room_bytes, wire::Heartbeat& message) {
  std::size_t used = 0;
  for (std::size_t looked = 0; looked < records_.size() && message.forgotten.size() < kForgottenTold; ++looked) {
    if (next_ >= records_.size()) next_ = 0;
    const Record& record = records_[next_];
    if (context.now.steady - record.since <= context.config.swim.gossip_to_the_dead) {
      const wire::ForgottenMember told{record.name, record.generation, record.has_left};
      const std::size_t bytes =
          encoded_bytes(told) + (used == 0 ? wire::kHeartbeatSectionBytes : 0);  // for has_left
      if (used + bytes > room_bytes) return used;
      used += bytes;
      message.forgotten.push_back(told);
    }
    ++next_;
  }
  return used;
}

void Forgotten::drop_old(const Context& context) {
  const Duration kept = context.config.serf.forget_after + context.config.swim.gossip_to_the_dead;
  std::erase_if(records_, [&](const Record& record) { return context.now.steady - record.since > kept; });
}

}  // namespace hearsay::heartbeat
