#include "dns/message.h"

#include <algorithm>

#include "base/ascii.h"
#include "base/byte_io.h"
#include "dns/name.h"

namespace hearsay::dns {
namespace {

constexpr std::uint16_t kInternet = 1;
constexpr std::uint16_t kAnyClass = 255;

constexpr unsigned kIsAnswer = 0x8000;
constexpr unsigned kAuthoritative = 0x0400;
constexpr unsigned kTruncated = 0x0200;
constexpr unsigned kRecursionDesired = 0x0100;
constexpr unsigned kCheckingDisabled = 0x0010;
constexpr std::uint32_t kDnssecOk = 0x8000;

constexpr std::size_t kOptBytes = 11;
constexpr std::size_t kFixedBytes = 10;  // of a record, between its owner and its data
constexpr std::size_t kPointerPlaceMax = 0x3fff;

void append(Bytes& out, std::string_view bytes) { out.insert(out.end(), bytes.begin(), bytes.end()); }

// The name of the question, with its lengths. None: it is compressed, too long, or incomplete.
std::optional<std::string_view> read_name(base::ByteReader& in) {
  const std::string_view rest = as_text(in.rest());
  std::size_t bytes = 0;
  while (bytes < std::min(rest.size(), kNameBytesMax)) {
    const auto label = static_cast<unsigned char>(rest[bytes]);
    if (label > kLabelBytesMax) return std::nullopt;
    bytes += 1U + label;
    if (label != 0) continue;
    in.raw(bytes);
    return rest.substr(0, bytes);
  }
  return std::nullopt;
}

// The owner of another record. It may end with a pointer, which nobody needs to follow.
bool skip_name(base::ByteReader& in) {
  while (const auto label = in.u8()) {
    if (*label == 0) return true;
    if (*label > kLabelBytesMax) return *label >= 0xc0 && in.u8();
    if (!in.raw(*label)) return false;
  }
  return false;
}

// Reads what follows the question. Only the record of EDNS matters.
Code read_records(base::ByteReader& in, std::size_t count, Question& question) {
  Code code = Code::no_error;
  for (; count > 0; --count) {
    const bool is_root = !in.empty() && in.rest()[0] == 0;
    if (!skip_name(in)) return Code::format_error;
    const auto type = in.u16();
    const auto record_class = in.u16();
    const auto ttl = in.u32();
    const auto bytes = in.u16();
    if (!type || !record_class || !ttl || !bytes || !in.raw(*bytes)) return Code::format_error;
    if (*type != static_cast<std::uint16_t>(Type::opt)) continue;
    if (!is_root || question.edns) return Code::format_error;
    question.edns = {std::max<std::uint16_t>(*record_class, kPlainBytesMax), (*ttl & kDnssecOk) != 0};
    if ((*ttl >> 16 & 0xff) != 0) code = Code::bad_version;
  }
  return code;
}

}  // namespace

std::optional<Question> read_question(ByteView message) {
  base::ByteReader in(message);
  const auto id = in.u16();
  const auto flags = in.u16();
  const auto questions = in.u16();
  const auto answers = in.u16();
  const auto authorities = in.u16();
  const auto additionals = in.u16();
  if (!additionals || (*flags & kIsAnswer) != 0) return std::nullopt;
  Question question;
  question.id = *id;
  question.opcode = *flags >> 11 & 0xf;
  question.recursion_desired = (*flags & kRecursionDesired) != 0;
  question.checking_disabled = (*flags & kCheckingDisabled) != 0;
  if (question.opcode != 0) {
    question.error = Code::not_implemented;
    return question;
  }
  const auto name = *questions == 1 ? read_name(in) : std::nullopt;
  const auto type = in.u16();
  const auto record_class = in.u16();
  if (!name || !record_class) {
    question.error = Code::format_error;
    return question;
  }
  question.as_asked = *name;
  question.name = base::lower_case(*name);  // lengths are below 64, so they are no letters
  question.type = static_cast<Type>(*type);
  question.record_class = *record_class;
  question.error = read_records(in, std::size_t{*answers} + *authorities + *additionals, question);
  if (question.error != Code::no_error) return question;
  if (*record_class != kInternet && *record_class != kAnyClass) question.error = Code::refused;
  if (question.type == Type::axfr || question.type == Type::ixfr) question.error = Code::not_implemented;
  return question;
}

Answer::Answer(const Question& question, std::size_t bytes_max, Bytes& out)
    : question_(question), out_(out), bytes_max_(bytes_max - (question.edns ? kOptBytes : 0)) {
  out_.assign(kQuestion, 0);
  if (!question.name.empty()) {
    append(out_, question.as_asked);
    base::ByteWriter writer(out_);
    writer.u16(static_cast<std::uint16_t>(question.type));
    writer.u16(question.record_class);
  }
  records_at_ = out_.size();
}

bool Answer::add(Section section, Place owner, Type type, std::uint32_t ttl, Parts data) {
  if (owner <= kPointerPlaceMax) return add_record(section, {}, owner, type, ttl, data);
  // A pointer has 14 bits. The name there is not compressed, so it can be copied; not from `out_`, which may move.
  const std::string_view rest = as_text(ByteView(out_).subspan(owner));
  std::size_t bytes = 0;
  while (rest[bytes] != '\0') bytes += 1U + static_cast<unsigned char>(rest[bytes]);
  return add_record(section, std::string(rest.substr(0, bytes + 1)), {}, type, ttl, data);
}

bool Answer::add(Section section, std::string_view owner, Type type, std::uint32_t ttl, Parts data) {
  const std::string_view asked = question_.name;
  for (std::size_t own = 0; own < owner.size() && owner[own] != '\0';
       own += 1U + static_cast<unsigned char>(owner[own])) {
    const std::string_view rest = owner.substr(own);
    if (!asked.ends_with(rest)) continue;
    return add_record(section, owner.substr(0, own), kQuestion + asked.size() - rest.size(), type, ttl, data);
  }
  return add_record(section, owner, {}, type, ttl, data);
}

// `name` is followed by the pointer, if there is one.
bool Answer::add_record(Section section, std::string_view name, std::optional<Place> pointer, Type type,
                        std::uint32_t ttl, Parts data) {
  std::size_t data_bytes = 0;
  for (const std::string_view part : data) data_bytes += part.size();
  const std::size_t head_bytes = name.size() + (pointer ? 2 : 0) + kFixedBytes;
  if (head_bytes + data_bytes > bytes_left()) return false;
  // Byte by byte, long answers would take several times as long.
  const std::size_t begin = out_.size();
  out_.resize(begin + head_bytes + data_bytes);
  std::uint8_t* to = std::copy(name.begin(), name.end(), out_.data() + begin);
  const auto put = [&to](std::uint32_t number) {
    *to++ = static_cast<std::uint8_t>(number >> 8);
    *to++ = static_cast<std::uint8_t>(number);
  };
  if (pointer) put(0xc000 | static_cast<std::uint32_t>(*pointer));
  put(static_cast<std::uint16_t>(type));
  put(kInternet);
  put(ttl >> 16);
  put(ttl);
  put(static_cast<std::uint32_t>(data_bytes));
  data_place_ = begin + head_bytes;
  for (const std::string_view part : data) to = std::copy(part.begin(), part.end(), to);
  ++counts_[static_cast<std::size_t>(section)];
  return true;
}

void Answer::clear() {
  out_.resize(records_at_);
  counts_ = {};
}

void Answer::finish() {
  const auto code = static_cast<unsigned>(code_);
  std::size_t additionals = count(Section::additional);
  if (question_.edns) {
    base::ByteWriter writer(out_);
    writer.u8(0);
    writer.u16(static_cast<std::uint16_t>(Type::opt));
    writer.u16(kQuestionBytesMax);
    writer.u32(code >> 4 << 24 | (question_.edns->dnssec_ok ? kDnssecOk : 0));
    writer.u16(0);
    ++additionals;
  }
  const bool ours = code_ == Code::no_error || code_ == Code::name_error;
  const unsigned flags = kIsAnswer | unsigned{question_.opcode} << 11 | (ours ? kAuthoritative : 0) |
                         (truncated_ ? kTruncated : 0) | (question_.recursion_desired ? kRecursionDesired : 0) |
                         (question_.checking_disabled ? kCheckingDisabled : 0) | (code & 0xf);
  const std::array<std::size_t, 6> head{
      question_.id, flags, question_.name.empty() ? 0U : 1U, count(Section::answer), count(Section::authority),
      additionals};
  for (std::size_t i = 0; i < head.size(); ++i) {
    out_[2 * i] = static_cast<std::uint8_t>(head[i] >> 8);
    out_[2 * i + 1] = static_cast<std::uint8_t>(head[i]);
  }
}

std::optional<Outcome> respond(ByteView message, const Client& client, const Handler& handler, Bytes& out) {
  auto question = message.size() > kQuestionBytesMax ? std::nullopt : read_question(message);
  if (!question) return std::nullopt;
  question->client = client.address;
  question->may_wait = client.may_wait;
  std::size_t bytes_max = kStreamBytesMax;
  if (client.transport == Transport::datagram) {
    bytes_max =
        question->edns ? std::min<std::size_t>(question->edns->bytes_max, kDatagramBytesMax) : kPlainBytesMax;
  }
  Answer answer(*question, bytes_max, out);
  if (question->error != Code::no_error) {
    answer.set_code(question->error);
  } else {
    handler(*question, answer);
  }
  answer.finish();
  return Outcome{answer.code(), answer.truncated(), answer.wait()};
}

}  // namespace hearsay::dns
