#include "agent/api/waiting.h"

#include <memory>

#include "agent/api/views.h"

namespace hearsay::agent {

Result<Wait> read_wait(const api::WaitParameters& given) {
  if (!given.wait && given.timeout)
    return fail(Errc::invalid_argument, "there is nothing to wait for: a timeout needs \"wait\"",
                "set \"wait\" to all, for example");
  if (!given.wait) return Wait{};
  return parse_holders(*given.wait).map([&](const Holders& holders) {
    return Wait{holders, given.timeout.value_or(std::chrono::seconds(10))};
  });
}

Result<Wait> read_wait(const api::WaitFor& given) {
  if (given.timeout_ms == 0) return read_wait(api::WaitParameters{given.wait});
  return read_wait(api::WaitParameters{given.wait, std::chrono::milliseconds(given.timeout_ms)});
}

api::WaitResult wait_view(const Result<QueryEnd>& result, std::string_view did) {
  if (!result) return {.error = error_view(result.error())};
  const QueryEnd& end = *result;
  api::WaitResult out{
      api::WaitCounts{end.needed, end.answered, end.asked, end.others, end.silent, end.more, whole_ms(end.took)}};
  if (end.answered < end.needed) {
    out.error =
        error_view({Errc::timed_out,
                    std::to_string(end.answered) + " of " + std::to_string(end.asked) + " are known to have " +
                        std::string(did) + ", " + std::to_string(end.needed) + " were wanted",
                    end.silent.empty() && end.gone > 0
                        ? std::to_string(end.gone) +
                              " failed or left meanwhile (`hearsay members`); it may reach them when they return"
                        : "look at those that are missing; it may reach them all the same"});
  }
  return out;
}

void wait_for_keys(Cluster& cluster, const KvVersion& version, const Wait& wait, const Reply& reply, Waited then) {
  if (!wait.wanted) return then(std::nullopt);
  const auto on_end = [then = std::move(then)](const Result<QueryEnd>& end) { then(wait_view(end, "it")); };
  reply->on_gone(cluster.ask(FindKvHolders{version, *wait.wanted, wait.timeout}, on_end, nullptr));
}

void wait_for_state(Cluster& cluster, std::uint64_t version, const Wait& wait, const Reply& reply, Waited then) {
  if (!wait.wanted) return then(std::nullopt);
  const auto progress = std::make_shared<StateHolders>();  // in case waiting ends with an error
  const auto on_end = [progress, then = std::move(then)](const Result<StateHolders>& end) {
    const StateHolders& it = end ? *end : *progress;
    api::WaitResult out{
        api::WaitCounts{it.needed, it.held, it.members, it.others, it.missing, it.more, whole_ms(it.took)},
        api::WaitCost{it.questions, it.question_bytes, it.answers, it.answer_bytes}};
    if (!end) out.error = error_view(end.error());
    then(out);
  };
  reply->on_gone(cluster.ask(WatchState{version, *wait.wanted, wait.timeout}, on_end,
                             [progress](const StateHolders& now) { *progress = now; }));
}

}  // namespace hearsay::agent
