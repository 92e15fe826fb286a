#include "agent/api/waiting.h"

#include "agent/api/views.h"

namespace hearsay::agent {

Result<Wait> read_wait(const std::optional<std::string>& wanted, std::optional<Duration> timeout) {
  if (!wanted && timeout)
    return fail(Errc::invalid_argument, "there is nothing to wait for: a timeout needs \"wait\"",
                "set \"wait\" to all, for example");
  if (!wanted) return Wait{};
  return parse_holders(*wanted).map([&](const Holders& holders) {
    return Wait{holders, timeout.value_or(std::chrono::seconds(10))};
  });
}

Result<Wait> read_wait(const api::WaitFor& given) {
  if (given.timeout_ms == 0) return read_wait(given.wait, std::nullopt);
  return read_wait(given.wait, std::chrono::milliseconds(given.timeout_ms));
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

}  // namespace hearsay::agent
