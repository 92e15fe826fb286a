// For tests: makes questions, and reads answers as text. Unlike the server, it follows pointers.
#pragma once

#include <array>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "base/byte_io.h"
#include "dns/message.h"
#include "dns/name.h"
#include "hearsay/address.h"

namespace hearsay::dns {

inline constexpr std::uint16_t kTestId = 0x1234;

// `edns_bytes`: the size of answers that the client accepts; 0: without EDNS.
inline Bytes make_question(std::string_view name, Type type, std::uint16_t edns_bytes = 0) {
  Bytes out;
  base::ByteWriter writer(out);
  for (const unsigned number : {unsigned{kTestId}, 0x0100U, 1U, 0U, 0U, edns_bytes == 0 ? 0U : 1U}) {
    writer.u16(static_cast<std::uint16_t>(number));
  }
  writer.raw(make_name(name));
  writer.u16(static_cast<std::uint16_t>(type));
  writer.u16(1);
  if (edns_bytes == 0) return out;
  writer.u8(0);
  writer.u16(static_cast<std::uint16_t>(Type::opt));
  writer.u16(edns_bytes);
  writer.u32(0);
  writer.u16(0);
  return out;
}

// An answer as text: "web.consul. 0 SRV 1 256 80 n1.node.dc1.consul."
struct AnswerText {
  std::uint16_t id = 0;
  Code code = Code::no_error;
  bool authoritative = false;
  bool truncated = false;
  bool has_edns = false;
  std::string question;
  std::array<std::vector<std::string>, 3> records;

  const std::vector<std::string>& answers() const { return records[0]; }
  const std::vector<std::string>& authority() const { return records[1]; }
  const std::vector<std::string>& additional() const { return records[2]; }
};

class AnswerReader {
 public:
  explicit AnswerReader(ByteView message) : message_(message), in_(message) {}

  // Throws if anything is wrong with it.
  AnswerText read() {
    AnswerText out;
    out.id = number();
    const unsigned flags = number();
    need((flags & 0x8000) != 0);
    out.authoritative = (flags & 0x0400) != 0;
    out.truncated = (flags & 0x0200) != 0;
    unsigned code = flags & 0xf;
    const unsigned questions = number();
    const std::array<unsigned, 3> counts{number(), number(), number()};
    need(questions <= 1);
    if (questions == 1) {
      out.question = describe_name(name(true));
      number();
      number();
    }
    for (std::size_t section = 0; section < 3; ++section) {
      for (unsigned i = 0; i < counts[section]; ++i) {
        const std::string owner = describe_name(name(true));
        const auto type = static_cast<Type>(number());
        const unsigned record_class = number();
        const std::uint32_t ttl = *value(in_.u32());
        const std::size_t end = in_.left() - number() - 2;
        if (type == Type::opt) {
          need(section == 2 && owner == "." && !out.has_edns);
          out.has_edns = true;
          code |= ttl >> 24 << 4;
        } else {
          need(record_class == 1);
          out.records[section].push_back(owner + " " + std::to_string(ttl) + " " + data(type, end));
        }
        need(in_.left() == end);
      }
    }
    need(in_.empty());
    out.code = static_cast<Code>(code);
    return out;
  }

 private:
  static void need(bool condition) {
    if (!condition) throw std::runtime_error("a malformed answer");
  }
  template <class T>
  static std::optional<T> value(std::optional<T> read) {
    need(read.has_value());
    return read;
  }
  std::uint16_t number() { return *value(in_.u16()); }

  std::string name(bool may_be_compressed) {
    std::string out;
    base::ByteReader in = in_;
    bool jumped = false;
    while (true) {
      const std::size_t here = message_.size() - in.left();
      const std::uint8_t label = *value(in.u8());
      if (label >= 0xc0) {
        need(may_be_compressed);
        const std::size_t to = (label & 0x3fU) << 8 | *value(in.u8());
        need(to < here && to >= 12);
        if (!jumped) in_ = in;
        jumped = true;
        in = base::ByteReader(message_.subspan(to));
        continue;
      }
      need(label <= kLabelBytesMax);
      out += static_cast<char>(label);
      if (label == 0) break;
      out += as_text(*value(in.raw(label)));
      need(out.size() < kNameBytesMax);
    }
    if (!jumped) in_ = in;
    return out;
  }

  std::string data(Type type, std::size_t end) {
    const auto target = [this] { return describe_name(name(false)); };
    const auto text = [](unsigned value) { return std::to_string(value) + " "; };
    switch (type) {
      case Type::a:
        return "A " + ip_to_string(Address::from_ip(*value(in_.raw(4)), 0));
      case Type::aaaa:
        return "AAAA " + ip_to_string(Address::from_ip(*value(in_.raw(16)), 0));
      case Type::ns:
        return "NS " + target();
      case Type::cname:
        return "CNAME " + target();
      case Type::ptr:
        return "PTR " + target();
      case Type::srv: {
        std::string out = "SRV ";
        for (int i = 0; i < 3; ++i) out += text(number());
        return out + target();
      }
      case Type::soa: {
        std::string out = "SOA " + target() + " ";
        out += target();
        for (int i = 0; i < 5; ++i) out += " " + std::to_string(*value(in_.u32()));
        return out;
      }
      case Type::txt: {
        std::string out = "TXT";
        while (in_.left() > end) {
          const std::uint8_t bytes = *value(in_.u8());
          out += " \"" + std::string(as_text(*value(in_.raw(bytes)))) + "\"";
        }
        return out;
      }
      default:
        need(false);
        return {};
    }
  }

  ByteView message_;
  base::ByteReader in_;
};

inline AnswerText read_answer(ByteView message) { return AnswerReader(message).read(); }

}  // namespace hearsay::dns
