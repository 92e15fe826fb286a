#include "services/queries/rounds.h"

#include <algorithm>

#include "base/byte_io.h"
#include "base/pattern.h"
#include "membership/component/subject.h"
#include "services/queries/queries.h"
#include "wire/serf_query.h"
#include "wire/state.h"

namespace hearsay::services {

using component::Context;
using component::Origin;

namespace {

constexpr std::uint8_t kRelaysMax = 5;
constexpr unsigned kRetoldMax = 3;

Error wrong(std::string cause, std::string cure) {
  return {Errc::invalid_argument, std::move(cause), std::move(cure)};
}

std::vector<Bytes> filters_of(const Query& query) {
  std::vector<Bytes> filters;
  if (!query.nodes.empty()) filters.push_back(wire::filter_by_name(query.nodes));
  for (const auto& [tag, expression] : query.tags) filters.push_back(wire::filter_by_tag(tag, expression));
  return filters;
}

// Serf's message without sender and time, which Queries::begin adds. It has views into the query and its filters.
wire::Query message_of(const Query& query, const std::vector<Bytes>& filters, std::uint32_t id, Duration timeout) {
  wire::Query message;
  message.id = id;
  message.filters.assign(filters.begin(), filters.end());
  message.flags = component::kIsAck;  // requests acks
  message.relay_factor = query.relays;
  message.timeout_ns = timeout.count();
  message.name = query.name;
  message.payload = as_bytes(query.payload);
  return message;
}

std::string fits(std::size_t payload, std::size_t over) {
  return "the payload takes " + std::to_string(payload) + " bytes, and " +
         std::to_string(payload - std::min(payload, over)) + " fit";
}

}  // namespace

void Rounds::Round::said(Said& of, Said now) {
  const auto may_come = [](Said what) { return what == Said::nothing || what == Said::heard; };
  if (may_come(of) && !may_come(now)) --open;
  if (now == Said::answer) ++answered;
  of = now;
}

std::optional<Error> Rounds::validate_query(const Context& context, const Query& query) const {
  if (auto error = fault_of_query_name(query.name); error && !(query.acks && query.name == kPingQuery))
    return error;
  if (query.relays > kRelaysMax)
    return wrong("answers shall come through " + std::to_string(query.relays) + " members", "use 0 to 5");
  if (query.timeout < Duration{} || query.timeout > kQueryTimeoutMax ||
      (query.timeout > Duration{} && query.timeout < std::chrono::milliseconds(1)))
    return wrong("the timeout is out of range", "use 1 ms to 10 minutes, or none");
  if (auto error = hearsay::fault_of(query.enough)) return error;
  if (query.tags.size() > wire::kTagFiltersMax)
    return wrong("it filters by " + std::to_string(query.tags.size()) + " tags", "use at most 8");
  for (const auto& [tag, expression] : query.tags) {
    if (!base::Pattern::compile(expression))
      return wrong("\"" + expression + "\" is no regular expression that every member understands",
                   "use for example \"^(db|web)$\"");
  }
  for (const std::string& name : query.nodes) {
    const MemberId id = context.members.find(name);
    if (!id.valid() || !table::is_up(context.members.row(id).verdict))
      return Error{Errc::not_found, "\"" + name + "\" is " + (id.valid() ? "down" : "no member"),
                   "`hearsay members` lists who is there"};
  }
  if (query.payload.size() > kQueryStreamBytesMax)
    return Error{Errc::too_large, fits(query.payload.size(), query.payload.size() - kQueryStreamBytesMax),
                 "send less, for example where the rest can be read"};
  if (rounds_.size() >= kQueriesMax)
    return Error{Errc::wrong_state, std::to_string(rounds_.size()) + " queries run already", "wait for their end"};
  return std::nullopt;
}

std::optional<Rounds::Begun> Rounds::begin(Context& context, CommandId command, const Query& query) {
  if (auto error = validate_query(context, query)) {
    refuse(context, command, *std::move(error));
    return std::nullopt;
  }
  Round round{command, query, {}, static_cast<std::uint32_t>(rng_.bounded(std::uint64_t{1} << 31))};
  const std::vector<Bytes> filters = filters_of(query);
  const std::vector<ByteView> views(filters.begin(), filters.end());
  bool all_ours = true;  // whether all are hearsay nodes
  for (const MemberId id : context.members.order()) {
    const std::string_view name = context.members.name(id);
    if (!table::is_up(context.members.row(id).verdict) ||
        !wire::filters_pass(views, name, context.members.meta(id)))
      continue;
    if (round.is_own() && context.members.row(id).is_plain) {
      ++round.others;
      continue;
    }
    round.members.emplace(name, Said::nothing);
    all_ours = all_ours && (context.members.is_self(id) || component::speaks_hearsay(context, id));
  }
  round.open = round.members.size();
  round.began = round.again = context.now.steady;
  if (query.nodes.empty() || round.members.size() > kQueryStreamsMax || !all_ours || round.is_ping()) {
    if (auto error = gossip(context, round)) {
      refuse(context, command, *std::move(error));
      return std::nullopt;
    }
    // A ping is to show which members gossip reaches.
    round.again = round.is_ping() ? kNever : context.after(round.pause);
  } else {
    wire::Query message = message_of(query, {}, round.id, query.timeout);
    queries_->begin(context, message);
    round.time = message.time;
    round.deadline = context.after(Duration(message.timeout_ns));
    ask_straight(context, round);
  }
  rounds_.push_back(std::move(round));
  const Round& begun = rounds_.back();
  return Begun{begun.time, begun.id, begun.deadline, begun.members.contains(context.config.name)};
}

std::optional<Error> Rounds::gossip(Context& context, Round& round) {
  if (auto error = too_much_news(context)) return error;
  const std::vector<Bytes> filters = filters_of(round.query);
  wire::Query message = message_of(round.query, filters, round.id, round.query.timeout);
  const Bytes bytes = queries_->begin(context, message);
  const std::size_t max =
      std::min(kQueryPacketBytesMax, context.rumors.message_bytes_max() + context.rumors.excess_max() - 1);
  if (bytes.size() > max) {
    return Error{Errc::too_large, fits(round.query.payload.size(), bytes.size() - max) + " a packet to everybody",
                 "send less, or name at most 16 members, all of them hearsay nodes"};
  }
  component::gossip(context, broadcast::RumorClass::query, bytes, component::audience_of(round.query.name));
  round.time = message.time;
  round.deadline = later(round.began, Duration(message.timeout_ns));
  return std::nullopt;
}

void Rounds::ask_straight(Context& context, Round& round) {
  std::vector<MemberId> silent;
  for (const auto& [name, said] : round.members) {
    const MemberId id = context.members.find(name);
    if ((said == Said::nothing || said == Said::heard) && id.valid() && !context.members.is_self(id) &&
        !context.members.is_unreachable(id) && component::speaks_hearsay(context, id))
      silent.push_back(id);
  }
  rng_.shuffle(std::span<MemberId>(silent));
  silent.resize(std::min(silent.size(), kQueryStreamsMax));
  if (!silent.empty()) {
    wire::Query message = message_of(round.query, {}, round.id, round.deadline - context.now.steady);
    message.time = round.time;
    component::name_asker(context, message);
    const Bytes payload = wire::inside(wire::HearsayType::query_ask, message);
    const Time deadline = std::min(round.deadline, context.after(context.config.swim.stream_timeout));
    for (const MemberId id : silent) {
      // Gateways pass on datagrams, but no streams.
      if (context.members.is_far(id) && payload.size() < context.rumors.message_bytes_max()) {
        context.out.send_bare(component::peer_of(context.members, id), wire::User{payload});
      } else {
        context.out.request(context.members.address(id), deadline, wire::OnStream{payload});
      }
    }
  }
  round.again = context.after(round.pause);
  round.pause *= 2;
}

void Rounds::leave_out_others(const Context& context, Round& round) {
  if (!round.is_own()) return;
  std::erase_if(round.members, [&](const auto& member) {
    const MemberId id = context.members.find(member.first);
    if (member.second != Said::nothing || !id.valid() || !context.members.row(id).is_plain) return false;
    ++round.others;
    --round.open;
    return true;
  });
}

bool Rounds::withdraw(CommandId command) {
  return std::erase_if(rounds_, [&](const Round& round) { return round.command == command; }) > 0;
}

bool Rounds::on_response(Context& context, const Origin& origin, const wire::QueryResponse& response) {
  const auto round = std::ranges::find_if(rounds_, [&](const Round& candidate) {
    return candidate.id == response.id && response.time <= candidate.time;
  });
  if (round == rounds_.end()) return false;
  const auto member = round->members.find(response.from);
  if (member == round->members.end()) {
    context.counters.add(Count::dropped_unexpected);
    return true;
  }
  if ((response.flags & component::kTooOld) != 0) {
    const LamportTime theirs{base::ByteReader(response.payload).u64().value_or(0)};
    if (theirs <= round->time || round->retold >= kRetoldMax) return true;
    ++round->retold;
    queries_->learn(context, origin, theirs);
    gossip(context, *round);
    return true;
  }
  const Said before = member->second;
  if (before == Said::answer || before == Said::gone) return true;  // relayed answers arrive more than once
  if (before == Said::nothing && round->query.acks && !round->is_own())
    tell_part<Query>(context, round->command, {member->first, {}, true});
  if ((response.flags & component::kNothingComes) != 0 || round->is_ping()) {
    round->said(member->second, Said::quiet);
  } else if ((response.flags & component::kIsAck) != 0) {
    // For hearsay's own queries, only answers count.
    if (before == Said::nothing && !round->is_own()) round->said(member->second, Said::heard);
  } else {
    round->said(member->second, Said::answer);
    tell_part<Query>(context, round->command, {member->first, std::string(as_text(response.payload))});
  }
  settle(context);
  return true;
}

void Rounds::on_outcome(Context& context, const component::Outcome& outcome) {
  if (rounds_.empty() || !outcome.accepted() || table::is_up(outcome.verdict)) return;
  for (Round& round : rounds_) {
    const auto member = round.members.find(component::subject_of(context, outcome));
    if (member != round.members.end() && member->second != Said::answer) round.said(member->second, Said::gone);
  }
  settle(context);
}

void Rounds::on_time(Context& context) {
  for (Round& round : rounds_) {
    leave_out_others(context, round);
    if (context.now.steady >= round.again && context.now.steady < round.deadline) ask_straight(context, round);
  }
  settle(context);
}

Time Rounds::next_deadline() const {
  Time next = kNever;
  for (const Round& round : rounds_) next = std::min({next, round.again, round.deadline});
  return next;
}

void Rounds::settle(Context& context) {
  for (std::size_t i = 0; i < rounds_.size();) {
    const Round& round = rounds_[i];
    if (round.open > 0 && round.answered < round.needed() && context.now.steady < round.deadline) {
      ++i;
      continue;
    }
    const Round ended = std::move(rounds_[i]);
    rounds_.erase(rounds_.begin() + static_cast<std::ptrdiff_t>(i));
    end(context, ended);
  }
}

void Rounds::end(Context& context, const Round& round) const {
  QueryEnd end;
  end.asked = static_cast<std::uint32_t>(round.members.size());
  end.needed = round.needed();
  end.answered = round.answered;
  end.others = round.others;
  end.took = context.now.steady - round.began;
  for (const auto& [name, said] : round.members) {
    end.quiet += said == Said::quiet || said == Said::heard ? 1 : 0;
    end.gone += said == Said::gone ? 1 : 0;
    if (said != Said::nothing) continue;
    if (end.silent.size() < kSilentToldMax) {
      end.silent.push_back(name);
    } else {
      end.more = true;
    }
  }
  done<Query>(context, round.command, std::move(end));
}

}  // namespace hearsay::services
