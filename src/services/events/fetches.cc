#include "services/events/fetches.h"

#include <algorithm>

#include "wire/state.h"

namespace hearsay::services {

using component::Context;

void Fetches::on_offer(Context& context, const Address& holder, const wire::EventName& event) {
  auto wanted = std::ranges::find_if(wanted_, [&](const Wanted& fetch) {
    return fetch.event.time == event.time && fetch.event.hash == event.hash;
  });
  if (wanted == wanted_.end()) {
    const auto of_one = std::ranges::count_if(wanted_, [&](const Wanted& fetch) {
      return fetch.from == holder || std::ranges::contains(fetch.holders, holder);
    });
    if (wanted_.size() >= kWantedMax || static_cast<std::size_t>(of_one) >= kWantedOfOneMax)
      return context.counters.add(Count::dropped_events);
    wanted = wanted_.insert(wanted, {event, {}});
  }
  if (wanted->holders.size() < kFetchHoldersMax && wanted->from != holder &&
      !std::ranges::contains(wanted->holders, holder))
    wanted->holders.push_back(holder);
  fetch(context);
}

void Fetches::fetch(Context& context) {
  auto running = std::ranges::count_if(wanted_, [](const Wanted& fetch) { return fetch.stream.value != 0; });
  for (Wanted& wanted : wanted_) {
    if (static_cast<std::size_t>(running) >= kFetchesMax) return;
    if (wanted.stream.value != 0) continue;
    const auto holder =
        std::ranges::find_if(wanted.holders, [this](const Address& address) { return !is_busy(address); });
    if (holder == wanted.holders.end()) continue;
    Bytes message;
    base::ByteWriter writer(message);
    wire::encode(writer, wire::HearsayType::event_wanted, wanted.event);
    wanted.from = *holder;
    wanted.stream = context.out.request(wanted.from, context.after(context.config.swim.stream_timeout),
                                        wire::OnStream{ByteView(message).subspan(1)});
    wanted.holders.erase(holder);
    ++running;
  }
}

bool Fetches::is_busy(const Address& holder) const {
  return std::ranges::any_of(wanted_,
                             [&](const Wanted& fetch) { return fetch.stream.value != 0 && fetch.from == holder; });
}

void Fetches::on_event(Context& context, LamportTime time, std::uint64_t hash) {
  if (std::erase_if(wanted_,
                    [&](const Wanted& fetch) { return fetch.event.time == time && fetch.event.hash == hash; }) > 0)
    fetch(context);
}

bool Fetches::opened(StreamId stream) const { return std::ranges::contains(wanted_, stream, &Wanted::stream); }

bool Fetches::on_stream_end(Context& context, StreamId stream) {
  const auto wanted = std::ranges::find(wanted_, stream, &Wanted::stream);
  wanted->stream = {};
  const bool may_come = !wanted->holders.empty();
  if (!may_come) wanted_.erase(wanted);
  fetch(context);
  return may_come;
}

}  // namespace hearsay::services
