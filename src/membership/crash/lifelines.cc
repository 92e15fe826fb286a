#include "membership/crash/lifelines.h"

#include <algorithm>
#include <utility>

#include "membership/component/join_target.h"

namespace hearsay::crash {

using component::Context;
using component::Origin;
using component::StreamEnd;

namespace {

bool is_own_ip(const Config& config, const Address& address) {
  return same_ip(config.advertise, address) || std::ranges::any_of(config.also_at, [&](const Address& own) {
           return same_ip(own, address) || (own.is_unspecified() && address.is_loopback());
         });
}

// The peer sees us at our own address, and we reached it at the one that it knows. So no proxy is in between.
bool is_direct(const Context& context, const Address& there, const wire::HailAnswer& answer) {
  return is_own_ip(context.config, answer.caller) && (!answer.reached.valid() || same_place(answer.reached, there));
}

}  // namespace

Lifelines::Found Lifelines::find(StreamId stream) {
  return stream.value == 0 ? lines_.end() : std::ranges::find(lines_, stream, &Line::stream);
}

void Lifelines::watch(Context& context, std::span<const MemberId> members) {
  std::erase_if(lines_, [&](const Line& line) {
    // If either end has moved, the end of the stream would go unnoticed.
    const bool watched = std::ranges::contains(members, line.member) &&
                         context.members.address(line.member) == line.there &&
                         context.config.advertise == line.here;
    if (!watched && line.stream.value != 0) context.out.close(line.stream);
    return !watched;
  });
  for (const MemberId member : members) {
    if (std::ranges::contains(lines_, member, &Line::member)) continue;
    Line& line = lines_.emplace_back();
    line.member = member;
    line.there = context.members.address(member);
    line.here = context.config.advertise;
    line.dial = context.now.steady;
  }
}

bool Lifelines::leads_elsewhere(const Context& context, MemberId member) const {
  const auto line = std::ranges::find(lines_, member, &Line::member);
  return line != lines_.end() && context.members.address(member) != line->there;
}

void Lifelines::hurry(const Context& context, MemberId member) {
  const auto line = std::ranges::find(lines_, member, &Line::member);
  if (line == lines_.end() || line->stream.value != 0) return;
  line->lost = false;
  line->refused = 0;
  line->pause = {};
  line->dial = std::min(line->dial, context.after(kLookAgain));
}

void Lifelines::dial(Context& context, Line& line) {
  // It may have been forgotten since the last review, or Serf has taken its place.
  if (!context.members.contains(line.member) || context.members.row(line.member).is_plain)
    return dial_later(context, line);
  line.dial = kNever;
  line.dialled = Incarnation{context.members.row(line.member).incarnation};
  // After a loss we want to know soon whether it is gone. Otherwise there is time.
  const Duration patience = line.lost ? context.config.swim.probe_timeout : context.config.swim.stream_timeout;
  line.stream = context.out.request(line.there, context.after(patience),
                                    wire::Hail{context.config.name, context.members.name(line.member), true});
}

void Lifelines::dial_later(const Context& context, Line& line) {
  line.pause = std::clamp<Duration>(2 * line.pause, kLookAgain, kDialPauseMax);
  line.dial = context.after(line.pause);
}

void Lifelines::on_time(Context& context) {
  for (Line& line : lines_) {
    if (context.now.steady >= line.dial) dial(context, line);
  }
}

Time Lifelines::next_deadline() const {
  Time next = kNever;
  for (const Line& line : lines_) next = first_of(next, line.dial);
  return next;
}

bool Lifelines::has_room_for(const Context& context, MemberId watcher) const {
  if (inbound_.size() >= kInboundMax) return false;
  const Address there = context.members.address(watcher);
  if (is_own_ip(context.config, there)) return true;  // the whole cluster may run on this machine
  const auto same_machine = std::ranges::count_if(inbound_, [&](const Inbound& inbound) {
    return context.members.contains(inbound.watcher) && same_ip(context.members.address(inbound.watcher), there);
  });
  return static_cast<std::size_t>(same_machine) < kInboundOfMachine;
}

bool Lifelines::on_request(Context& context, const Origin& origin, const wire::Hail& hail, bool may_stay) {
  const MemberId caller = context.members.find(hail.sender);
  const bool known = caller.valid() && same_ip(context.members.address(caller), origin.from);
  if (!known || hail.node != context.config.name) {
    context.counters.add(Count::dropped_unexpected);
    return false;
  }
  context.members.heard_from(caller, context.now.steady);
  wire::HailAnswer answer{context.config.name, hail.stays && may_stay, origin.from, origin.at, began_};
  if (answer.stays) {
    let_go(context, caller);  // the old one ended for the watcher, but not for us
    if (!has_room_for(context, caller)) {
      context.counters.add(Count::dropped_watchers);
      answer.stays = false;
    }
  }
  if (!answer.stays) {
    context.out.answer(origin.stream, answer);
    return true;
  }
  inbound_.push_back({caller, origin.stream});
  context.out.answer_and_stay(origin.stream, answer);
  return true;
}

bool Lifelines::on_answer(Context& context, const Origin& origin, const wire::HailAnswer& answer,
                          const Restarts& restarts) {
  const auto line = find(origin.stream);
  if (line == lines_.end()) return false;
  line->refused = 0;
  line->lost = false;
  context.members.heard_from(line->member, context.now.steady);
  line->open = answer.stays && is_direct(context, line->there, answer);
  if (line->open) {
    line->pause = {};
    line->opened = context.now.steady;
    line->run = std::max(answer.began, restarts.last_start(line->member));  // its clock may have been set back
    // It is back or goes on. An old excuse would hide its next crash.
    context.members.end_excuse(line->member);
    return true;
  }
  line->stream = {};
  line->pause = kDialPauseMax;
  line->dial = context.after(line->pause);
  return false;
}

MemberId Lifelines::on_farewell(const Context& context, StreamId stream, const Restarts& restarts) {
  const auto line = find(stream);
  if (line == lines_.end()) return {};
  const bool is_of_earlier_run = line->open && restarts.last_start(line->member) > line->run;
  line->stream = {};
  line->open = false;
  dial_later(context, *line);
  return is_of_earlier_run ? MemberId{} : line->member;
}

// A process that closes the line without an answer does not know this node: it has restarted without its disk, and
// has reached no seed. With heartbeats it ignores our datagrams, too, so nobody would join it until it has failed.
void Lifelines::maybe_join(const Context& context, const Line& line) {
  if (context.config.family != Family::heartbeat || line.pause < kJoinedAfterPause) return;
  context.out.join({component::join_target(context.members, line.member)});
}

Lifelines::Refused Lifelines::on_stream_end(const Context& context, StreamId stream, StreamEnd how) {
  std::erase_if(inbound_, [&](const Inbound& inbound) { return inbound.stream == stream; });
  const auto line = find(stream);
  if (line == lines_.end()) return {};
  line->stream = {};
  if (std::exchange(line->open, false)) {
    line->lost = true;
    line->dial = std::max(context.now.steady, later(line->opened, kOpenAtLeast));
    return {};
  }
  // A refusal says nothing about a run that has begun since the attempt.
  const bool is_current = context.members.contains(line->member) &&
                          context.members.row(line->member).incarnation == line->dialled.value;
  line->refused = how == StreamEnd::refused && is_current ? line->refused + 1 : 0;
  if (how == StreamEnd::closed && is_current) maybe_join(context, *line);
  dial_later(context, *line);
  return line->refused > 0 ? Refused{line->member, line->lost, line->refused} : Refused{};
}

void Lifelines::say_goodbye(Context& context, bool returns) {
  const wire::Farewell farewell{returns, Incarnation{context.members.self_row().incarnation}};
  for (const Inbound& inbound : inbound_) context.out.answer(inbound.stream, farewell);
  inbound_.clear();
}

void Lifelines::let_go(Context& context, MemberId watcher) {
  std::erase_if(inbound_, [&](const Inbound& inbound) {
    if (inbound.watcher == watcher) context.out.close(inbound.stream);
    return inbound.watcher == watcher;
  });
}

bool Lifelines::is_open(MemberId member) const {
  return std::ranges::any_of(lines_, [&](const Line& line) { return line.member == member && line.open; });
}

std::size_t Lifelines::open() const { return static_cast<std::size_t>(std::ranges::count_if(lines_, &Line::open)); }

}  // namespace hearsay::crash
