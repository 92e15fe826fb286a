#include "services/events/events.h"

#include <algorithm>

#include "base/hash.h"
#include "wire/events.h"
#include "wire/memberlist.h"
#include "wire/state.h"

namespace hearsay::services {

using component::Context;
using wire::HearsayType;

namespace {

// The query "do you have this event?", with its time and hash, u64 each.
constexpr std::string_view kHeardQuery = "_hearsay_event";

std::uint64_t hash_of(const wire::UserEvent& event) { return services::hash_of(event.name, event.payload); }

// The message for a packet; empty: it is too large.
Bytes packet_of(const Context& context, const wire::UserEvent& event) {
  Bytes message{static_cast<std::uint8_t>(wire::Type::user)};
  base::ByteWriter writer(message);
  wire::encode(writer, event);
  if (message.size() > context.rumors.message_bytes_max()) message.clear();
  return message;
}

std::size_t bytes_of_event(const wire::UserEvent& event) { return event.name.size() + event.payload.size(); }

bool is_serf_agent_up(const Context& context) {
  return std::ranges::any_of(context.members.order(), [&](MemberId id) {
    return table::is_up(context.members.row(id).verdict) && context.members.row(id).is_plain;
  });
}

bool is_from_other_zone(const Context& context, const Address& from) {
  bool is_far = false;
  context.members.for_each_at(from, [&](MemberId id) { is_far |= context.members.is_far(id); });
  return is_far;
}

// Returns the rumor.
Bytes offer(Context& context, const wire::UserEvent& event) {
  Bytes message;
  base::ByteWriter writer(message);
  const auto bytes = static_cast<std::uint32_t>(bytes_of_event(event));
  wire::encode(writer, HearsayType::event_offer, wire::EventName{event.time, hash_of(event), bytes});
  context.rumors.push(broadcast::RumorClass::user_event, broadcast::Audience::hearsay, {}, message);
  return message;
}

Bytes signed_part(const wire::UserEvent& event) {
  Bytes bytes;
  base::ByteWriter writer(bytes);
  wire::encode(writer, wire::UserEvent{event.time, event.name, event.payload});
  return bytes;
}

UserEvent notice_of(const wire::UserEvent& event) {
  return {event.time, std::string(event.name), std::string(as_text(event.payload)), event.coalesce};
}

}  // namespace

// ---- our own events ----

void Events::on_command(Context& context, CommandId id, const FireEvent& event) {
  if (auto error = fault_of_event_name(event.name)) {
    refuse(context, id, *std::move(error));
  } else if (knows_clock_ || context.members.up() < 2) {
    throttle(context, {id, event});
  } else if (fires_.size() >= kFiresMax) {
    refuse(context, id,
           {Errc::wrong_state, "this node has just joined, and does not know the time of events yet",
            "try again in a moment"});
  } else {
    fires_.push_back({id, event});
    clock_due_ = std::min(clock_due_, context.after(kClockPatience));
    tick_ = context.now.steady;
  }
}

void Events::throttle(Context& context, Fire wanted) {
  const std::size_t bytes = wanted.event.name.size() + wanted.event.payload.size();
  const std::size_t most = context.config.events.bytes_max;
  if (bytes > most) {
    return refuse(
        context, wanted.id,
        {Errc::too_large,
         "name and payload take " + std::to_string(bytes) + " bytes, and " + std::to_string(most) + " fit",
         "send less, for example where the rest can be read, or raise events.bytes_max on all members"});
  }
  if (auto error = validate_load(context)) return refuse(context, wanted.id, *std::move(error));
  const auto due = context.members.up() > 1 ? throttle_.reserve(context, bytes) : context.now.steady;
  if (!due) {
    return refuse(
        context, wanted.id,
        {Errc::wrong_state, "the cluster has more or larger events than its members can fetch in time",
         throttle_.is_slowed_by_old_zone()
             ? "wait up to 15 s; only 8 events or 4 KiB a second pass while release 0.4 runs in another zone"
             : "wait a few seconds, or send smaller events"});
  }
  ++fired_;
  wanted.due = *due;
  throttled_.push_back(std::move(wanted));
  fire_throttled(context);
}

void Events::fire_throttled(Context& context) {
  while (!throttled_.empty() && throttled_.front().due <= context.now.steady) {
    fire(context, throttled_.front());
    throttled_.erase(throttled_.begin());
  }
}

std::optional<Error> Events::validate_load(const Context& context) {
  if (auto error = too_much_news(context)) return error;
  const std::uint64_t in_gossip = context.members.near_up() > 1 ? context.rumors.whole_events().rumors : 0;
  const std::uint64_t unsent = direct_.lag(context.now.steady, clock_.reading()) + throttled_.size();
  const std::uint64_t waiting = std::max(in_gossip, unsent);
  if (waiting >= kEventTimesMax / 2) crowded_until_ = context.after(kCrowdedFor);
  // The margin is for the events that other members fire meanwhile.
  if (in_gossip >= kEventTimesMax || unsent >= kEventTimesMax * 3 / 4) {
    return Error{
        Errc::wrong_state,
        std::to_string(waiting) + " events wait to be sent, and members would drop those if later ones came first",
        "wait a moment, or send smaller events"};
  }
  if (own_pace_.allows(context.now.steady, fired_, fired_ + 1, kEventsASecond)) return std::nullopt;
  return Error{
      Errc::wrong_state,
      "this node has fired " + std::to_string(kEventsASecond) + " events within a second, which is the limit",
      "wait a moment, or put several into one"};
}

void Events::fire(Context& context, const Fire& fire) {
  const FireEvent& wanted = fire.event;
  wire::UserEvent event{clock_.tick(), wanted.name, as_bytes(wanted.payload), wanted.coalesce};
  const Bytes proof =
      context.keys != nullptr ? context.keys->prove(trust::Purpose::event, signed_part(event)) : Bytes();
  event.proof = proof;
  take(context, event);
  hand_over_.on_event(context, event.name);
  if (const Bytes packet = packet_of(context, event); !packet.empty()) {
    hand_over_.gossip(context, event.time, packet);
    direct_.add(context, event.time, packet);
  } else {
    direct_.add_offer(context, event.time, offer(context, event));
    hand_over_.on_offered(context);
    // Serf agents cannot fetch it, and 512 later ones may come before their next push/pull.
    if (pulls_.is_streaming(context.now.steady) && is_serf_agent_up(context))
      crowded_until_ = context.after(kCrowdedFor);
  }
  if (own_.size() >= kWatchableMax) own_.erase(own_.begin());
  own_[event.time] = hash_of(event);
  tell(context, event);
  done<FireEvent>(context, fire.id, {event.time, context.now.steady < crowded_until_});
}

void Events::on_command(Context& context, CommandId id, const HandOverEvents& command) {
  clock_due_ = kNever;
  for (const Fire& fire : std::exchange(fires_, {})) {
    refuse(context, fire.id,
           {Errc::wrong_state, "this node ends before it knows the time of events", "fire it at another member"});
  }
  for (const Fire& fire : std::exchange(throttled_, {}))
    refuse(context, fire.id,
           {Errc::wrong_state, "this node is stopping, so the event was not sent", "fire it at another member"});
  if (!hand_over_.is_needed(context)) return done<HandOverEvents>(context, id, {});
  hand_over_.begin(context, id, command.timeout, list_of(recent_.all()));
  hand_over_.on_time(context, rng_);
}

void Events::on_command(Context& context, CommandId id, const SkipMissedEvents& /*command*/) {
  is_new_ = true;
  done<SkipMissedEvents>(context, id, {});
}

void Events::on_command(Context& context, CommandId id, const ResumeEvents& last) {
  since_ = last.since;
  is_new_ = last.is_new;
  clock_.learn(context.now.steady, since_, true);  // the saved time may be from before the join
  for (const UserEvent& waited : last.waiting) {
    const wire::UserEvent event{waited.time, waited.name, as_bytes(waited.payload), waited.coalesce};
    clock_.follow(event.time);
    take(context, event);
    UserEvent notice = notice_of(event);
    notice.from = waited.from;
    delivery_.take(context, std::move(notice));
  }
  done<ResumeEvents>(context, id, {});
}

// ---- which members have an event ----

void Events::on_command(Context& context, CommandId id, const WatchEvent& watch) {
  const auto own = own_.find(watch.time);
  if (own == own_.end()) {
    return refuse(context, id,
                  {Errc::not_found, "no event of this node has the time " + std::to_string(watch.time.value),
                   "watch one of its last " + std::to_string(kWatchableMax)});
  }
  Bytes payload;
  base::ByteWriter writer(payload);
  writer.u64(watch.time.value);
  writer.u64(own->second);
  Query query{std::string(kHeardQuery), std::string(as_text(payload))};
  query.enough = watch.wanted;
  query.timeout = watch.timeout;
  registry_->on_command(context, Ask(id, std::move(query)));
}

ServiceRegistry::Reply Events::on_own_query(Context& context, std::string_view asker, std::uint64_t ticket,
                                            std::string_view name, ByteView payload) {
  if (name != kHeardQuery) return ServiceRegistry::Reply::none;
  base::ByteReader in(payload);
  const LamportTime time{in.u64().value_or(0)};
  const std::uint64_t hash = in.u64().value_or(0);
  if (skipped_.has(time, hash)) return ServiceRegistry::Reply::none;
  if (seen_.has(time, hash)) return ServiceRegistry::Reply::yes;
  if (asked_for_.size() >= kAskedForMax) asked_for_.erase(asked_for_.begin());
  asked_for_.push_back({time, hash, ticket});
  // The event is still on its way, or this node has missed it.
  if (const MemberId holder = context.members.find(asker);
      holder.valid() && !context.members.is_far(holder) && component::speaks_hearsay(context, holder)) {
    asked_for_.back().asker = context.members.address(holder);
    asked_for_.back().due = context.after(rng_.within(context.members.up() * kAskerPause));
    fetch_due_ = std::min(fetch_due_, asked_for_.back().due);
  } else if (knows_clock_) {
    tick_ = std::min(tick_, context.after(kAskAgain));
  }
  return ServiceRegistry::Reply::later;
}

void Events::fetch_asked_for(Context& context) {
  fetch_due_ = kNever;
  for (AskedFor& asked : asked_for_) {
    if (context.now.steady < asked.due) {
      fetch_due_ = std::min(fetch_due_, asked.due);
      continue;
    }
    asked.due = kNever;
    if (clock_.witness(context.now.steady, asked.time) && !seen_.knows(asked.time, asked.hash, clock_.reading()))
      fetches_.on_offer(context, asked.asker, {asked.time, asked.hash});
  }
}

bool Events::tells_on(Context& context) {
  if (services::tells_on(context)) return true;
  crowded_until_ = context.after(kCrowdedFor);
  return false;
}

void Events::fire_waiting(Context& context) {
  clock_due_ = kNever;
  for (Fire& fire : std::exchange(fires_, {})) throttle(context, std::move(fire));
}

// ---- events of others ----

bool Events::is_permitted(Context& context, const wire::UserEvent& event) {
  if (context.keys == nullptr) return true;
  const std::pair id(event.time, hash_of(event));
  if (seen_.knows(id.first, id.second, clock_.reading()) && !unsigned_.contains(id)) return true;
  const wire::Record* author = context.keys->author(trust::Purpose::event, signed_part(event), event.proof);
  if (author != nullptr && context.keys->permits(*author, {trust::Resource::event, event.name}) &&
      context.keys->is_confirmed(context.now.steady, *author))
    return true;
  look_again(context);  // its certificate may be on the way
  return false;
}

// Others would refuse these events, so the lists would never become equal.
void Events::on_identities_changed(Context& context) {
  if (context.keys == nullptr) return;
  recent_.retain([&](std::string_view name, ByteView proof) {
    const wire::Record* author = context.keys->author(proof);
    return author != nullptr && trust::allows(author->role, {trust::Resource::event, name});
  });
}

bool Events::take(Context& context, const wire::UserEvent& event) {
  const std::uint64_t hash = hash_of(event);
  if (!event.proof.empty() && unsigned_.erase({event.time, hash}) > 0)
    recent_.add(event, context.config.events.bytes_max);
  if (!seen_.is_new(event.time, hash, clock_.reading())) return false;
  if (context.keys == nullptr || !event.proof.empty()) {
    recent_.add(event, context.config.events.bytes_max);
  } else {
    unsigned_.emplace(event.time, hash);
  }
  if (!pace_.allows(context.now.steady, clock_.reading().value, clock_.reading().value, kEventsASecond))
    crowded_until_ = context.after(kCrowdedFor);
  wake(context);
  if (event.time >= since_) pulls_.on_event(context, bytes_of_event(event));
  fetches_.on_event(context, event.time, hash);
  direct_.measure_load(context, bytes_of_event(event) + event.proof.size());
  gaps_.on_event(event.time);
  count_missed_before(context, oldest_time());
  const bool is_skipped = event.time < since_;
  if (is_skipped) skipped_.is_new(event.time, hash, clock_.reading());
  std::erase_if(asked_for_, [&](const AskedFor& asked) {
    if (asked.time != event.time || asked.hash != hash) return false;
    AnswerQuery answer{asked.ticket, std::nullopt};
    if (!is_skipped) answer.payload.emplace();
    registry_->on_command(context, Ask(CommandId{}, std::move(answer)));
    return true;
  });
  return true;
}

void Events::tell(Context& context, const wire::UserEvent& event) {
  if (event.time < since_) return;
  UserEvent notice = notice_of(event);
  if (const wire::Record* author = context.keys != nullptr ? context.keys->author(event.proof) : nullptr)
    notice.from = author->name;
  delivery_.take(context, std::move(notice));
}

bool Events::on_message(Context& context, const Origin& origin, HearsayType type, ByteView body) {
  if (type == HearsayType::event_view) {
    const auto view = wire::decode_event_view(body);
    if (readable(context, view) == nullptr) return false;
    if (const MemberId sender = sender_of(context, origin, view->sender); sender.valid()) {
      on_view(context, sender, *view);
      learn(context, origin, view->time);
    }
    return false;
  }
  if (!component::vouches(context, origin)) {
    context.counters.add(Count::dropped_unexpected);
    return false;
  }
  if (type == HearsayType::event_offer || type == HearsayType::event_wanted) {
    const auto event = wire::decode_event_name(body);
    if (readable(context, event) == nullptr) return false;
    if (type == HearsayType::event_wanted)
      return wire::EventPull::begins_with(*event) ? on_pull(context, origin, body)
                                                  : on_wanted(context, origin, *event);
    on_offer(context, origin, *event);
    return false;
  }
  const auto decoded = wire::decode_serf(body);
  if (readable(context, decoded) == nullptr) return false;
  if (const auto* event = std::get_if<wire::UserEvent>(&*decoded); event != nullptr) {
    // First, because an event that is refused must not move the clock, and so make other events look old.
    if (!is_permitted(context, *event)) return false;
    if (!clock_.witness(context.now.steady, event->time)) {
      context.counters.add(Count::dropped_malformed);
    } else if (take(context, *event)) {
      context.counters.add(Count::user_events);
      throttle_.add(context, bytes_of_event(*event));
      hand_over_.on_event(context, event->name);
      // An event from a stream was meant only for this node.
      if (!origin.verbatim.empty() && tells_on(context))
        context.rumors.push(broadcast::RumorClass::user_event, broadcast::Audience::all, {}, origin.verbatim);
      if (!origin.verbatim.empty() && is_from_other_zone(context, origin.from))
        direct_.add(context, event->time, origin.verbatim);
      tell(context, *event);
    }
    return false;
  }
  const auto* list = std::get_if<wire::SerfPushPull>(&*decoded);
  if (type != HearsayType::event_list || list == nullptr || !origin.is_stream()) {
    context.counters.add(Count::dropped_unexpected);
    return false;
  }
  return on_list(context, origin, *list);
}

void Events::on_offer(Context& context, const Origin& origin, const wire::EventName& event) {
  if (!clock_.witness(context.now.steady, event.time)) return context.counters.add(Count::dropped_malformed);
  if (origin.is_stream() || seen_.knows(event.time, event.hash, clock_.reading())) return;
  if (event.bytes > context.config.events.bytes_max) return context.counters.add(Count::dropped_events);
  fetches_.on_offer(context, origin.from, event);
}

bool Events::on_wanted(Context& context, const Origin& origin, const wire::EventName& event) {
  auto found = recent_.find(event.time, event.hash);
  if (!origin.is_stream() || origin.answers_us() || found.empty()) return false;
  context.out.answer(origin.stream, wire::OnStream{list_of(std::move(found))});
  return true;
}

void Events::merge(Context& context, const Origin& origin, LamportTime time,
                   const std::vector<wire::SerfEvents>& events) {
  learn(context, origin, time);
  const auto& members = context.members;
  const bool from_afar = members.zones().is_on() && std::ranges::none_of(members.nearby(), [&](MemberId id) {
                           return same_ip(members.address(id), origin.from);
                         });
  for (const auto& slot : events) {
    for (const auto& event : slot.events) {
      // Serf's list does not say which events allow coalescing.
      const wire::UserEvent message{slot.time, event.name, event.payload,
                                    delivery_.coalesces(context.now.steady, std::string(event.name)), event.proof};
      if (is_permitted(context, message) && clock_.witness(context.now.steady, message.time) &&
          take(context, message))
        hear(context, message, from_afar);
    }
  }
}

void Events::hear(Context& context, const wire::UserEvent& event, bool from_afar) {
  context.counters.add(Count::user_events);
  if (event.time >= since_) {
    throttle_.add(context, bytes_of_event(event));
    hand_over_.on_event(context, event.name);
  }
  const Bytes packet = packet_of(context, event);
  if (packet.empty()) {
    if (tells_on(context)) offer(context, event);
  } else if (from_afar && event.time >= since_ && tells_on(context)) {
    // Our whole zone has missed it.
    context.rumors.push(broadcast::RumorClass::user_event, broadcast::Audience::all, {}, packet);
  }
  tell(context, event);
}

void Events::learn(Context& context, const Origin& origin, LamportTime time) {
  if (time.value == 0) return;
  if (!clock_.learn(context.now.steady, time, origin.answers_us()))
    return context.counters.add(Count::dropped_malformed);
  recent_.drop_before(oldest_time());  // otherwise the lists would never become equal
  if (is_new_) gaps_.skip_to(time);
  if (std::exchange(is_new_, false) && !context.config.events.replay) since_ = std::max(since_, time);
  if (!std::exchange(knows_clock_, true)) fire_waiting(context);
}

// ---- time ----

void Events::on_time(Context& context) {
  // Without any answer, there is no member that would take our events for old ones.
  if (context.now.steady >= clock_due_) fire_waiting(context);
  if (context.now.steady >= fetch_due_) fetch_asked_for(context);
  delivery_.on_time(context);
  hand_over_.on_time(context, rng_);
  direct_.on_time(context, recent_, clock_.reading());
  gaps_.on_time(context);
  fire_throttled(context);
  pulls_.on_time(context, rng_, seen_, std::max(since_, oldest_time()));
  if (context.now.steady >= tick_) on_tick(context);
}

// ---- reading ----

std::vector<wire::SerfEvents> Events::for_push_pull(const Context& context) const {
  if (!pulls_.is_streaming(context.now.steady) || !is_serf_agent_up(context)) return recent();
  return recent_.answer({}, kSerfEventBytesMax, context.config.limits.stream_bytes_max / 4);
}

std::vector<UserEvent> Events::read(const ReadEvents& /*all*/, Time /*now*/) const {
  std::vector<UserEvent> all;
  for (const auto& slot : recent_.all()) {
    for (const auto& event : slot.events) {
      all.push_back(notice_of({slot.time, event.name, event.payload, false}));
      all.back().skipped =
          slot.time < since_ && skipped_.has(slot.time, services::hash_of(event.name, event.payload));
    }
  }
  return all;
}

EventProgress Events::read(const ReadEventProgress& /*question*/, Time /*now*/) const {
  EventProgress progress{since_, is_new_};
  delivery_.fill(progress);
  return progress;
}

void Events::fill(NodeInfo& info) const {
  info.services.emplace_back(EventFigures{clock_.reading(), static_cast<std::uint32_t>(recent_.size())});
}

void Events::hash(component::HashArchive& archive) {
  archive(rng_, clock_, seen_, recent_, fetches_, delivery_, knows_clock_, since_, clock_due_, fetch_due_, tick_,
          latest_, quiet_, fired_, own_pace_, pace_, crowded_until_, exchange_, exchange_after_, exchange_pause_,
          hand_over_, is_new_, skipped_, pulls_, throttle_, direct_, gaps_);
}

}  // namespace hearsay::services
