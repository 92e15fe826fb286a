// Queries: ask all members, or some, and get their answers as they come. They are Serf's own messages, so Serf
// agents can ask and answer, too. A query to named members is sent directly to them. So it can also be used to send
// something to one member, and to get its answer.
//
//   host->ask(Query{"load"}, [](Result<QueryEnd> end) { ... }, [](const QueryReply& reply) { ... });
//
//   host->ask(TakeQueries{{"load"}});  // this application answers them
//   host->on<QueryAsked>([&](const QueryAsked& query) {
//     if (query.ticket != 0) host->ask(AnswerQuery{query.ticket, "0.7"});
//   });
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/holders.h"
#include "hearsay/ids.h"
#include "hearsay/member.h"
#include "hearsay/service.h"
#include "hearsay/time.h"

namespace hearsay {

inline constexpr std::size_t kQueryNameBytesMax = 128;
// For queries to all members: query and answer fit into one packet each (Serf's QuerySizeLimit,
// QueryResponseSizeLimit).
inline constexpr std::size_t kQueryPacketBytesMax = 1024;
// For queries to named hearsay nodes, which use a stream for query and answer.
inline constexpr std::size_t kQueryStreamBytesMax = std::size_t{256} << 10;
// At most this many members are asked on streams.
inline constexpr std::size_t kQueryStreamsMax = 16;
inline constexpr Duration kQueryTimeoutMax = std::chrono::minutes(10);
// Limit for our running queries, and for those of others that wait for this application.
inline constexpr std::size_t kQueriesMax = 64;

// The answer of one member.
struct QueryReply {
  static constexpr std::string_view kKind = "reply";
  void fields(Fields& to) const;
  std::string line() const;
  std::string from;
  std::string payload;
  bool is_ack = false;  // no answer: the member has got the query. Only with Query::acks
};

// The result of a query. Each asked member counts as one of four: answered, quiet, silent or gone.
struct QueryEnd {
  static constexpr std::string_view kKind = "end";
  void fields(Fields& to) const;
  std::string line() const;
  std::uint32_t asked = 0;          // members that were up and passed the filters, this node included
  std::uint32_t needed = 0;         // how many of them, by Query::enough
  std::uint32_t answered = 0;       // members that answered
  std::uint32_t quiet = 0;          // got the query, but nobody there answers it, or not in time
  std::uint32_t gone = 0;           // failed or left during the query
  std::vector<std::string> silent;  // may not have got the query, by name; at most kSilentToldMax
  bool more = false;                // there are more silent ones
  std::uint32_t others = 0;         // up, but not asked, because only hearsay nodes understand this query
  Duration took{};
};
inline constexpr std::size_t kSilentToldMax = 64;

// Asks members. Ends as soon as no more answers can come. Hearsay nodes report at once if nobody there answers this
// query. Serf agents do not, so the query waits for them until the timeout. Silent members are no error. Errors;
// then nobody is asked: invalid_argument (the name, a filter, relays, timeout), not_found (a named member is not
// up), too_large (the cause says how many bytes fit), wrong_state (too many queries are running).
struct Query {
  using Answer = QueryEnd;
  using Part = QueryReply;
  // 1 .. 128 bytes of UTF-8 without control characters. "_serf_..." is reserved for Serf, and "_hearsay_..." for
  // the nodes themselves.
  std::string name;
  std::string payload = {};             // any bytes
  std::vector<std::string> nodes = {};  // only these members; none: all
  // Only members whose tags match all these regular expressions: {"role", "^web$"}. A match may be anywhere in the
  // value. Supports the common part of Serf's expressions (literals, . * + ? | ( ) [ ] ^ $).
  Tags tags = {};
  // Each answer is also sent through this many other members, in case packets are lost; 0 .. 5.
  std::uint8_t relays = 0;
  // The query ends after this many answers. Default: all.
  Holders enough{};
  // 1 ms .. kQueryTimeoutMax. 0: as in Serf, 3 s for up to 9 members, and 3 s more for each additional digit.
  Duration timeout{};
  // Each member that has got the query is reported once, before its answer (QueryReply::is_ack).
  bool acks = false;
};
// The one query of Serf that applications may ask, with `acks`. No application gets it.
inline constexpr const char* kPingQuery = "_serf_ping";

// A query that this node has received, or sent itself.
struct QueryAsked {
  static constexpr std::string_view kKind = "query";
  void fields(Fields& to) const;
  std::string line() const;
  std::uint64_t ticket = 0;  // for AnswerQuery; 0: this application does not take this query
  std::string name;
  std::string payload;
  std::string from;  // the member that asks
  LamportTime time;
  Duration patience{};   // how long it waits for answers
  std::uint32_t id = 0;  // the asker's random number, which stays the same when it repeats the query
};

// Sets which queries this application answers; "*": all. For all others, the node reports at once that no answer
// will come. Each command replaces the previous one. Errors: invalid_argument (a name).
struct TakeQueries {
  struct Answer {};
  std::vector<std::string> names;
};

// Answers a query of QueryAsked, once. No payload: there is no answer. Errors: not_found (its time is over, or it
// was answered), too_large (the cause says how many bytes fit; answer again).
struct AnswerQuery {
  struct Answer {};
  std::uint64_t ticket = 0;
  std::optional<std::string> payload{};
};

// Figures about queries (NodeInfo::of).
struct QueryFigures {
  static constexpr std::string_view kKind = "queries";
  void fields(Fields& to) const;
  std::string line() const;
  LamportTime time;           // of the next query
  std::uint32_t running = 0;  // our own queries
  std::uint32_t open = 0;     // queries of others that this application has not answered yet
};

// What is wrong with this name; none: it is valid.
std::optional<Error> fault_of_query_name(std::string_view name);

}  // namespace hearsay
