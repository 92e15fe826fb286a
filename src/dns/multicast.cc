#include "dns/multicast.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/ascii.h"
#include "base/byte_io.h"
#include "dns/message.h"
#include "dns/name.h"

namespace hearsay::dns {
namespace {

constexpr std::uint16_t kMulticastInternet = 1;
// In multicast DNS, the highest bit of a class is a flag.
constexpr unsigned kMulticastClassBits = 0x7fff;
// The longest that RFC 6762, 6.7 allows in an answer to one client.
constexpr std::uint32_t kMulticastTtl = 10;
constexpr std::size_t kMulticastAnswerBytesMax = 1400;
// An agent sends four or five.
constexpr std::size_t kMulticastRecordsMax = 32;
constexpr std::size_t kPointersMax = 16;

// Reads a name that may be compressed, in lower case. `in` is a part of `message`.
std::optional<std::string> read_whole_name(base::ByteReader& in, ByteView message) {
  std::string name;
  base::ByteReader elsewhere(ByteView{});
  base::ByteReader* from = &in;
  for (std::size_t pointers = 0; name.size() < kNameBytesMax && pointers <= kPointersMax;) {
    const auto length = from->u8();
    if (!length) break;
    if (*length >= 0xc0) {
      const auto low = from->u8();
      const std::size_t place = (*length & 0x3fU) << 8 | low.value_or(0);
      if (!low || place >= message.size()) break;
      elsewhere = base::ByteReader(message.subspan(place));
      from = &elsewhere;
      ++pointers;
      continue;
    }
    const auto label = from->raw(*length);
    if (*length > kLabelBytesMax || !label) break;
    name += static_cast<char>(*length);
    name += as_text(*label);
    if (*length == 0) return base::lower_case(name);
  }
  return std::nullopt;
}

struct MulticastRecord {
  std::string owner;
  Type type;
  ByteView data;
};

// The first records of a message, of all sections. Those that are withdrawn (TTL 0) are left out.
std::vector<MulticastRecord> read_multicast_records(ByteView message) {
  base::ByteReader in(message);
  in.u16();
  const auto flags = in.u16();
  const auto questions = in.u16();
  const auto answers = in.u16();
  const auto authorities = in.u16();
  const auto additionals = in.u16();
  if (!additionals || (*flags & 0x780f) != 0) return {};  // an ordinary question or its answer, without error
  for (std::size_t i = 0; i < *questions; ++i) {
    if (!read_whole_name(in, message) || !in.u32()) return {};
  }
  std::vector<MulticastRecord> records;
  const std::size_t count = std::min(std::size_t{*answers} + *authorities + *additionals, kMulticastRecordsMax);
  for (std::size_t i = 0; i < count; ++i) {
    auto owner = read_whole_name(in, message);
    const auto type = in.u16();
    const auto record_class = in.u16();
    const auto ttl = in.u32();
    const auto bytes = in.u16();
    if (!owner || !type || !record_class || !ttl || !bytes) return {};
    const auto data = in.raw(*bytes);
    if (!data) return {};
    if (*ttl != 0) records.push_back({*std::move(owner), static_cast<Type>(*type), *data});
  }
  return records;
}

std::string with_length(std::string_view text) { return static_cast<char>(text.size()) + std::string(text); }

}  // namespace

std::string serf_service_name(std::string_view cluster) {
  const std::string name = make_name("_serf_" + std::string(cluster) + "._tcp.local");
  return name.size() + 1 + kLabelBytesMax <= kNameBytesMax ? name : std::string();  // an instance must fit in front
}

Bytes make_serf_question(std::string_view cluster, const Address& asker) {
  Bytes message;
  base::ByteWriter out(message);
  out.u32(0);  // id and flags
  out.u16(1);  // questions
  out.u16(0);
  out.u16(asker.valid() ? 2 : 0);  // authorities
  out.u16(0);
  out.raw(serf_service_name(cluster));
  out.u16(static_cast<std::uint16_t>(Type::ptr));
  out.u16(kMulticastInternet);
  if (!asker.valid()) return message;
  const std::string instance = with_length("asker") + serf_service_name(cluster);
  const auto begin_record = [&](Type type, std::size_t bytes) {
    out.raw(instance);
    out.u16(static_cast<std::uint16_t>(type));
    out.u16(kMulticastInternet);
    out.u32(kMulticastTtl);
    out.u16(static_cast<std::uint16_t>(bytes));
  };
  begin_record(Type::srv, 6 + instance.size());
  out.u32(0);  // priority and weight
  out.u16(asker.port);
  out.raw(instance);
  begin_record(asker.is_v4() ? Type::a : Type::aaaa, asker.ip_view().size());
  out.raw(asker.ip_view());
  return message;
}

Bytes make_serf_answer(ByteView question, std::string_view cluster, std::string_view member,
                       const Address& address) {
  const auto asked = read_question(question);
  const std::string service = serf_service_name(cluster);
  // Serf tells "Web" from "web".
  if (!asked || asked->as_asked != service || (asked->type != Type::ptr && asked->type != Type::any)) return {};
  if ((asked->record_class & kMulticastClassBits) != kMulticastInternet) return {};
  const std::string instance = with_length(member.substr(0, kLabelBytesMax)) + service;
  Bytes numbers;
  base::ByteWriter out(numbers);
  out.u16(10);  // priority
  out.u16(1);   // weight
  out.u16(address.port);

  Bytes message;
  Answer answer(*asked, kMulticastAnswerBytesMax, message);
  answer.add(Section::answer, Answer::kQuestion, Type::ptr, kMulticastTtl, {instance});
  const Answer::Place own = answer.data_place();
  // The instance is its own host, so that we make no claim to the machine's name.
  answer.add(Section::answer, own, Type::srv, kMulticastTtl, {as_text(numbers), instance});
  answer.add(Section::answer, own, address.is_v4() ? Type::a : Type::aaaa, kMulticastTtl,
             {as_text(address.ip_view())});
  answer.add(Section::answer, own, Type::txt, kMulticastTtl,
             {with_length("Serf '" + std::string(cluster) + "' cluster")});
  answer.finish();
  return message;
}

std::vector<Address> read_serf_answer(ByteView message, std::string_view cluster) {
  const std::string service = base::lower_case(serf_service_name(cluster));
  const auto records = read_multicast_records(message);
  std::vector<Address> found;
  for (const MulticastRecord& instance : records) {
    if (instance.type != Type::srv || !instance.owner.ends_with(service)) continue;
    base::ByteReader in(instance.data);
    const auto priority_and_weight = in.u32();
    const auto port = in.u16();
    const auto host = read_whole_name(in, message);
    if (!priority_and_weight || !port || *port == 0 || !host) continue;
    for (const MulticastRecord& record : records) {
      if ((record.type != Type::a && record.type != Type::aaaa) || record.owner != *host) continue;
      const Address address = Address::from_ip(record.data, *port);
      if (address.valid() && address.is_unicast()) found.push_back(address);
    }
  }
  return found;
}

}  // namespace hearsay::dns
