// Which component gets a message of the swim protocol.
#include <algorithm>
#include <variant>

#include "membership/engine/swim_protocol.h"
#include "wire/memberlist.h"
#include "wire/serf.h"

namespace hearsay::engine {

void SwimProtocol::on_message(Context& context, Origin& origin, ByteView message) {
  const auto decoded = wire::decode_datagram_message(message);
  if (!decoded) {
    context.counters.add(wire::counter_of(decoded.error()));
    return;
  }
  context.counters.add(Count::messages_in);
  origin.verbatim = message;
  former_.on_datagram(context, origin.from);
  struct Switch {
    SwimProtocol& protocol;
    Context& context;
    const Origin& origin;

    void hear(MemberId sender, ByteView extension, bool is_short) const {
      if (!sender.valid() || extension.empty()) return;
      const auto theirs = wire::decode_extension(extension, is_short);
      if (!theirs) return context.counters.add(Count::dropped_malformed);
      if (protocol.repair_.on_extension(context, sender, *theirs) == swim::ViewRepair::Next::exchange_tables)
        protocol.exchange_tables(context, sender);
      protocol.announcements_.on_extension(context, sender, *theirs);
    }
    void operator()(const wire::Ping& ping) const {
      if (!join::other_cluster(context.config, wire::cluster_in(ping.extension)).empty()) {
        context.counters.add(Count::dropped_admission);
        return protocol.on_outsider(context, origin.from);
      }
      const MemberId sender = protocol.probe_.on_message(context, origin, ping);
      if (!sender.valid()) protocol.unknown_prober_.on_ping(context, origin.from, ping);
      // Nodes on one machine differ only in their ports.
      const bool certain = sender.valid() && !context.members.is_self(sender) &&
                           context.members.row(sender).port == origin.from.port;
      if (certain) hear(sender, ping.extension, ping.is_short);
      if (certain && origin.names_cluster) context.members.heard_cluster(sender);
    }
    void operator()(const wire::IndirectPing& asked) const { protocol.relay_.on_message(context, origin, asked); }
    void operator()(const wire::Ack& ack) const {
      const MemberId sender = protocol.probe_.sender_of(origin, ack);
      hear(sender, ack.extension, ack.is_short);
      if (origin.names_cluster) context.members.heard_cluster(sender);
      // Pings for others have no extension, but every answer of a hearsay node has one.
      if (sender.valid() && ack.extension.empty()) {
        context.members.heard_no_extension(sender);
        protocol.announcements_.on_no_extension(context, sender);
      }
      if (protocol.probe_.on_message(context, origin, ack) || protocol.relay_.on_message(context, origin, ack) ||
          protocol.newcomer_check_.on_message(context, origin, ack) ||
          protocol.roll_call_.on_message(context, origin, ack) ||
          protocol.moves_.on_answer(context, origin.from, ack.seq) ||
          protocol.reachability_.on_message(context, origin, ack)) {
        return;
      }
      context.counters.add(Count::dropped_unknown_ack);
    }
    void operator()(const wire::Nack& nack) const {
      if (!protocol.probe_.on_message(context, origin, nack)) context.counters.add(Count::dropped_unknown_ack);
    }
    void operator()(const wire::Suspect& suspect) const {
      protocol.gossip_round_.on_message(context, origin, suspect);
    }
    void operator()(const wire::Alive& alive) const {
      if (!protocol.push_pull_.leaves_to_seed(context, alive.node))
        protocol.gossip_round_.on_message(context, origin, alive);
    }
    void operator()(const wire::Dead& dead) const { protocol.on_dead(context, origin, dead); }
    void operator()(const wire::User& user) const {
      protocol.announcements_.on_user_message(context, origin.verbatim);
      protocol.route_user(context, origin, user.payload);
    }
  };
  std::visit(Switch{*this, context, origin}, *decoded);
}

void SwimProtocol::on_dead(Context& context, Origin origin, const wire::Dead& dead) {
  if (const auto attached = wire::decode_serf(dead.extension)) {
    if (const auto* leave = std::get_if<wire::LeaveIntent>(&*attached))
      intents_.take_signature(context, origin, *leave);
  }
  const auto accusation = intents_.signed_leaves().as_accusation(context, origin, dead);
  if (accusation) origin.verbatim = {};  // others would believe the leave if this node passed it on
  gossip_round_.on_message(context, origin, accusation.value_or(dead));
}

void SwimProtocol::merge_table(Context& context, const Origin& origin, const wire::PushPull& table,
                               swim::PushPull::Role role) {
  intents_.take_signed_leaves(context, origin, table.user_state);
  const auto changed = intents_.signed_leaves().with_accusations(context, origin, table);
  push_pull_.on_message(context, origin, changed ? *changed : table, role);
  former_.drop_pruned(context);
}

bool SwimProtocol::route_hearsay(Context& context, const Origin& origin, ByteView payload) {
  const ByteView body = payload.empty() ? payload : payload.subspan(1);
  const auto type = payload.empty() ? wire::HearsayType{} : static_cast<wire::HearsayType>(payload[0]);
  bool answered = false;
  if (route_service(shared_, context, origin, type, body, answered)) return answered;
  if (type == wire::HearsayType::view_pull) {
    component::hear(context, origin, wire::decode_view_pull(body), repair_);
    return false;
  }
  const auto exchange_rumors = [&](const auto& message) {
    if (component::readable(context, message) != nullptr) announcements_.on_message(context, origin, *message);
    return false;
  };
  if (type == wire::HearsayType::rumor_announcement) return exchange_rumors(wire::decode_rumor_announcement(body));
  if (type == wire::HearsayType::rumor_request) return exchange_rumors(wire::decode_rumor_request(body));
  context.counters.add(Count::dropped_user_message);  // of a later version, or of the other protocol
  if (type == wire::HearsayType::join_request && origin.is_stream()) {
    context.out.answer(origin.stream, wire::ErrorReply{"this cluster runs the swim family; set family = \"swim\""});
    return true;
  }
  return false;
}

bool SwimProtocol::route_user(Context& context, const Origin& origin, ByteView payload) {
  if (!payload.empty() && payload[0] == wire::kHearsayUserType)
    return route_hearsay(context, origin, payload.subspan(1));
  if (bool answered = false; shared_.services.on_serf(context, origin, payload, answered)) return answered;
  const auto decoded = wire::decode_serf(payload);
  if (!decoded) {
    context.counters.add(decoded.error() == wire::DecodeError::unexpected ? Count::dropped_user_message
                                                                          : wire::counter_of(decoded.error()));
    return false;
  }
  if (const auto* join = std::get_if<wire::JoinIntent>(&*decoded)) {
    if (!push_pull_.leaves_to_seed(context, join->node)) intents_.on_message(context, origin, *join);
  } else if (const auto* leave = std::get_if<wire::LeaveIntent>(&*decoded)) {
    intents_.on_message(context, origin, *leave);
    absentees_.forget(leave->node);
    former_.drop_pruned(context);
  } else {
    context.counters.add(Count::dropped_user_message);
  }
  return false;
}

namespace {
// A node that answers a join is in its own table. A table with nobody but us is our own request, sent back.
constexpr const char* kMirror = "it answered with this node's own table";
}  // namespace

bool SwimProtocol::on_request(Context& context, const Origin& origin, const wire::StreamMessage& message) {
  if (const auto* ping = std::get_if<wire::Ping>(&message)) {
    if (!join_.on_greeting(context, origin, wire::cluster_in(ping->extension))) return true;
    if (const ByteView summary = wire::summary_in(ping->extension); !summary.empty()) {
      push_pull_.on_summary(context, origin, ping->seq, summary);
    } else {
      probe_.on_message(context, origin, *ping);
    }
    return true;
  }
  if (const auto* table = std::get_if<wire::PushPull>(&message)) {
    if (!join_.on_greeting(context, origin, table->cluster)) return true;
    const auto newcomer = swim::newcomer_in(context, *table, origin.from);
    if (newcomer && moves_.on_join(context, origin, *newcomer)) return true;
    merge_table(context, origin, *table, swim::PushPull::Role::request);
    return true;
  }
  if (const auto* user = std::get_if<wire::User>(&message)) return route_user(context, origin, user->payload);
  context.counters.add(Count::dropped_unexpected);
  return false;
}

void SwimProtocol::compare_memories(Context& context, const wire::PushPull& table) {
  const auto state = wire::decode_serf(table.user_state);
  const auto* serf = state ? std::get_if<wire::SerfPushPull>(&*state) : nullptr;
  if (serf == nullptr) return;
  // memberlist soon forgets dead members. Serf's part names all that the peer knows, and those that left twice.
  const auto is_listed = [&](std::string_view name) {
    return std::ranges::any_of(serf->status_times, [&](const auto& status) { return status.name == name; });
  };
  const auto own = std::ranges::find(table.nodes, context.config.name, &wire::PushNode::name);
  const bool remembers_us = own == table.nodes.end() ? is_listed(context.config.name)
                                                     : own->incarnation < context.config.first_incarnation;
  if (!remembers_us) return;
  former_.keep_only(context, [&](std::string_view name) {
    return is_listed(name) && !std::ranges::contains(serf->left_members, name);
  });
  former_.fail_now(context, [&](std::string_view name) {
    const auto row = std::ranges::find(table.nodes, name, &wire::PushNode::name);
    return row != table.nodes.end() && row->state == wire::NodeState::dead;
  });
}

std::optional<std::string> SwimProtocol::on_answer(Context& context, const Origin& origin,
                                                   const wire::StreamMessage& message) {
  if (const auto* ack = std::get_if<wire::Ack>(&message)) {
    const auto compared = push_pull_.on_message(context, origin, *ack);
    if (compared == swim::PushPull::Compared::equal) own_queries_.on_present();
    if (compared != swim::PushPull::Compared::not_ours) return std::nullopt;
    if (join_.on_greeted(context, origin.stream) || moves_.on_answer(context, origin.stream)) return std::nullopt;
    if (probe_.on_message(context, origin, *ack) || newcomer_check_.on_message(context, origin, *ack))
      return std::nullopt;
    context.counters.add(Count::dropped_unknown_ack);
  } else if (const auto* table = std::get_if<wire::PushPull>(&message)) {
    if (table->nodes.size() == 1 && table->nodes[0].name == context.config.name) return kMirror;
    if (auto why = join::other_cluster(context.config, table->cluster); !why.empty()) return why;
    const bool joined = join_.on_answer(context, origin.stream);
    if (!former_.missed().empty()) compare_memories(context, *table);
    merge_table(context, origin, *table, joined ? swim::PushPull::Role::join_answer : swim::PushPull::Role::answer);
    if (!table->absent.empty()) absentees_.on_join_answer(context, table->absent);
    own_queries_.on_present();
    return std::nullopt;
  } else if (const auto* user = std::get_if<wire::User>(&message)) {
    route_user(context, origin, user->payload);
    // The states have been processed. The component that asked is told that it got no answer.
    return "the peer answered with another message";
  } else if (const auto* error = std::get_if<wire::ErrorReply>(&message)) {
    context.counters.add(Count::stream_failures);
    join_.on_refusal(context, origin.stream, error->error);
    join::expel_outsider(context, origin.from, error->error);
    return "the peer refused: " + std::string(error->error);
  } else {
    context.counters.add(Count::dropped_unexpected);
  }
  return "the peer answered with another message";
}

void SwimProtocol::on_stream_end(Context& context, StreamId stream, const std::string& why,
                                 component::StreamEnd how, component::RequestError error) {
  probe_.on_stream_end(context, stream, how);
  newcomer_check_.on_stream_end(context, stream);
  moves_.on_stream_end(context, stream, how);
  push_pull_.on_stream_end(context, stream);
  join_.on_stream_end(context, stream, why, error);
}

}  // namespace hearsay::engine
