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

// A peer that is asked for its clock answers at once. Without an answer after this time, another one is asked.
constexpr Duration kAskAgain = std::chrono::milliseconds(200);
constexpr unsigned kAskDoublingsMax = 3;
// Members of the first release do not answer, but may be upgraded.
constexpr Duration kAskOldMembersAgain = std::chrono::seconds(30);

bool may_one_answer(const Context& context) {
  return std::ranges::any_of(context.members.order(), [&](MemberId id) {
    const table::Row& row = context.members.row(id);
    return !context.members.is_self(id) && table::is_up(row.verdict) && !row.is_plain;
  });
}

// Invalid: no member has been heard.
MemberId last_heard_peer(const Context& context) {
  MemberId last;
  Time heard{};
  for (const MemberId id : context.members.nearby()) {
    const table::Row& row = context.members.row(id);
    if (row.last_contact <= heard || context.members.is_self(id) || !table::is_up(row.verdict) ||
        !component::speaks_hearsay(context, id))
      continue;
    last = id;
    heard = row.last_contact;
  }
  return last;
}

// The query "do you have this event?", with its time and hash, u64 each.
constexpr std::string_view kHeardQuery = "_hearsay_event";

std::uint64_t hash_of(const wire::UserEvent& event) { return services::hash_of(event.name, event.payload); }

// The message for a packet; empty: it is too large.
Bytes packet_of(const Context& context, const wire::UserEvent& event) {
  Bytes message;
  base::ByteWriter writer(message);
  wire::encode(writer, event);
  // The wrapper of a user message takes one byte.
  if (message.size() + 1 > context.rumors.message_bytes_max()) message.clear();
  return message;
}

void offer(Context& context, const wire::UserEvent& event) {
  Bytes message;
  base::ByteWriter writer(message);
  const auto bytes = static_cast<std::uint32_t>(event.name.size() + event.payload.size());
  wire::encode(writer, HearsayType::event_offer, wire::EventName{event.time, hash_of(event), bytes});
  context.rumors.push(broadcast::RumorClass::user_event, broadcast::Audience::hearsay, {}, message);
}

Duration compare_pause(const Context& context) {
  return std::min(kComparePause, 10 * context.config.swim.gossip_interval);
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
  if (auto fault = fault_of_event_name(event.name)) {
    refuse(context, id, *std::move(fault));
  } else if (knows_clock_ || context.members.up() < 2) {
    fire(context, {id, event});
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

void Events::fire(Context& context, const Fire& fire) {
  const FireEvent& wanted = fire.event;
  const std::size_t bytes = wanted.name.size() + wanted.payload.size();
  const std::size_t most = context.config.events.bytes_max;
  if (bytes > most) {
    return refuse(
        context, fire.id,
        {Errc::too_large,
         "name and payload take " + std::to_string(bytes) + " bytes, and " + std::to_string(most) + " fit",
         "send less, for example where the rest can be read, or raise events.bytes_max on all members"});
  }
  if (auto fault = too_much_news(context)) return refuse(context, fire.id, *std::move(fault));
  const std::size_t waiting = context.members.near_up() > 1 ? context.rumors.whole_events().rumors : 0;
  if (waiting >= kEventTimesMax / 2) crowded_until_ = context.after(kCrowdedFor);
  if (waiting >= kEventTimesMax) {
    return refuse(context, fire.id,
                  {Errc::wrong_state,
                   std::to_string(kEventTimesMax) +
                       " events wait to be sent, and members would drop those if later ones came first",
                   "wait a moment, or send smaller events"});
  }
  if (!own_pace_.allows(context.now.steady, fired_, fired_ + 1, kEventsASecond)) {
    return refuse(context, fire.id,
                  {Errc::wrong_state,
                   "this node has fired " + std::to_string(kEventsASecond) +
                       " events within a second, and others would take more of them for old news",
                   "wait a moment, or put several into one"});
  }
  ++fired_;
  wire::UserEvent event{clock_.tick(), wanted.name, as_bytes(wanted.payload), wanted.coalesce};
  const Bytes proof =
      context.keys != nullptr ? context.keys->prove(trust::Purpose::event, signed_part(event)) : Bytes();
  event.proof = proof;
  take(context, event);
  hand_over_.on_event(context, event.name);
  if (const Bytes packet = packet_of(context, event); !packet.empty()) {
    hand_over_.gossip(context, event.time, packet);
  } else {
    offer(context, event);
    hand_over_.on_offered(context);
  }
  if (own_.size() >= kWatchableMax) own_.erase(own_.begin());
  own_[event.time] = hash_of(event);
  tell(context, event);
  done<FireEvent>(context, fire.id, {event.time, context.now.steady < crowded_until_});
}

void Events::on_command(Context& context, CommandId id, const HandOverEvents& command) {
  clock_due_ = kNever;
  for (const Fire& one : std::exchange(fires_, {})) {
    refuse(context, one.id,
           {Errc::wrong_state, "this node ends before it knows the time of events", "fire it at another member"});
  }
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
  for (const Fire& one : std::exchange(fires_, {})) fire(context, one);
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
  compare_before_forgetting(context, event);
  fetches_.on_event(context, event.time, hash);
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
    if (type == HearsayType::event_wanted) return on_wanted(context, origin, *event);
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
      hand_over_.on_event(context, event->name);
      // An event from a stream was meant only for this node.
      if (!origin.verbatim.empty() && tells_on(context))
        context.rumors.push(broadcast::RumorClass::user_event, broadcast::Audience::all, {}, origin.verbatim);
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

bool Events::on_list(Context& context, const Origin& origin, const wire::SerfPushPull& list) {
  const bool ours = origin.answers_us();
  if (ours && hand_over_.on_answer(context, origin.stream)) return true;
  if (ours && origin.stream != exchange_ && !fetches_.opened(origin.stream)) return false;
  const Bytes answer = ours ? Bytes() : list_of(recent_.all());  // before theirs are added
  const std::uint64_t before = recent_.version();
  merge(context, origin, list.event_time, list.events);
  if (ours) {
    if (recent_.version() == before) exchange_pause_ = std::min(2 * exchange_pause_, kExchangePauseMax);
    on_stream_end(context, origin.stream, {});
  } else {
    context.out.answer(origin.stream, wire::OnStream{answer});
  }
  return true;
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
      const wire::UserEvent one{slot.time, event.name, event.payload,
                                delivery_.coalesces(context.now.steady, std::string(event.name)), event.proof};
      if (is_permitted(context, one) && clock_.witness(context.now.steady, one.time) && take(context, one))
        hear(context, one, from_afar);
    }
  }
}

void Events::hear(Context& context, const wire::UserEvent& event, bool from_afar) {
  context.counters.add(Count::user_events);
  if (event.time >= since_) hand_over_.on_event(context, event.name);
  const Bytes packet = packet_of(context, event);
  if (packet.empty()) {
    if (tells_on(context)) offer(context, event);
  } else if (from_afar && event.time >= since_ && tells_on(context)) {
    component::gossip(context, broadcast::RumorClass::user_event, packet);  // our whole zone has missed it
  }
  tell(context, event);
}

void Events::learn(Context& context, const Origin& origin, LamportTime time) {
  if (time.value == 0) return;
  if (!clock_.learn(context.now.steady, time, origin.answers_us()))
    return context.counters.add(Count::dropped_malformed);
  // No member takes older events any more, so lists that have them would never become equal.
  recent_.drop_before({clock_.reading().value - std::min(clock_.reading().value, kEventTimesMax)});
  if (std::exchange(is_new_, false) && !context.config.events.replay) since_ = std::max(since_, time);
  if (!std::exchange(knows_clock_, true)) fire_waiting(context);
}

// ---- events that rumors missed ----

void Events::wake(const Context& context) {
  if (!knows_clock_ && tick_ != kNever) return;  // the clock is requested first, and the comparison follows
  quiet_ = 0;
  exchange_pause_ = kExchangePause;
  exchange_after_ = std::min(exchange_after_, context.after(kExchangePause));
  if (latest_ == kNever) latest_ = context.after(kCompareAtLatest);
  tick_ = std::min(latest_, context.after(compare_pause(context) + rng_.within(compare_pause(context))));
}

void Events::compare_before_forgetting(const Context& context, const wire::UserEvent& event) {
  // A small event takes one of the list's times. One beyond a packet is fetched, and should not travel in lists,
  // too.
  const std::size_t bytes = event.name.size() + event.payload.size() + kEventExtraBytes;
  uncompared_bytes_ +=
      std::max<std::size_t>(std::min(bytes, context.rumors.message_bytes_max()), kEventsBytesMax / kEventTimesMax);
  if (knows_clock_ && uncompared_bytes_ >= kEventsBytesMax / 2) tick_ = context.now.steady;
}

void Events::look_again(const Context& context) {
  if (!knows_clock_) return;  // the clock is requested first, and the comparison follows
  quiet_ = std::min(quiet_, kQuietMax - 1);
  tick_ = std::min(tick_, context.after(compare_pause(context)));
}

void Events::on_outcome(Context& context, const component::Outcome& outcome) {
  if (outcome.claim->kind == table::Claim::Kind::known) {
    knows_clock_ = true;  // this cluster has existed for long
    // Members that a peer has named come with a join, and that peer's clock follows.
    if (outcome.claim->evidence.heard_from == Address{}) is_new_ = false;
  }
  // The member may have missed events while it was cut off.
  if (knows_clock_ && recent_.size() > 0 && outcome.accepted() &&
      (outcome.what == MemberChange::What::joined || outcome.what == MemberChange::What::refuted ||
       outcome.what == MemberChange::What::restarted))
    wake(context);
  // The new member knows the clock, or also needs it.
  if (!knows_clock_ && outcome.accepted() && outcome.what == MemberChange::What::joined &&
      !context.members.is_self(outcome.member)) {
    quiet_ = 0;
    tick_ = std::min(tick_, context.now.steady);
  }
}

void Events::on_time(Context& context) {
  // Without any answer, there is no member that would take our events for old ones.
  if (context.now.steady >= clock_due_) fire_waiting(context);
  if (context.now.steady >= fetch_due_) fetch_asked_for(context);
  delivery_.on_time(context);
  hand_over_.on_time(context, rng_);
  if (context.now.steady < tick_) return;
  latest_ = kNever;
  uncompared_bytes_ = 0;
  if (knows_clock_) {
    tick_ = ++quiet_ < kQuietMax ? context.after(compare_pause(context) * (1 << quiet_)) : kNever;
  } else {
    // It never gives up, because it would take the cluster's next event for one from before its join.
    quiet_ = std::min(quiet_ + 1, kAskDoublingsMax);
    const Duration pause = may_one_answer(context) ? kAskAgain * (1 << quiet_) : kAskOldMembersAgain;
    tick_ = context.members.up() > 1 ? context.after(pause) : kNever;
  }
  compare(context);
}

wire::EventView Events::view(const Context& context, bool asks) const {
  return {context.config.name, clock_.reading(), recent_.hash(), asks};
}

void Events::compare(Context& context) {
  pick_hearsay_peers(context, rng_, 1, picked_);
  if (picked_.empty()) return;
  compare_with(context, picked_[0]);
  // Where members come and go, most of those in a new member's table may have ended. Events would be skipped until
  // chance finds one that runs.
  const MemberId heard = knows_clock_ ? MemberId{} : last_heard_peer(context);
  if (heard.valid() && heard != picked_[0]) compare_with(context, heard);
}

void Events::compare_with(Context& context, MemberId peer) {
  context.out.send_bare(component::peer_of(context.members, peer), view(context, !knows_clock_));
}

void Events::on_view(Context& context, MemberId sender, const wire::EventView& theirs) {
  // The peer sees from the answer whether there is something to exchange.
  if (theirs.asks) return context.out.send_bare(component::peer_of(context.members, sender), view(context, false));
  if (theirs.hash != recent_.hash()) exchange(context, sender);
}

void Events::exchange(Context& context, MemberId peer) {
  if (exchange_.value != 0 || context.now.steady < exchange_after_) return;
  exchange_after_ = context.after(exchange_pause_);
  exchange_ = context.out.request(context.members.address(peer), context.after(context.config.swim.stream_timeout),
                                  wire::OnStream{list_of(recent_.all())});
}

void Events::on_stream_end(Context& context, StreamId stream, const std::string& why) {
  hand_over_.on_stream_end(stream);
  if (fetches_.opened(stream)) {
    if (!fetches_.on_stream_end(context, stream)) look_again(context);
  } else if (stream == exchange_) {
    exchange_ = {};
    if (!why.empty()) look_again(context);
  }
}

Bytes Events::list_of(std::vector<wire::SerfEvents> events) const {
  wire::SerfPushPull list;
  list.event_time = clock_.reading();
  list.events = std::move(events);
  return wire::inside(HearsayType::event_list, list);
}

// ---- reading ----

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
          hand_over_, is_new_, skipped_, uncompared_bytes_);
}

}  // namespace hearsay::services
