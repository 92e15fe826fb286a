#include "wire/describe.h"

#include <type_traits>

#include "base/hex.h"
#include "hearsay/address.h"
#include "hearsay/config.h"
#include "wire/aggregation.h"
#include "wire/announcements.h"
#include "wire/crash.h"
#include "wire/envelope.h"
#include "wire/events.h"
#include "wire/extension.h"
#include "wire/heartbeat.h"
#include "wire/kv.h"
#include "wire/leader.h"
#include "wire/memberlist.h"
#include "wire/rollouts.h"
#include "wire/serf.h"
#include "wire/state.h"
#include "wire/voting.h"
#include "wire/zones.h"

namespace hearsay::wire {

namespace {

// Words of one line, separated by spaces. No text of a peer can break the line or make it long.
class Line {
 public:
  Line& word(std::string_view text) {
    if (!text_.empty()) text_ += ' ';
    text_ += text;
    return *this;
  }
  template <class Number>
    requires std::is_integral_v<Number>
  Line& number(std::string_view key, Number value) {
    word(key).text_ += std::to_string(value);
    return *this;
  }
  // A name, after its key if it has one.
  Line& name(std::string_view key, std::string_view value) {
    word(key);
    if (key.empty() && value.empty()) append("-");
    for (const char c : value.substr(0, kNameBytesMax)) {
      const auto byte = static_cast<unsigned char>(c);
      if (byte > ' ' && byte < 0x7f && c != '\\') {
        text_ += c;
      } else {
        text_ += "\\x";
        text_ += base::to_hex(ByteView(&byte, 1));
      }
    }
    if (value.size() > kNameBytesMax) text_ += "...";
    return *this;
  }
  Line& address(std::string_view key, ByteView ip, std::uint16_t port) {
    return word(key).append(to_string(Address::from_ip(ip, port)));
  }
  Line& append(std::string_view text) {
    text_ += text;
    return *this;
  }
  std::string take() { return std::move(text_); }

 private:
  std::string text_;
};

const char* word_of(Type type) {
  switch (type) {
    case Type::ping:
    case Type::short_ping:
      return "ping";
    case Type::indirect_ping:
      return "indirect-ping";
    case Type::ack:
    case Type::short_ack:
      return "ack";
    case Type::suspect:
      return "suspect";
    case Type::alive:
      return "alive";
    case Type::dead:
      return "dead";
    case Type::push_pull:
      return "push-pull";
    case Type::compound:
      return "compound";
    case Type::user:
      return "user";
    case Type::compressed:
      return "compressed";
    case Type::encrypted:
      return "encrypted";
    case Type::nack:
      return "nack";
    case Type::crc:
      return "crc";
    case Type::error:
      return "error";
    case Type::pair_sealed:
      return "pair-sealed";
    case Type::session_start:
      return "session-start";
    case Type::session_frame:
      return "session-frame";
    case Type::session_refusal:
      return "session-refusal";
    case Type::clear:
      return "clear";
    case Type::label:
      return "label";
  }
  return nullptr;
}

struct SerfWords {
  Line& line;
  void operator()(const LeaveIntent& m) {
    line.word("leave").name("", m.node).number("time=", m.time.value);
    if (m.prune) line.word("prune");
  }
  void operator()(const JoinIntent& m) { line.word("join").name("", m.node).number("time=", m.time.value); }
  void operator()(const SerfPushPull& m) {
    line.word("push-pull").number("time=", m.time.value).number("members=", m.status_times.size());
    line.number("left=", m.left_members.size()).number("events=", m.events.size());
  }
  void operator()(const UserEvent& m) {
    line.word("event").name("", m.name).number("time=", m.time.value).number("payload=", m.payload.size());
  }
  void operator()(const Query& m) {
    line.word("query").name("", m.name).number("id=", m.id).number("time=", m.time.value);
    line.name("from=", m.source_node).number("payload=", m.payload.size());
  }
  void operator()(const QueryResponse& m) {
    line.word((m.flags & 1) != 0 ? "query-ack" : "query-response").number("id=", m.id);
    line.number("time=", m.time.value).name("from=", m.from).number("payload=", m.payload.size());
  }
  void operator()(const RelayedMessage& m) {
    line.word("relay").name("to=", m.name).address("at=", m.ip, m.port).number("bytes=", m.message.size());
  }
};

// Deltas named for one message; the others are counted.
constexpr std::size_t kDeltasToldMax = 4;

struct Words {
  Line& line;
  void operator()(const Ping& m) {
    source(line.word("ping").name("", m.node).number("seq=", m.seq.value), m);
    if (m.is_short) line.word("short");
    if (!summary_in(m.extension).empty()) line.word("summary");
  }
  void operator()(const IndirectPing& m) {
    line.word("indirect-ping").name("", m.node).number("seq=", m.seq.value).address("at=", m.target, m.port);
    if (m.nack) line.word("nack");
    source(line, m);
  }
  void operator()(const Ack& m) {
    line.word("ack").number("seq=", m.seq.value);
    if (!m.payload.empty()) line.number("payload=", m.payload.size());
    if (m.is_short) line.word("short");
  }
  void operator()(const Nack& m) { line.word("nack").number("seq=", m.seq.value); }
  void operator()(const ErrorReply& m) { line.word("error").name("", m.error); }
  void operator()(const Suspect& m) { accusation("suspect", m); }
  void operator()(const Dead& m) { accusation(m.node == m.from ? "left" : "dead", m); }
  void operator()(const Alive& m) {
    line.word("alive").name("", m.node).number("inc=", m.incarnation.value).address("at=", m.addr, m.port);
    if (!m.meta.empty()) line.number("meta=", m.meta.size());
  }
  void operator()(const PushPull& m) {
    line.word("push-pull");
    if (m.join) line.word("join");
    line.number("nodes=", m.nodes.size());
    if (!m.user_state.empty()) line.number("state=", m.user_state.size());
  }
  void operator()(const User& m) {
    if (heartbeat(m.payload) || service(m.payload)) return;
    line.word("user");
    if (!serf(m.payload)) line.number("bytes=", m.payload.size());
  }

 private:
  bool heartbeat(ByteView payload) {
    if (payload.size() < 2 || payload[0] != kHearsayUserType) return false;
    Heartbeat m;
    m.type = static_cast<HearsayType>(payload[1]);
    if (!is_heartbeat(m.type) || !decode_heartbeat(payload.subspan(2), m)) return false;
    line.word(name_of(m.type)).name("", m.sender).number("gen=", m.generation.value).number("seq=", m.sequence);
    if (!m.entries.empty()) line.number("entries=", m.entries.size());
    if (!m.wants.empty()) line.number("wants=", m.wants.size());
    if (!m.opinions.empty()) line.number("opinions=", m.opinions.size());
    if (!m.forgotten.empty()) line.number("forgotten=", m.forgotten.size());
    if (!m.reason.empty()) line.name("why=", m.reason);
    return true;
  }
  bool serf(ByteView message) {
    const auto decoded = decode_serf(message);
    if (decoded) std::visit(SerfWords{line}, *decoded);
    return decoded.has_value();
  }
  // Messages of the services and of the crash detector.
  bool service(ByteView payload) {
    if (payload.size() < 2 || payload[0] != kHearsayUserType) return false;
    const ByteView body = payload.subspan(2);
    const auto told = [&](const auto& message) {
      if (message) tell(*message);
      return message.has_value();
    };
    switch (static_cast<HearsayType>(payload[1])) {
      case HearsayType::state_hash:
        return told(decode_state_hash(body));
      case HearsayType::state_digests:
        return told(decode_state_digests(body));
      case HearsayType::state_deltas:
        return told(decode_state_deltas(body));
      case HearsayType::state_question:
        return told(decode_state_question(body));
      case HearsayType::state_held:
        return told(decode_state_held(body));
      case HearsayType::state_refused:
        return told(decode_state_refused(body));
      case HearsayType::hail:
        return told(decode_hail(body));
      case HearsayType::hail_answer:
        return told(decode_hail_answer(body));
      case HearsayType::farewell:
        return told(decode_farewell(body));
      case HearsayType::tcp_probe_request:
        return told(decode_tcp_probe_request(body));
      case HearsayType::tcp_probe_answer:
        return told(decode_tcp_probe_answer(body));
      case HearsayType::excuse:
        return told(decode_excuse(body));
      case HearsayType::new_life:
        return told(decode_new_life(body));
      case HearsayType::zone_ping:
        return told(decode_zone_ping(body));
      case HearsayType::zone_ack:
        return told(decode_zone_ack(body));
      case HearsayType::zone_relay:
        return told(decode_zone_relay(body));
      case HearsayType::doubt:
        return told(decode_doubt(body));
      case HearsayType::rumor_announcement:
        return told(decode_rumor_announcement(body));
      case HearsayType::rumor_request:
        return told(decode_rumor_request(body));
      case HearsayType::event_view:
        return told(decode_event_view(body));
      case HearsayType::event_offer:
      case HearsayType::event_wanted:
        line.word(payload[1] == static_cast<std::uint8_t>(HearsayType::event_offer) ? "event-offer"
                                                                                    : "event-wanted");
        return told(decode_event_name(body));
      case HearsayType::leader_view:
        return told(decode_leader_view(body));
      case HearsayType::leader_news:
        return told(decode_leader_news(body));
      case HearsayType::vote_request:
        return told(decode_vote_request(body));
      case HearsayType::vote_answer:
        return told(decode_vote_answer(body));
      case HearsayType::kv_view:
        return told(decode_kv_view(body));
      case HearsayType::kv_news:
        return told(decode_kv_news(body));
      case HearsayType::kv_ask:
        return told(decode_kv_ask(body));
      case HearsayType::kv_answer:
        return told(decode_kv_answer(body));
      case HearsayType::event_list:
      case HearsayType::query_ask:
      case HearsayType::query_answer:
        line.word("straight");
        return serf(body);
      case HearsayType::rollout_departures:
        return told(decode_rollout_departures(body));
      case HearsayType::rollout_census:
        return told(decode_rollout_census(body));
      case HearsayType::rollout_ends:
        return told(decode_rollout_ends(body));
      case HearsayType::rollout_hand_over:
        return told(decode_rollout_hand_over(body));
      case HearsayType::tally:
        return told(decode_aggregation(body));
      default:
        return false;
    }
  }
  void tell(const RolloutCensus& m) { line.word("rollout-census").number("members=", m.members.size()); }
  void tell(const RolloutEnds& m) { line.word("rollout-ends").number("members=", m.members.size()); }
  void tell(const RolloutHandOver& m) { line.word("rollout-hand-over").number("prefixes=", m.prefixes.size()); }
  void tell(const RolloutDepartures& m) { line.word("rollout-departures").number("members=", m.members.size()); }
  void tell(const StateHash& m) {
    line.word("state-hash").name("", m.sender);
    if (!m.buckets.empty()) line.number("ranges=", m.buckets.size());
  }
  void tell(const StateDigests& m) {
    line.word("state-digests").name("", m.sender).number("owners=", m.digests.size());
    line.word(m.ask ? "compare" : "wanted");
  }
  void tell(const StateDeltas& m) {
    line.word("state-deltas");
    for (std::size_t i = 0; i < m.deltas.size() && i < kDeltasToldMax; ++i) {
      const StateDelta& delta = m.deltas[i];
      line.name("", delta.owner).number("from=", delta.from).number("to=", delta.to);
      line.number("entries=", delta.entries.size());
    }
    if (m.deltas.size() > kDeltasToldMax) line.number("and=", m.deltas.size() - kDeltasToldMax);
    if (m.fresh) line.word("fresh");
    if (m.more) line.word("more");
  }
  void tell(const StateQuestion& m) {
    line.word("state-question").name("", m.owner).number("version=", m.version).number("number=", m.number);
    line.number("ms=", m.for_ms);
    if (!m.asked.empty()) line.number("asked=", m.asked.size());
  }
  void tell(const StateHeld& m) {
    line.word("state-held").name("", m.sender).number("gen=", m.epoch.generation).number("version=", m.version);
  }
  void tell(const StateRefused& m) {
    line.word("state-refused").name("", m.sender).number("gen=", m.told).number("known=", m.known);
  }
  void tell(const RumorAnnouncement& m) { line.word("rumor-announcement").number("ids=", m.ids.size()); }
  void tell(const RumorRequest& m) { line.word("rumor-request").number("ids=", m.ids.size()); }
  void tell(const EventView& m) {
    line.word("event-view").name("", m.sender).number("time=", m.time.value);
    if (m.asks) line.word("asks");
  }
  void tell(const AggregationShare& m) {
    line.word("tally").name("", m.sender).name("of=", m.key).number("ms=", m.left_ms);
    line.number("entries=", m.entries.size());
  }
  void tell(const LeaderView& m) { line.word("leader-view").name("", m.sender); }
  void tell(const LeaderNews& m) {
    line.word("leader-news");
    for (std::size_t i = 0; i < m.leads.size() && i < kDeltasToldMax; ++i) {
      const Lead& lead = m.leads[i];
      line.name("", lead.name).number("epoch=", lead.epoch).number("version=", lead.version);
      line.name("", lead.address).name("says=", lead.member);
      if (lead.resigned) line.word("resigned");
      if (lead.state == Lead::State::lapsed) line.word("lapsed");
    }
    if (m.leads.size() > kDeltasToldMax) line.number("and=", m.leads.size() - kDeltasToldMax);
  }
  void tell(const VoteRequest& m) {
    line.word("vote-request").name("", m.sender).name("", m.name).word(name_of(m.kind));
    line.number("epoch=", m.epoch).number("list=", m.list.number);
  }
  void tell(const VoteAnswer& m) {
    line.word("vote-answer").name("", m.sender).name("", m.name).word(name_of(m.kind)).word(name_of(m.reply));
    line.number("epoch=", m.epoch).number("list=", m.held.number);
  }
  void tell(const KvView& m) {
    line.word("kv-view").name("", m.sender);
    if (m.hurry) line.word("hurry");
    if (m.asks) line.word("asks");
  }
  void tell(const KvNews& m) {
    line.word("kv-news");
    tell(m.records);
  }
  void tell(const KvAsk& m) {
    line.word("kv-ask").name("", m.sender).number("ranges=", m.ranges.size()).number("lists=", m.lists.size());
    tell(m.records);
  }
  void tell(const KvAnswer& m) {
    line.word("kv-answer").number("ranges=", m.ranges.size()).number("lists=", m.lists.size());
    tell(m.records);
  }
  void tell(const std::vector<KvRecord>& records) {
    for (std::size_t i = 0; i < records.size() && i < kDeltasToldMax; ++i) {
      line.name("", records[i].key).number("time=", records[i].time).name("by=", records[i].writer);
      if (records[i].deleted) line.word("deleted");
    }
    if (records.size() > kDeltasToldMax) line.number("and=", records.size() - kDeltasToldMax);
  }
  void tell(const EventName& m) { line.number("time=", m.time.value).number("bytes=", m.bytes); }
  void tell(const Hail& m) {
    line.word("hail").name("", m.node).name("from=", m.sender);
    if (m.stays) line.word("stays");
  }
  void tell(const HailAnswer& m) {
    line.word("hail-answer").name("", m.sender).word("caller=").append(to_string(m.caller));
    if (m.reached.valid()) line.word("reached=").append(to_string(m.reached));
    if (m.stays) line.word("stays");
  }
  void tell(const Farewell& m) { line.word("farewell").append(m.returns ? " returns" : ""); }
  void tell(const TcpProbeRequest& m) {
    line.word("witness-call").name("", m.subject).name("from=", m.sender).number("number=", m.number);
    line.number("ms=", m.patience_ms);
  }
  void tell(const TcpProbeAnswer& m) {
    line.word("witness-answer").name("", m.sender).number("number=", m.number).word(name_of(m.finding));
  }
  void tell(const Excuse& m) {
    line.word("excuse").name("", m.subject).number("inc=", m.incarnation.value).name("from=", m.prober);
    line.word(m.restarts ? "restarts" : "stands-still");
    for (const std::uint16_t port : m.refused_ports) line.number("refused=", port);
  }
  void tell(const ZonePing& m) { line.word("zone-ping").name("from=", m.sender); }
  void tell(const ZoneAck& m) { line.word("zone-ack").name("from=", m.sender).number("zones=", m.reports.size()); }
  void tell(const ZoneRelay& m) {
    line.word("zone-relay").name("from=", m.from).name("to=", m.to).number("bytes=", m.message.size());
  }
  void tell(const Doubt& m) {
    line.word("doubt").name("", m.subject).number("inc=", m.incarnation.value).name("from=", m.prober);
    if (m.restarts) line.word("restarts");
  }
  void tell(const NewLife& m) { line.word("new-life").name("", m.subject).name("from=", m.prober); }
  template <class Message>
  void source(Line& to, const Message& m) {
    if (!m.source_node.empty()) to.name("from=", m.source_node);
  }
  template <class Message>
  void accusation(std::string_view verb, const Message& m) {
    line.word(verb).name("", m.node).number("inc=", m.incarnation.value);
    if (verb != "left") line.name("from=", m.from);
  }
};

std::string describe_error(ByteView message, DecodeError error) {
  Line line;
  line.word(name_of(error));
  if (!message.empty()) {
    const char* type = word_of(static_cast<Type>(message[0]));
    type != nullptr ? line.word(type) : line.number("type=", message[0]);
  }
  return line.number("bytes=", message.size()).take();
}

// The wrappers around the messages of an opened datagram, outside in, and its size.
std::string describe_wrappers(const Envelope& envelope, ByteView datagram, const OpenedDatagram& opened) {
  Line line;
  ByteView packet = datagram;
  if (!envelope.label.empty()) {
    line.name("label=", envelope.label);
    packet = packet.subspan(2 + envelope.label.size());
  }
  if (opened.sealed) {
    line.word("sealed");
    packet = opened.plain;
  }
  const auto is = [&](Type type) { return !packet.empty() && packet[0] == static_cast<std::uint8_t>(type); };
  if (is(Type::crc) && packet.size() >= 5) {
    line.word("crc");
    packet = packet.subspan(5);
  }
  if (is(Type::compressed) && opened.inflated_used > 0) {
    line.word("compressed");
    packet = opened.inflated[0];
  }
  if (is(Type::compound)) line.word("compound");
  return line.number("bytes=", datagram.size()).take();
}

}  // namespace

std::string describe_message(ByteView message) {
  Line line;
  const auto stream = decode_stream_message(message, UINT32_MAX, UINT32_MAX);
  const auto datagram = decode_datagram_message(message);
  // A user message looks different on a stream, where a header gives its exact length.
  const bool in_stream = stream && *stream && (!datagram || std::holds_alternative<User>(**stream));
  if (in_stream) {
    std::visit(Words{line}, **stream);
  } else if (datagram) {
    std::visit(Words{line}, *datagram);
  } else if (stream) {
    return describe_error(message, DecodeError::truncated);
  } else {
    return describe_error(message, datagram.error() == DecodeError::unexpected ? stream.error() : datagram.error());
  }
  return line.take();
}

std::string describe_datagram(const Envelope& envelope, ByteView datagram, bool with_wrappers) {
  OpenedDatagram opened;
  if (const auto result = open_datagram(envelope, datagram, opened); !result) {
    return std::string(name_of(result.error())) + " datagram bytes=" + std::to_string(datagram.size());
  }
  std::string text;
  if (with_wrappers) text = "(" + describe_wrappers(envelope, datagram, opened) + ") ";
  std::string_view separator;
  for (const ByteView message : opened.messages) {
    text += separator;
    text += describe_message(message);
    separator = " + ";
  }
  if (opened.malformed_parts > 0) {
    text += separator;
    text += std::to_string(opened.malformed_parts) + " faulty";
  }
  return text;
}

std::string describe_datagram(ByteView datagram) { return describe_datagram(Envelope{}, datagram); }

}  // namespace hearsay::wire
