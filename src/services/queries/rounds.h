// The queries that this node asks. Each ends when no more answers can come.
//
// A query to all members is gossiped, as in Serf, and each member answers once, by datagram. Named members are
// asked directly on a stream, and so are members that stay silent, at growing pauses. That only works with hearsay
// nodes. So a lost packet costs a second, but not the answer.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/rng.h"
#include "hearsay/queries.h"
#include "membership/component/queries.h"
#include "services/service.h"

namespace hearsay::services {

inline constexpr Duration kAskSilentAfter = std::chrono::seconds(1);

class Queries;

class Rounds {
 public:
  Rounds(base::Rng rng, Queries& queries) : rng_(rng), queries_(&queries) {}

  // Ends the command if it is refused, and returns null. Otherwise returns the query if this node itself is among
  // those asked.
  struct Begun {
    LamportTime time;
    std::uint32_t id = 0;
    Time deadline;
    bool asks_self = false;
  };
  std::optional<Begun> begin(component::Context& context, CommandId command, const Query& query);
  bool withdraw(CommandId command);
  // A member's answer or ack. False: it is for none of these queries. `origin` shows whether to trust the time.
  bool on_response(component::Context& context, const component::Origin& origin,
                   const wire::QueryResponse& response);
  void on_outcome(component::Context& context, const component::Outcome& outcome);
  void on_time(component::Context& context);
  Time next_deadline() const;
  // Ends the queries that can get no more answers.
  void settle(component::Context& context);
  std::size_t size() const { return rounds_.size(); }

  template <class Archive>
  void fields(Archive& archive) {
    archive(rng_, rounds_);
  }

 private:
  enum class Said : std::uint8_t { nothing, heard, quiet, answer, gone };
  struct Round {
    CommandId command;
    Query query;
    LamportTime time;
    std::uint32_t id = 0;
    Time began{};
    Time deadline{};
    Time again{};  // when to ask the silent members again
    Duration pause = kAskSilentAfter;
    unsigned retold = 0;  // how often it was gossiped again, because its time was too old for others
    std::map<std::string, Said, std::less<>> members{};
    std::size_t open = 0;  // how many of them may still answer
    std::uint32_t answered = 0;
    std::uint32_t others = 0;  // members that cannot understand it
    bool is_own() const { return query.name.starts_with(component::kOwnQueries); }
    bool is_ping() const { return query.name == kPingQuery; }
    std::uint32_t needed() const {
      return hearsay::needed(query.enough, static_cast<std::uint32_t>(members.size()));
    }
    void said(Said& of, Said now);
    template <class Archive>
    void fields(Archive& archive) {
      archive(command, time, id, deadline, again, open);
    }
  };
  std::optional<Error> validate_query(const component::Context& context, const Query& query) const;
  // Gossips the query.
  std::optional<Error> gossip(component::Context& context, Round& round);
  void ask_straight(component::Context& context, Round& round);
  // Leaves out members that turn out not to run hearsay, if only hearsay nodes understand this query.
  static void leave_out_others(const component::Context& context, Round& round);
  void end(component::Context& context, const Round& round) const;

  base::Rng rng_;
  Queries* queries_;
  std::vector<Round> rounds_;
};

}  // namespace hearsay::services
