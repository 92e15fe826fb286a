#include "rpc/response.h"

#include "base/byte_io.h"
#include "base/utf8.h"
#include "wire/msgpack.h"

namespace hearsay::rpc {
namespace {

// Writes one value. Gossip has no `bin`, so MsgpackWriter lacks it.
class Encoder {
 public:
  void record(std::size_t fields) { out_.map(fields); }
  wire::MsgpackWriter& key(std::string_view name) {
    out_.text(name);
    return out_;
  }
  void binary(std::string_view name, ByteView value) {
    if (value.empty()) return key(name).nil();
    const unsigned width = value.size() <= 0xff ? 1 : value.size() <= 0xffff ? 2 : 4;
    key(name).byte(static_cast<std::uint8_t>(0xc4 + width / 2));
    for (unsigned i = width; i-- > 0;) out_.byte(static_cast<std::uint8_t>(value.size() >> (8 * i)));
    out_.flush();
    writer_.raw(value);
  }
  void texts(std::string_view name, const Tags& values) {
    key(name).map(values.size());
    for (const auto& [entry_key, value] : values) key(entry_key).text(value);
  }
  void member(const Member& member) {
    record(11);
    binary("Addr", member.address.ip_view());
    key("DelegateCur").whole(member.versions[5]);
    key("DelegateMax").whole(member.versions[4]);
    key("DelegateMin").whole(member.versions[3]);
    key("Name").text(member.name);
    key("Port").whole(member.address.port);
    key("ProtocolCur").whole(member.versions[2]);
    key("ProtocolMax").whole(member.versions[1]);
    key("ProtocolMin").whole(member.versions[0]);
    key("Status").text(status_word(member.status));
    texts("Tags", member.tags);
  }
  Bytes take() {
    out_.flush();
    return std::move(bytes_);
  }

 private:
  Bytes bytes_;
  base::ByteWriter writer_{bytes_};
  wire::MsgpackWriter out_{writer_};
};

// Errors repeat what the client has sent. Some clients fail on a text that is no UTF-8.
std::string valid_utf8(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const std::string_view before = text;
    bool broken = false;
    base::take_rune(text, &broken);
    out += broken ? std::string_view("?") : before.substr(0, before.size() - text.size());
  }
  return out;
}

Bytes encode_query_record(std::string_view type, std::string_view from, std::string_view payload) {
  Encoder out;
  out.record(3);
  out.key("From").text(from);
  out.binary("Payload", as_bytes(payload));
  out.key("Type").text(type);
  return out.take();
}

}  // namespace

Bytes encode_header(std::uint64_t seq, std::string_view error) {
  Encoder out;
  out.record(2);
  out.key("Error").text(valid_utf8(error));
  out.key("Seq").whole(seq);
  return out.take();
}

std::string_view status_word(Status status) { return name_of(status == Status::suspect ? Status::alive : status); }

Bytes encode_joined(std::uint32_t peers) {
  Encoder out;
  out.record(1);
  out.key("Num").whole(peers);
  return out.take();
}

Bytes encode_members(std::span<const Member* const> members) {
  Encoder out;
  out.record(1);
  out.key("Members").array(members.size());
  for (const Member* member : members) out.member(*member);
  return out.take();
}

Bytes encode_coordinate(const std::optional<Coordinate>& coordinate) {
  const Coordinate shown = coordinate.value_or(Coordinate{{}, 0, 0, 0});
  Encoder out;
  out.record(2);
  out.key("Coord").map(4);
  out.key("Adjustment").real(shown.adjustment);
  out.key("Error").real(shown.error);
  out.key("Height").real(shown.height);
  wire::MsgpackWriter& vector = out.key("Vec");
  if (coordinate) {
    vector.array(shown.position.size());
    for (const double value : shown.position) vector.real(value);
  } else {
    vector.nil();
  }
  out.key("Ok").boolean(coordinate.has_value());
  return out.take();
}

Bytes encode_stats(const StatGroups& groups) {
  Encoder out;
  out.record(groups.size());
  for (const auto& [name, values] : groups) out.texts(name, values);
  return out.take();
}

Bytes encode_keys(const KeyReport& report) {
  Encoder out;
  out.record(5);
  if (report.keys.empty()) {
    out.key("Keys").nil();
  } else {
    out.key("Keys").map(report.keys.size());
    for (const auto& [key, holders] : report.keys) out.key(key).whole(holders);
  }
  out.texts("Messages", report.messages);
  out.key("NumErr").whole(report.failed);
  out.key("NumNodes").whole(report.asked);
  out.key("NumResp").whole(report.answered);
  return out.take();
}

Bytes encode_member_event(std::string_view event, const Member& member) {
  Encoder out;
  out.record(2);
  out.key("Event").text(event);
  out.key("Members").array(1);
  out.member(member);
  return out.take();
}

Bytes encode_user_event(const UserEvent& event) {
  Encoder out;
  out.record(5);
  out.key("Coalesce").boolean(event.coalesce);
  out.key("Event").text("user");
  out.key("LTime").whole(event.time.value);
  out.key("Name").text(event.name);
  out.binary("Payload", as_bytes(event.payload));
  return out.take();
}

Bytes encode_query_event(std::uint64_t id, const QueryAsked& query) {
  Encoder out;
  out.record(5);
  out.key("Event").text("query");
  out.key("ID").whole(id);
  out.key("LTime").whole(query.time.value);
  out.key("Name").text(query.name);
  out.binary("Payload", as_bytes(query.payload));
  return out.take();
}

Bytes encode_log_line(std::string_view line) {
  Encoder out;
  out.record(1);
  out.key("Log").text(line);
  return out.take();
}

Bytes encode_query_reply(const QueryReply& reply) {
  return encode_query_record(reply.is_ack ? "ack" : "response", reply.from, reply.payload);
}

Bytes encode_query_done() { return encode_query_record("done", "", ""); }

}  // namespace hearsay::rpc
