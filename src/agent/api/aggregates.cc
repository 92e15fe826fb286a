// /v1/aggregates/KEY: aggregates over many members.
#include "hearsay/aggregates.h"
#include "agent/api/all.h"
#include "agent/api/views.h"
#include "hearsay/state.h"
#include "hearsay/state_values.h"
#include "http/json.h"

namespace hearsay::agent {
namespace {

api::Aggregate aggregate_view(const Aggregate& found, double share) {
  const Figure median = found.quantile(0.5).value();
  const Figure quantile = found.quantile(share).value();
  const auto uncounted = [](const LeftOut& member) { return api::Uncounted{member.member, name_of(member.why)}; };
  return {.of = describe(found.of),
          .count = found.count.value,
          .sum = found.sum.value,
          .avg = found.avg.value,
          .min = {found.min.value, found.min.member},
          .max = {found.max.value, found.max.member},
          .median = median.value,
          .quantile = quantile.value,
          .error = {found.count.error, found.sum.error, found.avg.error, median.error, quantile.error},
          .oldest_ms = whole_ms(found.oldest),
          .left_out = list_view(found.left_out, uncounted),
          .left_out_count = found.left_out_count};
}

void get_aggregate(Cluster& cluster, const api::AggregateQuery& request, const ReplyWith<api::Aggregate>& reply) {
  Selection of{request.key};
  for (const std::string& pair : request.where) {
    const std::size_t equals = pair.find('=');
    if (equals == std::string::npos || equals == 0)
      return reply.reject(in_quotes(pair) + " is not of the form KEY=PATTERN", "write for example where=dc=eu");
    of.where.emplace_back(pair.substr(0, equals), pair.substr(equals + 1));
  }
  const auto share = read_number(request.quantile.value_or("0.5"));
  if (!share || *share > 1) {
    return reply.reject(in_quotes(*request.quantile) + " is no quantile",
                        "use 0 to 1: 0.95 is what 95 of 100 members do not exceed");
  }
  const auto answer = [reply, share](const Result<Aggregate>& found) {
    if (!found) return reply.fail(found.error());
    // This prints 0.45, and not 4.5E-1.
    reply->respond(
        {200, "application/json", http::pretty(api::to_json(aggregate_view(*found, *share))) + "\n", {}});
  };
  if (request.gossip) return reply->on_gone(cluster.ask(Tally{of}, answer));
  cluster.members([&cluster, answer, of](const Cluster::Members& members, Now) {
    answer(aggregate(*members, cluster.read(ReadStates{keys_of(of)}), of));
  });
}

Needs needs_of_aggregate(Cluster&, const api::AggregateQuery& request) {
  Needs needs{need_for(Mode::read, Resource::state, request.key)};
  for (const std::string& pair : request.where)
    needs.push_back(need_for(Mode::read, Resource::state, pair.substr(0, pair.find('='))));
  return needs;
}

}  // namespace

void add_aggregate_routes(Router& router, Cluster& cluster) {
  router.serve(api::kGetAggregate, &get_aggregate, cluster, &needs_of_aggregate);
}

}  // namespace hearsay::agent
