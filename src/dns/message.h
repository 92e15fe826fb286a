// DNS messages: reads questions, and writes their answers (RFC 1035, with EDNS of RFC 6891).
//
// A question's name comes first in its message, so there is nothing that it could be compressed with, and no
// pointer is ever followed. In answers, only the owners of records are compressed. Go's resolver rejects an answer
// with a compressed SRV target, and RFC 2782 forbids it.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "hearsay/address.h"
#include "hearsay/bytes.h"

namespace hearsay::dns {

enum class Type : std::uint16_t {
  a = 1,
  ns = 2,
  cname = 5,
  soa = 6,
  ptr = 12,
  txt = 16,
  aaaa = 28,
  srv = 33,
  opt = 41,
  ixfr = 251,
  axfr = 252,
  any = 255,
};

enum class Code : std::uint16_t {
  no_error = 0,
  format_error = 1,
  server_failure = 2,
  name_error = 3,  // NXDOMAIN
  not_implemented = 4,
  refused = 5,
  bad_version = 16,
};

inline constexpr std::size_t kPlainBytesMax = 512;       // an answer over UDP to a client without EDNS
inline constexpr std::size_t kDatagramBytesMax = 65507;  // no UDP payload over IPv4 is larger
inline constexpr std::size_t kStreamBytesMax = 65535;
inline constexpr std::size_t kQuestionBytesMax = 4096;  // a whole message; longer ones are not answered

struct Question {
  std::uint16_t id = 0;
  std::uint8_t opcode = 0;
  bool recursion_desired = false;
  bool checking_disabled = false;
  std::string name;      // in lower case, for look-ups; empty if it could not be read
  std::string as_asked;  // as the client spelled it. It expects the same spelling in the answer
  Type type = Type::a;
  std::uint16_t record_class = 1;
  struct Edns {
    std::uint16_t bytes_max = kPlainBytesMax;
    bool dnssec_ok = false;
  };
  std::optional<Edns> edns{};
  Address client{};             // who asks, over UDP
  Code error = Code::no_error;  // the answer, if something is wrong with the question itself
  bool may_wait = false;        // see Answer::postpone
};

// Calls `resume` once, later, when the handler can answer, and not after the server was destroyed.
using Wait = std::function<void(std::function<void()> resume)>;

// None: it has no header, or is an answer. It must not be answered, or two servers could go on for ever.
std::optional<Question> read_question(ByteView message);

// In the order in which they are written.
enum class Section : std::uint8_t { answer, authority, additional };

// Writes an answer. Records that do not fit are left out.
class Answer {
 public:
  // Where a name begins in this message, to use it again as an owner.
  using Place = std::size_t;
  static constexpr Place kQuestion = 12;

  // Replaces what is in `out`. REQUIRES: bytes_max >= kPlainBytesMax.
  Answer(const Question& question, std::size_t bytes_max, Bytes& out);

  void set_code(Code code) { code_ = code; }
  Code code() const { return code_; }
  // The client should ask again over TCP.
  void set_truncated() { truncated_ = true; }
  bool truncated() const { return truncated_; }
  // This answer is not sent. After the wait the handler gets the question again, and then must answer it. REQUIRES:
  // Question::may_wait.
  void postpone(Wait wait) { wait_ = std::move(wait); }
  const Wait& wait() const { return wait_; }

  // Appends a record, whose data are these parts. False: it does not fit, and nothing has changed. REQUIRES: no
  // record of a later section.
  using Parts = std::initializer_list<std::string_view>;
  bool add(Section section, Place owner, Type type, std::uint32_t ttl, Parts data);
  bool add(Section section, std::string_view owner, Type type, std::uint32_t ttl, Parts data);
  // Where the data of the latest record begin.
  Place data_place() const { return data_place_; }
  std::size_t count(Section section) const { return counts_[static_cast<std::size_t>(section)]; }
  // How many bytes of records still fit.
  std::size_t bytes_left() const { return bytes_max_ - out_.size(); }
  // Removes all records.
  void clear();

  // Writes the header, and what EDNS adds. Nothing may follow.
  void finish();

 private:
  bool add_record(Section section, std::string_view name, std::optional<Place> pointer, Type type,
                  std::uint32_t ttl, Parts data);

  const Question& question_;
  Bytes& out_;
  std::size_t bytes_max_;  // without what finish() appends
  std::size_t records_at_ = 0;
  Place data_place_ = 0;
  std::array<std::uint16_t, 3> counts_{};
  Code code_ = Code::no_error;
  bool truncated_ = false;
  Wait wait_;
};

// Writes records and the code. Is called only with a question that can be answered, in the class IN.
using Handler = std::function<void(const Question& question, Answer& answer)>;

enum class Transport : std::uint8_t { datagram, stream };
struct Client {
  Transport transport = Transport::datagram;
  Address address{};
  bool may_wait = false;
};
struct Outcome {
  Code code = Code::no_error;
  bool truncated = false;
  Wait wait{};  // not null: the answer is postponed
};
// Answers a message, also if it has errors. None: there is no answer to it.
std::optional<Outcome> respond(ByteView message, const Client& client, const Handler& handler, Bytes& out);

}  // namespace hearsay::dns
