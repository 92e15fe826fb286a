#include "services/voting/succession.h"

#include <algorithm>

namespace hearsay::services::voting {

namespace {

template <class Fits>
std::size_t count_reports(const VoterList& voters, const Reports& reports, Fits fits) {
  return static_cast<std::size_t>(std::ranges::count_if(
      reports, [&](const auto& report) { return names(voters, report.first) && fits(report.second); }));
}

}  // namespace

bool may_begin(const VoterList& configured, const Reports& reports) {
  const wire::ListId list = id_of(configured);
  const std::size_t with_file = count_reports(
      configured, reports, [&](const Report& report) { return report.configured == list && report.held == list; });
  const std::size_t without = count_reports(configured, reports, [&](const Report& report) {
    return report.configured == list && report.held.number == 0 && report.ready;
  });
  const std::size_t all = configured.names.size();
  return with_file >= (all + 1) / 2 || with_file + without == all;
}

bool may_change(const VoterList& configured, const VoterList& held, const Reports& reports) {
  if (configured.number <= held.number) return false;
  const wire::ListId next = id_of(configured);
  if (std::ranges::any_of(reports, [&](const auto& report) { return report.second.held == next; })) return true;
  const wire::ListId before = id_of(held);
  const auto agrees = [&](const Report& report) {
    return report.held == before && report.configured == next && report.ready;
  };
  return follows(configured, held) && count_reports(held, reports, agrees) >= majority_of(held);
}

}  // namespace hearsay::services::voting
