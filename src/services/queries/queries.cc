#include "services/queries/queries.h"

#include <algorithm>

#include "wire/memberlist.h"
#include "wire/serf_query.h"
#include "wire/state.h"

namespace hearsay::services {

using wire::HearsayType;

namespace {

constexpr unsigned kQueryTimeoutMult = 16;  // Serf's QueryTimeoutMult

bool is_serfs_own(std::string_view name) { return name.starts_with("_serf_"); }
bool is_hearsays_own(std::string_view name) { return name.starts_with(component::kOwnQueries); }

Bytes signed_part(wire::Query query) {
  query.proof = {};
  Bytes bytes;
  base::ByteWriter writer(bytes);
  wire::encode(writer, query);
  return bytes;
}

// REQUIRES: the cluster has identities.
bool may_ask(const component::Context& context, const wire::Record* author, const wire::Query& query) {
  if (author == nullptr || author->name != query.source_node) return false;
  return trust::is_query_for_all(query.name) ||
         (!is_serfs_own(query.name) && context.keys->permits(*author, {trust::Resource::query, query.name}) &&
          context.keys->is_confirmed(context.now.steady, *author));
}

// The heartbeat protocol sends news in rounds, and a few of them follow each other quickly.
Duration gossip_interval(const Config& config) {
  return config.family == Family::heartbeat ? config.heartbeat.interval / 4 : config.swim.gossip_interval;
}

}  // namespace

Duration query_timeout(Duration gossip_interval, std::uint32_t members) {
  return gossip_interval * broadcast::transmit_limit(kQueryTimeoutMult, std::max(1u, members));
}

// ---- queries of other nodes ----

bool Queries::on_message(Context& context, const Origin& origin, HearsayType type, ByteView body) {
  const auto decoded = wire::decode_serf(body);
  if (readable(context, decoded) == nullptr) return false;
  const auto* query = std::get_if<wire::Query>(&*decoded);
  const auto* response = std::get_if<wire::QueryResponse>(&*decoded);
  const auto* relayed = std::get_if<wire::RelayedMessage>(&*decoded);
  if ((response != nullptr && !origin.may_be_from(response->from)) ||
      (relayed != nullptr && context.keys != nullptr)) {
    context.counters.add(Count::dropped_unexpected);
    return false;
  }
  const bool on_stream = origin.is_stream() && component::vouches(context, origin);
  // Members of other zones ask by datagram, through gateways.
  const bool relayed_ask = context.members.zones().is_on() && component::vouches(context, origin);
  if (type == HearsayType::query_ask && query != nullptr && (on_stream || relayed_ask) && !origin.answers_us())
    return on_ask(context, origin, *query);
  if (type == HearsayType::query_answer && response != nullptr && on_stream) {
    rounds_.on_response(context, origin, *response);
    if (!origin.answers_us())
      context.out.answer(origin.stream,
                         wire::OnStream{wire::inside(
                             type, wire::QueryResponse{
                                       response->time, response->id, context.config.name, component::kIsAck, {}})});
    return true;
  }
  if (type == HearsayType::serf_query && query != nullptr) {
    on_query(context, origin, *query);
  } else if (type == HearsayType::serf_query_response && response != nullptr) {
    on_response(context, origin, *response);
  } else if (type == HearsayType::serf_relay && relayed != nullptr) {
    // For ourselves it can only contain an answer, and nothing nested deeper.
    const auto message = answers_.on_message(context, origin, *relayed);
    const auto inner = message ? wire::decode_serf(*message) : wire::Decoded<wire::SerfMessage>(*decoded);
    if (message && readable(context, inner) != nullptr)
      on_response(context, origin, std::get<wire::QueryResponse>(*inner));
  } else {
    context.counters.add(Count::dropped_unexpected);
  }
  return false;
}

void Queries::on_query(Context& context, const Origin& origin, const wire::Query& query) {
  // If two nodes have the same name, one of them is no member, and asks who owns the name.
  if (!is_serfs_own(query.name) && !component::vouches(context, origin))
    return context.counters.add(Count::dropped_unexpected);
  if (!clock_.witness(context.now.steady, query.time)) return context.counters.add(Count::dropped_malformed);
  if (context.keys != nullptr && !seen_.knows(query.time, query.id, clock_.reading()) &&
      !may_ask(context, context.keys->author(trust::Purpose::query, signed_part(query), query.proof), query))
    return;
  if (!seen_.is_new(query.time, query.id, clock_.reading())) return tell_time(context, query);
  context.counters.add(Count::queries);
  // A query from a stream was meant only for this node.
  if ((query.flags & wire::kDoNotTellOn) == 0 && !origin.verbatim.empty() && tells_on(context))
    context.rumors.push(broadcast::RumorClass::query, component::audience_of(query.name), {}, origin.verbatim);
  if (!wire::filters_pass(query.filters, context.config.name, context.members.meta(context.members.self()))) return;
  const auto asker = answers_.asker_of(context, origin, query);
  if (!asker) return;
  const bool wants_ack = (query.flags & component::kIsAck) != 0;
  if (is_serfs_own(query.name)) {
    if (wants_ack) answers_.send(context, *asker, component::kIsAck, {});
    if (serf_ != nullptr) serf_->on_query(context, origin, *asker, query);
    return;
  }
  if (find(*asker) != nullptr) return;  // it has repeated the query with a later time
  const Heard heard = take(context, *asker, query, false);
  if (wants_ack) answers_.send(context, *asker, said(context, heard).flags, {});
}

bool Queries::on_ask(Context& context, const Origin& origin, const wire::Query& query) {
  if (context.keys != nullptr && !may_ask(context, origin.sender, query)) return false;
  if (!clock_.witness(context.now.steady, query.time)) {
    context.counters.add(Count::dropped_malformed);
    return false;
  }
  const auto asker = answers_.asker_of(context, origin, query);
  if (!asker || is_serfs_own(query.name)) return false;
  const Heard* known = find(*asker);
  if (known == nullptr) context.counters.add(Count::queries);
  const Heard heard = known != nullptr ? *known : take(context, *asker, query, origin.is_stream());
  if (!origin.is_stream()) {
    send(context, heard);
    return false;
  }
  context.out.answer(origin.stream, wire::OnStream{wire::inside(HearsayType::query_answer, said(context, heard))});
  return true;
}

// All nodes ignore a query with a very old time. Its sender may not know our clock yet, so we send it. Serf agents
// learn the clock when they join.
void Queries::tell_time(Context& context, const wire::Query& query) {
  const LamportTime now = clock_.reading();
  const MemberId id = context.members.find(query.source_node);
  if (now.value <= component::kSeenSlots || query.time.value >= now.value - component::kSeenSlots) return;
  if (!id.valid() || context.members.is_self(id) || !component::speaks_hearsay(context, id)) return;
  if (!times_told_.spend(context.now.steady)) return;
  Bytes time;
  base::ByteWriter(time).u64(now.value);
  Bytes response;
  base::ByteWriter writer(response);
  wire::encode(writer, wire::QueryResponse{query.time, query.id, context.config.name, component::kTooOld, time});
  context.out.send_bare(component::peer_of(context.members, id), wire::User{response});
}

const Queries::Heard* Queries::find(const Asker& asker) const {
  const auto found = std::ranges::find_if(heard_, [&](const auto& entry) {
    return entry.second.asker.id == asker.id && entry.second.asker.name == asker.name;
  });
  return found == heard_.end() ? nullptr : &found->second;
}

Queries::Heard Queries::take(Context& context, const Asker& asker, const wire::Query& query, bool on_streams) {
  const std::uint64_t ticket = ++tickets_;
  if (heard_.size() >= kHeardMax) {
    const auto closed = std::ranges::find_if(heard_, [](const auto& entry) { return !entry.second.is_open; });
    if (closed != heard_.end()) heard_.erase(closed);
  }
  const bool full = heard_.size() >= kHeardMax;
  Heard heard{asker, on_streams, Heard::Said::quiet};
  if (handled_.has(asker.time, asker.id)) return heard;
  if (is_hearsays_own(query.name) && !names_.contains(query.name)) {
    const auto reply = full ? ServiceRegistry::Reply::none
                            : registry_->on_own_query(context, asker.name, ticket, query.name, query.payload);
    if (reply != ServiceRegistry::Reply::none)
      heard.said = reply == ServiceRegistry::Reply::yes ? Heard::Said::answer : Heard::Said::nothing;
  } else {
    heard.is_open = takes(query.name) && open_ < kQueriesMax && !full;
    if (heard.is_open) {
      heard.said = Heard::Said::nothing;
      handled_.is_new(asker.time, asker.id, clock_.reading());
    }
    if (full || heard.is_open != takes(query.name)) context.counters.add(Count::dropped_queries);
    context.out.notify({context.now, QueryAsked{heard.is_open ? ticket : 0, std::string(query.name),
                                                std::string(as_text(query.payload)), asker.name, query.time,
                                                asker.deadline - context.now.steady, asker.id}});
  }
  if (full) return heard;
  open_ += heard.is_open ? 1 : 0;
  forget_ = std::min(forget_, asker.deadline);
  heard_.emplace(ticket, heard);
  return heard;
}

void Queries::on_response(Context& context, const Origin& origin, const wire::QueryResponse& response) {
  if (rounds_.on_response(context, origin, response)) return;
  if (serf_ != nullptr) return serf_->on_response(context, origin, response);
  context.counters.add(Count::dropped_unexpected);
}

// ---- answers of this node ----

wire::QueryResponse Queries::said(const Context& context, const Heard& heard) {
  wire::QueryResponse response{heard.asker.time, heard.asker.id, context.config.name, 0, as_bytes(heard.payload)};
  if (heard.said != Heard::Said::answer) response.flags = component::kIsAck;
  if (heard.said == Heard::Said::quiet) response.flags |= component::kNothingComes;
  return response;
}

void Queries::send(Context& context, const Heard& heard) {
  const wire::QueryResponse response = said(context, heard);
  if (heard.asker.name == context.config.name) {
    rounds_.on_response(context, {}, response);
  } else if (heard.on_streams || !Answers::fits(context, heard.asker, response.payload)) {
    context.out.request(heard.asker.peer.to,
                        std::min(heard.asker.deadline, context.after(context.config.swim.stream_timeout)),
                        wire::OnStream{wire::inside(HearsayType::query_answer, response)});
  } else {
    answers_.send(context, heard.asker, response.flags, response.payload);
  }
}

// ---- commands ----

void Queries::on_command(Context& context, CommandId id, const Query& query) {
  const auto begun = rounds_.begin(context, id, query);
  if (!begun) return;
  if (begun->asks_self) {
    const Asker self{{}, context.config.name, begun->time, begun->id, 0, begun->deadline};
    wire::Query message;
    message.time = begun->time;
    message.name = query.name;
    message.payload = as_bytes(query.payload);
    send(context,
         query.name == kPingQuery ? Heard{self, false, Heard::Said::quiet} : take(context, self, message, false));
  }
  rounds_.settle(context);
}

void Queries::on_command(Context& context, CommandId id, const TakeQueries& command) {
  for (const std::string& name : command.names) {
    if (name == "*") continue;
    if (auto error = fault_of_query_name(name)) return refuse(context, id, *std::move(error));
  }
  // The agent takes a query of hearsay's own (docs/decisions/0052). That list is replaced apart from the other.
  const bool own = !command.names.empty() && std::ranges::all_of(command.names, is_hearsays_own);
  std::erase_if(names_, [&](const std::string& name) { return is_hearsays_own(name) == own; });
  for (const std::string& name : command.names) {
    if (is_hearsays_own(name) == own) names_.insert(name);
  }
  done<TakeQueries>(context, id, {});
}

void Queries::on_command(Context& context, CommandId id, const AnswerQuery& command) {
  const auto found = heard_.find(command.ticket);
  if (found == heard_.end() || found->second.said != Heard::Said::nothing ||
      context.now.steady >= found->second.asker.deadline) {
    return refuse(
        context, id,
        {Errc::not_found, "no query with ticket " + std::to_string(command.ticket) + " waits for an answer",
         "it has one, or the member that asked no longer waits"});
  }
  Heard& heard = found->second;
  if (command.payload) {
    const MemberId asker = context.members.find(heard.asker.name);
    const bool on_streams =
        asker.valid() && (context.members.is_self(asker) || component::speaks_hearsay(context, asker));
    if (command.payload->size() > kQueryStreamBytesMax ||
        (!on_streams && !Answers::fits(context, heard.asker, as_bytes(*command.payload)))) {
      return refuse(context, id,
                    {Errc::too_large,
                     "the answer takes " + std::to_string(command.payload->size()) + " bytes; " +
                         (on_streams ? std::to_string(kQueryStreamBytesMax)
                                     : "less than " + std::to_string(kAnswerBytesMax)) +
                         " fit",
                     "answer less, for example where the rest can be read"});
    }
    heard.payload = *command.payload;
  }
  heard.said = command.payload ? Heard::Said::answer : Heard::Said::quiet;
  if (std::exchange(heard.is_open, false)) --open_;
  send(context, heard);
  if (heard.payload.size() > kQueryPacketBytesMax) {
    heard.said = Heard::Said::sent;
    heard.payload = {};
  }
  done<AnswerQuery>(context, id, {});
}

// ---- the clock, and Serf's own queries ----

void Queries::learn(Context& context, const Origin& origin, LamportTime time) {
  clock_.learn(context.now.steady, time, origin.answers_us());
}

Bytes Queries::begin(Context& context, wire::Query& query) {
  component::name_asker(context, query);
  if (query.timeout_ns == 0)
    query.timeout_ns = query_timeout(gossip_interval(context.config), context.members.up()).count();
  query.time = clock_.tick();
  seen_.is_new(query.time, query.id, clock_.reading());
  const Bytes proof =
      context.keys != nullptr ? context.keys->prove(trust::Purpose::query, signed_part(query)) : Bytes();
  wire::Query sent = query;
  sent.proof = proof;
  Bytes message;
  base::ByteWriter writer(message);
  wire::encode(writer, sent);
  return message;
}

// ---- time ----

void Queries::on_time(Context& context) {
  if (context.now.steady >= forget_) {
    forget_ = kNever;
    std::erase_if(heard_, [&](const auto& entry) {
      const Heard& heard = entry.second;
      if (context.now.steady < heard.asker.deadline) {
        forget_ = std::min(forget_, heard.asker.deadline);
        return false;
      }
      open_ -= heard.is_open ? 1 : 0;
      return true;
    });
  }
  if (context.now.steady >= rounds_.next_deadline()) rounds_.on_time(context);
}

Time Queries::next_deadline() const { return first_of(forget_, rounds_.next_deadline()); }

void Queries::fill(NodeInfo& info) const {
  info.services.emplace_back(QueryFigures{clock_.reading(), static_cast<std::uint32_t>(rounds_.size()),
                                          static_cast<std::uint32_t>(open_)});
}

}  // namespace hearsay::services
