// How far an event, a key or a member's state has spread.
//
// Members answer at once whether they have it, and for how long. Nobody fetches anything because of the question.
// The ages give the order of arrival without comparing clocks, also when the spreading is over.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "agent/overview/asking.h"
#include "api/types/overview.h"
#include "http/message.h"

namespace hearsay::agent::overview {

// When the latest events and changes of keys came to this agent.
class Arrivals {
 public:
  void on_notice(const Notice& notice);
  // This agent's answer to the question of a Subject.
  boost::json::object answer(const Cluster& cluster, const boost::json::value& question, Time now) const;

 private:
  void add(std::uint64_t hash, Time at);
  std::optional<Time> find(std::uint64_t hash) const;

  std::deque<std::pair<std::uint64_t, Time>> latest_;
};

// What is asked for: the latest version that this agent has.
struct Subject {
  std::string kind;
  std::string name;
  std::string version;
  boost::json::object question;
};
// From the parameters of /v1/spread. Errors: invalid_argument, not_found.
Result<Subject> find_subject(const Cluster& cluster, const api::SpreadQuery& request);

api::Spread spread_view(const Subject& subject, const Round& round, Duration interval);

}  // namespace hearsay::agent::overview
