#include "services/services.h"

#include <algorithm>

#include "membership/component/subject.h"
#include "services/identity/service.h"

namespace hearsay::services {

Services::Services(const Config& config, const base::Rng& rng) {
  for (const Entry& entry : all()) {
    if (!entry.is_on(config)) continue;
    slots_.push_back({&entry, entry.make(config, rng.fork(entry.name))});
    Service* service = slots_.back().service.get();
    if (auto* queries = dynamic_cast<Queries*>(service)) queries_ = queries;
    if (auto* events = dynamic_cast<Events*>(service)) {
      events_ = events;
      events_slot_ = slots_.size() - 1;
    }
    if (const auto told = service->ack_payload(); !told.plain.empty()) in_acks_ = told;
    const Messages& messages = entry.messages;
    if (messages.first == wire::HearsayType{}) continue;
    for (auto type = static_cast<std::size_t>(messages.first); type <= static_cast<std::size_t>(messages.last);
         ++type)
      of_type_[type] = static_cast<std::uint8_t>(slots_.size());
    for (const wire::HearsayType type : messages.of_serf) {
      if (type != wire::HearsayType{})
        of_type_[static_cast<std::size_t>(type)] = static_cast<std::uint8_t>(slots_.size());
    }
  }
  for (const Slot& slot : slots_) slot.service->meet(*this);
}

template <class Work>
auto Services::let(Context& context, std::size_t place, Work work) {
  Slot& slot = slots_[place];
  slot.asked = false;
  const component::Outbox::Working working(context.out, static_cast<component::Owner>(place + 1));
  return work(*slot.service);
}

Services::FoundHandler Services::find_handler(const std::type_info& type) const {
  const auto find_by = [this](auto matches) -> FoundHandler {
    for (std::size_t slot = 0; slot < slots_.size(); ++slot) {
      for (const Handler& handler : slots_[slot].entry->handlers) {
        if (matches(*handler.type)) return {&handler, slot};
      }
    }
    return {};
  };
  // Comparing two types compares their names, which takes longer than most reads. That is needed only if the
  // caller is in another shared object, and has its own copy of the type.
  const FoundHandler found = find_by([&](const std::type_info& handled) { return &handled == &type; });
  return found.handler != nullptr ? found : find_by([&](const std::type_info& handled) { return handled == type; });
}

void Services::on_command(Context& context, const Ask& ask) {
  const FoundHandler found = find_handler(ask.what.type());
  if (found.handler != nullptr && found.handler->command != nullptr)
    return let(context, found.slot, [&](Service& service) { found.handler->command(service, context, ask); });
  refuse(context, ask.id,
         {Errc::wrong_state, "no service of this node takes this command",
          "switch the service on (docs/operating.md)"});
}

void Services::on_command(Context& context, const Withdraw& withdraw) {
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    if (!let(context, i, [&](Service& service) { return service.on_withdraw(context, withdraw.command); }))
      continue;
    refuse(context, withdraw.command, {Errc::wrong_state, "it was withdrawn", {}});
    context.out.notify({context.now, CommandDone{withdraw.id, 0, {}}});
    return;
  }
  refuse(context, withdraw.id, {Errc::not_found, "no such command waits", "it has ended already"});
}

ServiceRegistry::Reply Services::on_own_query(Context& context, std::string_view asker, std::uint64_t ticket,
                                              std::string_view name, ByteView payload) {
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    const Reply reply = let(
        context, i, [&](Service& service) { return service.on_own_query(context, asker, ticket, name, payload); });
    if (reply != Reply::none) return reply;
  }
  return Reply::none;
}

void Services::on_first_values(Context& context, std::string_view member, MemberId peer) {
  for (std::size_t i = 0; i < slots_.size(); ++i)
    let(context, i, [&](Service& service) { service.on_first_values(context, member, peer); });
}

void Services::on_published(Context& context, std::string_view member, const std::vector<std::string>& keys) {
  for (std::size_t i = 0; i < slots_.size(); ++i)
    let(context, i, [&](Service& service) { service.on_published(context, member, keys); });
}

void Services::on_kv_changed(Context& context, const std::vector<std::string>& keys) {
  for (std::size_t i = 0; i < slots_.size(); ++i)
    let(context, i, [&](Service& service) { service.on_kv_changed(context, keys); });
}

Copy Services::copy_from(Context& context, MemberId peer) {
  Copy result = Copy::complete;
  // Backwards, so that the keys come first: their transfer waits for the certificates that the others need, too.
  for (std::size_t i = slots_.size(); i-- > 0;) {
    const Copy copy = let(context, i, [&](Service& service) { return service.copy_from(context, peer); });
    if (copy != Copy::complete && copy != Copy::partial) return copy;
    if (copy == Copy::partial) result = copy;
  }
  return result;
}

void Services::forget_copies() {
  for (auto& slot : slots_) slot.service->forget_copy();
}

std::any Services::read(const std::any& question, Time now) const {
  const FoundHandler found = find_handler(question.type());
  if (found.handler == nullptr || found.handler->question == nullptr) return {};
  return found.handler->question(*slots_[found.slot].service, question, now);
}

bool Services::on_message(Context& context, const Origin& origin, wire::HearsayType type, ByteView body,
                          bool& done) {
  const std::uint8_t slot = of_type_[static_cast<std::size_t>(type)];
  done = slot != 0 &&
         let(context, slot - 1u, [&](Service& service) { return service.on_message(context, origin, type, body); });
  return slot != 0;
}

bool Services::on_serf(Context& context, const Origin& origin, ByteView payload, bool& done) {
  if (payload.empty() || payload[0] >= 0x100 - wire::kOfSerf) return false;
  return on_message(context, origin, static_cast<wire::HearsayType>(wire::kOfSerf + payload[0]), payload, done);
}

void Services::merge_events(Context& context, const Origin& origin, LamportTime time,
                            const std::vector<wire::SerfEvents>& told) {
  let(context, events_slot_, [&](Service& /*events*/) { events_->merge(context, origin, time, told); });
}

bool Services::on_answer(Context& context, component::Owner owner, const Origin& origin, ByteView payload) {
  if (payload.size() < 2 || payload[0] != wire::kHearsayUserType || of_type_[payload[1]] != owner) {
    context.counters.add(Count::dropped_unexpected);
    return false;
  }
  bool done = false;
  on_message(context, origin, static_cast<wire::HearsayType>(payload[1]), payload.subspan(2), done);
  return done;
}

void Services::on_stream_end(Context& context, component::Owner owner, StreamId stream, const std::string& why) {
  let(context, owner - 1u, [&](Service& service) { service.on_stream_end(context, stream, why); });
}

void Services::on_declined(Context& context, component::Owner owner, StreamId stream, const std::string& why) {
  let(context, owner - 1u, [&](Service& service) { service.on_declined(context, stream, why); });
}

void Services::on_connect_end(Context& context, component::Owner owner, StreamId stream, component::StreamEnd how) {
  let(context, owner - 1u, [&](Service& service) { service.on_connect_end(context, stream, how); });
}

void Services::on_resolved(Context& context, CallId call, const Resolved& resolved) {
  for (std::size_t i = 0; i < slots_.size(); ++i)
    let(context, i, [&](Service& service) { service.on_resolved(context, call, resolved); });
}

void Services::on_outcome(Context& context, const component::Outcome& outcome) {
  if (component::is_overtaken(context, outcome)) return;
  for (std::size_t i = 0; i < slots_.size(); ++i)
    let(context, i, [&](Service& service) { service.on_outcome(context, outcome); });
}

void Services::on_probe(Context& context, const component::ProbeReport& report) {
  for (std::size_t i = 0; i < slots_.size(); ++i)
    let(context, i, [&](Service& service) { service.on_probe(context, report); });
}

void Services::compare_with(Context& context, MemberId peer) {
  for (std::size_t i = 0; i < slots_.size(); ++i)
    let(context, i, [&](Service& service) { service.compare_with(context, peer); });
}

void Services::on_zone_changed(Context& context) {
  for (std::size_t i = 0; i < slots_.size(); ++i)
    let(context, i, [&](Service& service) { service.on_zone_changed(context); });
}

trust::Keys* Services::open_identity(const Config& config, const Resources& resources) {
  for (const Slot& slot : slots_) {
    if (auto* service = dynamic_cast<identity::IdentityService*>(slot.service.get()))
      return service->open(config, resources);
  }
  return nullptr;
}

void Services::on_identities_changed(Context& context) {
  for (std::size_t i = 0; i < slots_.size(); ++i)
    let(context, i, [&](Service& service) { service.on_identities_changed(context); });
}

void Services::on_time(Context& context) {
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    if (context.now.steady >= next_of(slots_[i]))
      let(context, i, [&](Service& service) { service.on_time(context); });
  }
}

Time Services::next_of(Slot& slot) {
  if (!std::exchange(slot.asked, true)) slot.next = slot.service->next_deadline();
  return slot.next;
}

Time Services::next_deadline() {
  Time next = kNever;
  for (Slot& slot : slots_) next = first_of(next, next_of(slot));
  return next;
}

void Services::on_reconfigured(const Config& config) {
  for (Slot& slot : slots_) {
    slot.asked = false;
    slot.service->on_reconfigured(config);
  }
}

void Services::fill(NodeInfo& info) const {
  for (const Slot& slot : slots_) slot.service->fill(info);
}

void Services::hash(component::HashArchive& archive) {
  for (Slot& slot : slots_) slot.service->hash(archive);
}

}  // namespace hearsay::services
