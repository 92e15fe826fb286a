#include "wire/heartbeat.h"

#include <algorithm>

#include "hearsay/config.h"
#include "wire/memberlist.h"
#include "wire/messages.h"

namespace hearsay::wire {

namespace {

enum class Section : std::uint8_t {
  entries = 1,
  wants = 2,
  opinions = 3,
  reason = 4,
  settings = 5,
  number = 6,
  settled = 7,
  forgotten = 8,
  addressee = 9,
  cluster = 10,
  failed = 11,
  forgotten_left = 12,
  absent = 13,
  stopped = 14
};
constexpr std::uint8_t kHasFacts = 1;
constexpr std::uint8_t kLeft = 2;
constexpr std::size_t kVersionsBytes = 6;

void write_bounded_name(ByteWriter& out, std::string_view text) {
  const auto told = text.substr(0, kNameBytesMax);
  out.u8(static_cast<std::uint8_t>(told.size()));
  out.raw(told);
}

void write(ByteWriter& out, const HeartbeatEntry& entry) {
  out.u8(static_cast<std::uint8_t>((entry.has_facts ? kHasFacts : 0) | (entry.left ? kLeft : 0)));
  write_bounded_name(out, entry.name);
  out.u32(entry.generation.value);
  out.u64(entry.heartbeat);
  out.u32(entry.facts);
  if (!entry.has_facts) return;
  out.u8(static_cast<std::uint8_t>(entry.addr.size()));
  out.raw(entry.addr);
  out.u16(entry.port);
  out.raw(entry.vsn);
  out.u16(static_cast<std::uint16_t>(entry.meta.size()));
  out.raw(entry.meta);
}

// Writes a section after a gap for its length, which is then filled in.
template <class Write>
void section(ByteWriter& out, Section kind, Write write_it) {
  out.u8(static_cast<std::uint8_t>(kind));
  const std::size_t gap = out.size();
  out.u32(0);
  write_it();
  const auto bytes = static_cast<std::uint32_t>(out.size() - gap - 4);
  for (int i = 0; i < 4; ++i)
    out.out()[gap + static_cast<std::size_t>(i)] = static_cast<std::uint8_t>(bytes >> (24 - 8 * i));
}

void write_member_names(ByteWriter& out, Section kind, const std::vector<std::string_view>& names) {
  if (names.empty()) return;
  section(out, kind, [&] {
    for (const std::string_view name : names) write_bounded_name(out, name);
  });
}

void write_opinions(ByteWriter& out, const Heartbeat& message, Section kind) {
  const bool settled = kind == Section::settled;
  if (std::ranges::count(message.opinions, settled, &Opinion::settled) == 0) return;
  section(out, kind, [&] {
    for (const auto& opinion : message.opinions) {
      if (opinion.settled != settled) continue;
      write_bounded_name(out, opinion.observer);
      write_bounded_name(out, opinion.subject);
      out.u32(opinion.generation.value);
      out.u64(opinion.heartbeat);
    }
  });
}

void write_stopped(ByteWriter& out, const std::vector<StoppedMember>& stopped) {
  if (stopped.empty()) return;
  section(out, Section::stopped, [&] {
    for (const StoppedMember& member : stopped) {
      write_bounded_name(out, member.name);
      out.u32(member.generation.value);
      out.u32(member.silent_ms);
    }
  });
}

void write_payload(ByteWriter& out, const Heartbeat& message) {
  out.u8(kHearsayUserType);
  out.u8(static_cast<std::uint8_t>(message.type));
  out.u8(message.version);
  write_bounded_name(out, message.sender);
  out.u32(message.generation.value);
  out.u64(message.sequence);
  if (!message.entries.empty()) {
    section(out, Section::entries, [&] {
      for (const auto& entry : message.entries) write(out, entry);
    });
  }
  write_member_names(out, Section::wants, message.wants);
  write_member_names(out, Section::failed, message.failed);
  write_opinions(out, message, Section::opinions);
  write_opinions(out, message, Section::settled);
  if (!message.reason.empty())
    section(out, Section::reason, [&] { out.raw(message.reason.substr(0, kHeartbeatReasonMax)); });
  if (message.interval_ms != 0) section(out, Section::settings, [&] { out.u32(message.interval_ms); });
  if (message.number != 0) section(out, Section::number, [&] { out.u64(message.number); });
  if (!message.addressee.empty()) section(out, Section::addressee, [&] { out.raw(message.addressee); });
  if (!message.cluster.empty()) section(out, Section::cluster, [&] { out.raw(message.cluster); });
  if (!message.absent.empty()) section(out, Section::absent, [&] { out.raw(message.absent); });
  write_stopped(out, message.stopped);
  if (message.forgotten.empty()) return;
  section(out, Section::forgotten, [&] {
    for (const auto& member : message.forgotten) {
      write_bounded_name(out, member.name);
      out.u32(member.generation.value);
    }
  });
  if (std::ranges::none_of(message.forgotten, &ForgottenMember::has_left)) return;
  section(out, Section::forgotten_left, [&] {
    for (const auto& member : message.forgotten) out.u8(member.has_left ? 1 : 0);
  });
}

// After an error, reads as if nothing were left. The error is checked at the end.
class Reader {
 public:
  explicit Reader(ByteView bytes) : in_(bytes) {}
  bool more() const { return !error_ && !in_.empty(); }
  std::uint8_t u8() { return take(in_.u8()); }
  std::uint16_t u16() { return take(in_.u16()); }
  std::uint32_t u32() { return take(in_.u32()); }
  std::uint64_t u64() { return take(in_.u64()); }
  ByteView raw(std::size_t count) { return take(in_.raw(count)); }
  std::string_view name() {
    const std::size_t size = u8();
    if (size > kNameBytesMax) fail(DecodeError::too_large);
    if (size == 0) fail(DecodeError::malformed);
    return as_text(raw(size));
  }
  void fail(DecodeError error) {
    if (!error_) error_ = error;
  }
  std::optional<DecodeError> error() const { return error_; }

 private:
  template <class T>
  T take(const std::optional<T>& value) {
    if (value && !error_) return *value;
    fail(DecodeError::truncated);
    return {};
  }
  base::ByteReader in_;
  std::optional<DecodeError> error_;
};

HeartbeatEntry read_entry(Reader& in) {
  HeartbeatEntry entry;
  const std::uint8_t flags = in.u8();
  if ((flags & ~(kHasFacts | kLeft)) != 0) in.fail(DecodeError::malformed);
  entry.left = (flags & kLeft) != 0;
  entry.has_facts = (flags & kHasFacts) != 0;
  entry.name = in.name();
  entry.generation = Incarnation{in.u32()};
  entry.heartbeat = in.u64();
  entry.facts = in.u32();
  if (!entry.has_facts) return entry;
  const std::size_t addr_bytes = in.u8();
  if (addr_bytes != 4 && addr_bytes != 16) in.fail(DecodeError::malformed);
  entry.addr = in.raw(addr_bytes);
  entry.port = in.u16();
  entry.vsn = in.raw(kVersionsBytes);
  const std::size_t meta_bytes = in.u16();
  if (meta_bytes > kMetaBytesMax) in.fail(DecodeError::too_large);
  entry.meta = in.raw(meta_bytes);
  return entry;
}

Opinion read_opinion(Reader& in, bool settled) {
  Opinion opinion;
  opinion.settled = settled;
  opinion.observer = in.name();
  opinion.subject = in.name();
  opinion.generation = Incarnation{in.u32()};
  opinion.heartbeat = in.u64();
  return opinion;
}

}  // namespace

const char* name_of(HearsayType type) {
  constexpr const char* kNames[] = {"beats", "pull",       "syn",  "ack",        "want",
                                    "echo",  "echo-reply", "look", "look-reply", "refused"};
  return is_heartbeat(type) ? kNames[static_cast<std::size_t>(type) - static_cast<std::size_t>(HearsayType::beats)]
                            : "extension";
}

std::size_t encoded_bytes(const HeartbeatEntry& entry) {
  const std::size_t counters = 1 + 1 + entry.name.size() + 4 + 8 + 4;
  return entry.has_facts ? counters + 1 + entry.addr.size() + 2 + kVersionsBytes + 2 + entry.meta.size() : counters;
}

void encode(ByteWriter& out, const Heartbeat& message) {
  out.u8(static_cast<std::uint8_t>(Type::user));
  write_payload(out, message);
}

void encode(ByteWriter& out, const HeartbeatOnStream& on_stream) {
  Bytes payload;
  ByteWriter writer(payload);
  write_payload(writer, on_stream.message);
  encode_stream(out, User{payload});
}

Decoded<void> decode_heartbeat(ByteView body, Heartbeat& into) {
  into.clear();
  Reader in(body);
  into.version = in.u8();
  if (!in.error() && into.version == 0) in.fail(DecodeError::malformed);
  into.sender = in.name();
  into.generation = Incarnation{in.u32()};
  into.sequence = in.u64();
  while (in.more()) {
    const auto kind = static_cast<Section>(in.u8());
    const std::size_t bytes = in.u32();
    Reader part(in.raw(bytes));
    if (in.error()) break;
    switch (kind) {
      case Section::entries:
        while (part.more()) into.entries.push_back(read_entry(part));
        break;
      case Section::wants:
        while (part.more()) into.wants.push_back(part.name());
        break;
      case Section::failed:
        while (part.more()) into.failed.push_back(part.name());
        break;
      case Section::opinions:
      case Section::settled:
        while (part.more()) into.opinions.push_back(read_opinion(part, kind == Section::settled));
        break;
      case Section::reason:
        if (bytes > kHeartbeatReasonMax) part.fail(DecodeError::too_large);
        into.reason = as_text(part.raw(std::min(bytes, kHeartbeatReasonMax)));
        break;
      case Section::settings:
        into.interval_ms = part.u32();
        break;
      case Section::number:
        into.number = part.u64();
        break;
      case Section::addressee:
      case Section::cluster:
        if (bytes > kNameBytesMax) part.fail(DecodeError::too_large);
        (kind == Section::cluster ? into.cluster : into.addressee) = as_text(part.raw(bytes));
        break;
      case Section::absent:
        into.absent = part.raw(bytes);
        break;
      case Section::stopped:
        while (part.more()) into.stopped.push_back({part.name(), Incarnation{part.u32()}, part.u32()});
        break;
      case Section::forgotten_left:
        for (std::size_t i = 0; i < into.forgotten.size() && part.more(); ++i)
          into.forgotten[i].has_left = part.u8() != 0;
        break;
      case Section::forgotten:
        while (part.more()) {
          const std::string_view name = part.name();
          into.forgotten.push_back({name, Incarnation{part.u32()}});
        }
        break;
    }
    if (part.error()) in.fail(*part.error());
  }
  if (in.error()) return Failure(*in.error());
  return {};
}

}  // namespace hearsay::wire
