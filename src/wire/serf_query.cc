#include "wire/serf_query.h"

#include <algorithm>

#include "base/pattern.h"
#include "wire/messages.h"
#include "wire/msgpack.h"
#include "wire/serf.h"

namespace hearsay::wire {

namespace {

constexpr std::uint8_t kNodeFilter = 0;
constexpr std::uint8_t kTagFilter = 1;

// The body after Serf's type byte, if that is `type`.
Decoded<ByteView> body_of(ByteView payload, SerfType type) {
  if (payload.empty()) return Failure(DecodeError::truncated);
  if (payload[0] != static_cast<std::uint8_t>(type)) return Failure(DecodeError::unexpected);
  return payload.subspan(1);
}

bool names_pass(ByteView filter, std::string_view name) {
  MsgpackReader in(filter);
  for (std::uint64_t left = in.array(); left > 0 && in.ok(); --left) {
    std::string_view listed;
    in.read(listed);
    if (in.ok() && listed == name) return true;
  }
  return false;
}

// A missing tag counts as empty.
bool tag_passes(ByteView filter, ByteView meta) {
  std::string_view tag;
  std::string_view expression;
  MsgpackReader in(filter);
  in.record(field("Tag", tag), field("Expr", expression));
  if (!in.ok()) return false;
  const auto pattern = base::Pattern::compile(expression);
  if (!pattern) return false;
  const Tags tags = decode_tags(meta);
  const auto found = tags.find(tag);
  return pattern->found_in(found == tags.end() ? std::string_view() : std::string_view(found->second));
}

void write_texts(MsgpackWriter& out, const std::vector<std::string>& texts) {
  if (texts.empty()) return out.nil();
  out.array(texts.size());
  for (const auto& text : texts) out.text(text);
}

// A reader for the field of a record that lists keys or names.
auto texts_into(std::vector<std::string>& texts) {
  return [&texts](MsgpackReader& list) {
    texts.clear();
    for (std::uint64_t left = list.array(); left > 0 && list.ok(); --left) {
      std::string_view text;
      list.read(text);
      if (texts.size() >= kKeysListedMax) return list.fail(DecodeError::too_large);
      if (list.ok()) texts.emplace_back(text);
    }
  };
}

void write_standing(MsgpackWriter& out, const KeyStanding& standing) {
  out.map(6);
  out.text("Clock");
  out.whole(standing.clock.value);
  out.text("Down");
  write_texts(out, standing.down);
  out.text("Known");
  out.whole(standing.known);
  out.text("Saves");
  out.boolean(standing.saves);
  out.text("Turn");
  out.whole(static_cast<std::uint8_t>(standing.turn));
  out.text("Up");
  write_texts(out, standing.up);
}

KeyStanding read_standing(MsgpackReader& in) {
  KeyStanding standing;
  std::uint8_t turn = 0;
  in.record(field("Clock", standing.clock), field("Down", texts_into(standing.down)),
            field("Known", standing.known), field("Saves", standing.saves), field("Turn", turn),
            field("Up", texts_into(standing.up)));
  standing.turn = std::min(static_cast<KeyTurn>(turn), KeyTurn::changing);
  return standing;
}

}  // namespace

void encode(ByteWriter& out, const KeyRequest& message) {
  auto map = begin_message(out, SerfType::key_request);
  map.map(1);
  map.text("Key");
  map.text(as_text(message.key));
}

void encode(ByteWriter& out, const KeyResponse& message) {
  auto map = begin_message(out, SerfType::key_response);
  map.map(message.standing ? 5 : 4);
  if (message.standing) {
    map.text("Hearsay");
    write_standing(map, *message.standing);
  }
  map.text("Keys");
  write_texts(map, message.keys);
  map.text("Message");
  map.text(message.message);
  map.text("PrimaryKey");
  map.text(message.primary);
  map.text("Result");
  map.boolean(message.result);
}

void encode(ByteWriter& out, const ConflictResponse& message) {
  auto map = begin_message(out, SerfType::conflict_response);
  const auto& v = message.versions;
  map.map(11);
  map.text("Addr");
  map.bytes(message.addr);
  map.text("DelegateCur");
  map.whole(v[5]);
  map.text("DelegateMax");
  map.whole(v[4]);
  map.text("DelegateMin");
  map.whole(v[3]);
  map.text("Name");
  map.text(message.name);
  map.text("Port");
  map.whole(message.port);
  map.text("ProtocolCur");
  map.whole(v[2]);
  map.text("ProtocolMax");
  map.whole(v[1]);
  map.text("ProtocolMin");
  map.whole(v[0]);
  map.text("Status");
  map.whole(message.status);
  map.text("Tags");
  map.map(message.tags.size());
  for (const auto& [key, value] : message.tags) {
    map.text(key);
    map.text(value);
  }
}

void encode_unknown_member(ByteWriter& out) { begin_message(out, SerfType::conflict_response).nil(); }

Decoded<KeyRequest> decode_key_request(ByteView payload) {
  const auto body = body_of(payload, SerfType::key_request);
  if (!body) return Failure(body.error());
  MsgpackReader in(*body);
  KeyRequest message;
  in.record(field("Key", message.key));
  if (!in.ok()) return Failure(in.error());
  return message;
}

Decoded<KeyResponse> decode_key_response(ByteView payload) {
  const auto body = body_of(payload, SerfType::key_response);
  if (!body) return Failure(body.error());
  MsgpackReader in(*body);
  KeyResponse message;
  std::string_view text;
  std::string_view primary;
  in.record(field("Result", message.result), field("Message", text), field("Keys", texts_into(message.keys)),
            field("PrimaryKey", primary),
            field("Hearsay", [&](MsgpackReader& inner) { message.standing = read_standing(inner); }));
  if (!in.ok()) return Failure(in.error());
  message.message = text;
  message.primary = primary;
  return message;
}

Decoded<ConflictResponse> decode_conflict_response(ByteView payload) {
  const auto body = body_of(payload, SerfType::conflict_response);
  if (!body) return Failure(body.error());
  MsgpackReader in(*body);
  ConflictResponse message;
  in.record(field("Name", message.name), field("Addr", message.addr), field("Port", message.port));
  if (!in.ok()) return Failure(in.error());
  return message;
}

Bytes filter_by_name(const std::vector<std::string>& names) {
  Bytes filter{kNodeFilter};
  ByteWriter writer(filter);
  MsgpackWriter list(writer);
  list.array(names.size());
  for (const std::string& name : names) list.text(name);
  return filter;
}

Bytes filter_by_tag(std::string_view tag, std::string_view expression) {
  Bytes filter{kTagFilter};
  ByteWriter writer(filter);
  MsgpackWriter map(writer);
  map.map(2);
  map.text("Expr");
  map.text(expression);
  map.text("Tag");
  map.text(tag);
  return filter;
}

bool filters_pass(const std::vector<ByteView>& filters, std::string_view name, ByteView meta) {
  std::size_t tag_filters = 0;
  return std::ranges::all_of(filters, [&](ByteView filter) {
    if (filter.empty()) return false;
    if (filter[0] == kNodeFilter) return names_pass(filter.subspan(1), name);
    return filter[0] == kTagFilter && ++tag_filters <= kTagFiltersMax && tag_passes(filter.subspan(1), meta);
  });
}

}  // namespace hearsay::wire
