// Queries (Serf serf.go Query, handleQuery; query.go): questions to all members, and their answers to the node that
// asked. They are Serf's own messages, so Serf agents take part, and both membership protocols carry them as
// rumors.
//
// - Our own queries: Rounds asks, and collects the answers.
// - Queries of others: each is passed on once, unchanged. If its filters accept this node, the application gets it,
//   and may answer once. The answer is kept until the query's timeout, in case the node asks again. Answers sends
//   it.
// - "_serf_...": Serf's own queries, which nodes answer themselves (component/queries.h).
#pragma once

#include <map>
#include <set>
#include <string>

#include "base/per_second.h"
#include "base/rng.h"
#include "hearsay/queries.h"
#include "membership/component/lamport_clock.h"
#include "membership/component/queries.h"
#include "membership/component/seen.h"
#include "services/queries/answers.h"
#include "services/queries/rounds.h"
#include "services/service.h"

namespace hearsay::services {

// How long Serf waits for the answers to a query that is gossiped: 16 * gossip_interval * ceil(log10(N + 1)).
Duration query_timeout(Duration gossip_interval, std::uint32_t members);

// Queries of others are remembered until their timeout. If there are too many, the oldest that needs no answer is
// dropped.
inline constexpr std::size_t kHeardMax = 1024;
// Limit for sending our clock to nodes whose queries have too old a time.
inline constexpr std::uint32_t kTimesToldPerSecond = 16;

class Queries final : public Service {
 public:
  Queries(LamportTime start, base::Rng rng)
      : answers_(rng.fork("answers")), rounds_(rng.fork("rounds"), *this), clock_(start) {}
  Queries(const Config& config, base::Rng rng) : Queries(config.first_query_time, rng) {}

  void on_command(Context& context, CommandId id, const Query& query);
  void on_command(Context& context, CommandId id, const TakeQueries& command);
  void on_command(Context& context, CommandId id, const AnswerQuery& command);

  void meet(ServiceRegistry& registry) override { registry_ = &registry; }
  bool on_withdraw(Context& /*context*/, CommandId command) override { return rounds_.withdraw(command); }
  bool on_message(Context& context, const Origin& origin, wire::HearsayType type, ByteView body) override;
  void on_outcome(Context& context, const component::Outcome& outcome) override {
    rounds_.on_outcome(context, outcome);
  }
  void on_time(Context& context) override;
  Time next_deadline() const override;
  void fill(NodeInfo& info) const override;
  void hash(component::HashArchive& archive) override {
    archive(answers_, rounds_, clock_, seen_, handled_, tickets_, forget_);
  }

  // ---- for Serf's layer (membership/serf) ----

  // Passes Serf's own queries to `serf`, which must outlive all inputs.
  void serve(component::SerfQueries& serf) { serf_ = &serf; }
  // The clock's present time, which the next query gets.
  LamportTime reading() const { return clock_.reading(); }
  // Applies a time that a peer has sent.
  void learn(Context& context, const Origin& origin, LamportTime time);
  // Begins a query of this node and returns its message, which the caller must gossip. Fills in the sender, the
  // time and the timeout. Remembers the query, so that it is not passed on when it comes back.
  Bytes begin(Context& context, wire::Query& query);
  void answer(Context& context, const Asker& asker, std::uint32_t flags, ByteView payload) {
    answers_.send(context, asker, flags, payload);
  }
  // Whether an answer with this payload fits Serf's limit.
  static bool fits(const Context& context, const Asker& asker, ByteView payload) {
    return Answers::fits(context, asker, payload);
  }

 private:
  // A query that this node received, and the answer of this application.
  struct Heard {
    // sent: the answer was too large to keep, and was sent on a stream.
    enum class Said : std::uint8_t { nothing, quiet, answer, sent };
    Asker asker;
    bool on_streams = false;  // the asker accepts answers on streams
    Said said = Said::nothing;
    bool is_open = false;  // the application should answer
    std::string payload{};
  };

  // Handles a gossiped query.
  void on_query(Context& context, const Origin& origin, const wire::Query& query);
  // Handles a query that was sent directly on a stream, where it also gets its answer.
  bool on_ask(Context& context, const Origin& origin, const wire::Query& query);
  void on_response(Context& context, const Origin& origin, const wire::QueryResponse& response);
  void tell_time(Context& context, const wire::Query& query);
  // The remembered query, or null.
  const Heard* find(const Asker& asker) const;
  // Handles a new query: passes it to the application, or to the service that it is for.
  Heard take(Context& context, const Asker& asker, const wire::Query& query, bool on_streams);
  bool takes(std::string_view name) const { return names_.contains("*") || names_.contains(name); }

  static wire::QueryResponse said(const Context& context, const Heard& heard);
  void send(Context& context, const Heard& heard);

  Answers answers_;
  Rounds rounds_;
  component::LamportClock clock_;
  component::Seen seen_;
  // Those that the application got, by gossip or directly. The other copy may come after the query's end.
  component::Seen handled_;
  component::SerfQueries* serf_ = nullptr;
  ServiceRegistry* registry_ = nullptr;
  std::set<std::string, std::less<>> names_;  // of the queries that the application answers
  std::map<std::uint64_t, Heard> heard_;      // by ticket
  std::uint64_t tickets_ = 0;
  std::size_t open_ = 0;  // of heard_
  Time forget_ = kNever;  // when the first query of heard_ ends
  base::PerSecond times_told_{kTimesToldPerSecond};
};

}  // namespace hearsay::services
