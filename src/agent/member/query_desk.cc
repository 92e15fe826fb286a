#include "agent/member/query_desk.h"

#include <utility>

#include "hearsay/queries.h"

namespace hearsay::agent {

QueryTicket::~QueryTicket() {
  if (!answered) cluster_.ask(AnswerQuery{number_, std::nullopt});
}

void QueryDesk::take(Taker taker, std::set<std::string> names) {
  // Those of hearsay itself are the agent's (docs/decisions/0052).
  std::erase_if(names, [](const std::string& name) { return name.starts_with("_hearsay_"); });
  names_[taker] = std::move(names);
  std::set<std::string> all;
  for (const auto& [who, some] : names_) all.insert(some.begin(), some.end());
  if (all == taken_) return;
  taken_ = std::move(all);
  cluster_.ask(TakeQueries{{taken_.begin(), taken_.end()}});
}

// All takers are shown a query before the next one comes.
std::shared_ptr<QueryTicket> QueryDesk::ticket(std::uint64_t number) {
  auto ticket = latest_.lock();
  if (!ticket || ticket->number() != number) latest_ = ticket = std::make_shared<QueryTicket>(cluster_, number);
  return ticket;
}

}  // namespace hearsay::agent
