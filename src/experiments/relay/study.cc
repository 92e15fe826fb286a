#include "experiments/relay/study.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <string>
#include <utility>

#include "base/rng.h"
#include "experiments/relay/network.h"

namespace hearsay::relay {
namespace {

constexpr std::uint64_t kLinkEndsMax = 10'000'000;  // nodes x neighbours; memory grows with it

// Any nodes but the origin.
std::vector<std::uint32_t> pick_victims(const Study& study, std::uint32_t origin, base::Rng& rng) {
  std::vector<std::uint32_t> others;
  for (std::uint32_t node = 0; node < study.nodes; ++node) {
    if (node != origin) others.push_back(node);
  }
  rng.shuffle(std::span(others));
  others.resize(std::min(others.size(), static_cast<std::size_t>(std::llround(study.die * study.nodes))));
  return others;
}

constexpr double Figures::* kFigures[] = {&Figures::reached,    &Figures::p50,          &Figures::p90,
                                          &Figures::p99,        &Figures::last,         &Figures::copies,
                                          &Figures::sent_bytes, &Figures::busiest_bytes};

void add_to(Figures& sum, const Figures& trial) {
  for (const auto figure : kFigures) sum.*figure += trial.*figure;
}

}  // namespace

std::vector<Error> validate(const Study& study) {
  std::vector<Error> errors;
  const auto need = [&errors](bool holds, std::string cause, const char* cure) {
    if (!holds) errors.push_back({Errc::invalid_argument, std::move(cause), cure});
  };
  using std::to_string;
  const Duration minute = std::chrono::minutes(1);
  need(study.nodes >= 2 && study.nodes <= 1'000'000, "--nodes is " + to_string(study.nodes), "give 2 to 1000000");
  need(study.neighbours >= 2 && study.neighbours <= 128 && study.neighbours % 2 == 0,
       "--neighbours is " + to_string(study.neighbours), "give an even number from 2 to 128");
  need(!errors.empty() || std::uint64_t{study.nodes} * study.neighbours <= kLinkEndsMax,
       "--nodes times --neighbours is above 10000000", "give fewer of either");
  need(study.latency >= Duration{} && study.latency <= minute, "--latency is out of range", "give 0s to 1m");
  need(study.mbits >= 0.1 && study.mbits <= 100'000, "--mbits is out of range", "give 0.1 to 100000");
  need(study.block_bytes >= 1000 && study.block_bytes <= 100'000'000,
       "--block-bytes is " + to_string(study.block_bytes), "give 1000 to 100000000");
  need(study.check >= Duration{} && study.check <= minute, "--check is out of range", "give 0s to 1m");
  need(study.timeout >= Duration{} && study.timeout <= 10 * minute, "--timeout is out of range", "give 0s to 10m");
  need(study.missing >= 0 && study.missing <= 1, "--missing is no share", "give 0 to 1, such as 0.1 for a tenth");
  need(study.die >= 0 && study.die <= 0.9, "--die is out of range", "give 0 to 0.9, such as 0.1 for a tenth");
  need(study.trials >= 1 && study.trials <= 1000, "--trials is " + to_string(study.trials), "give 1 to 1000");
  // In one ring the item takes up to `nodes` hops, and nanoseconds in 64 bits end after 292 years.
  const double hop_seconds = 2 * 8.0 * study.block_bytes / (study.mbits * 1e6 / 4) + 2000;
  need(!errors.empty() || study.neighbours > 2 || hop_seconds * study.nodes < 9e9,
       "the block could take centuries in a ring of so many slow nodes", "give more --neighbours or --mbits");
  return errors;
}

Figures figures_of(std::span<const NodeResult> results, std::uint32_t origin) {
  std::vector<Duration> times;
  std::uint64_t living = 0, copies = 0, sent_bytes = 0, busiest_bytes = 0;
  for (const NodeResult& result : results) {
    if (result.dead) continue;
    ++living;
    if (result.checked_at) times.push_back(*result.checked_at);
    copies += result.copies;
    sent_bytes += result.sent_bytes;
    busiest_bytes = std::max(busiest_bytes, result.sent_bytes);
  }
  std::ranges::sort(times);
  const auto until = [&times](std::size_t per_cent) {
    return std::chrono::duration<double>(times[(times.size() * per_cent + 99) / 100 - 1]).count();
  };
  const auto ratio = [](std::uint64_t sum, std::uint64_t count) {
    return count == 0 ? 0 : static_cast<double>(sum) / static_cast<double>(count);
  };
  return {.reached = ratio(times.size(), living),
          .p50 = until(50),
          .p90 = until(90),
          .p99 = until(99),
          .last = until(100),
          .copies = ratio(copies - results[origin].copies, living - 1),
          .sent_bytes = ratio(sent_bytes, living),
          .busiest_bytes = static_cast<double>(busiest_bytes)};
}

std::vector<Row> conduct(const Study& study, const std::function<void(double)>& progress) {
  std::vector<Row> rows{{false, Method::flood}, {false, Method::announce}, {false, Method::square_root},
                        {true, Method::flood},  {true, Method::announce},  {true, Method::square_root},
                        {true, Method::compact}};
  const auto bits_per_second = static_cast<std::uint64_t>(study.mbits * 1e6);
  double done = 0;
  for (std::uint32_t trial = 0; trial < study.trials; ++trial) {
    base::Rng rng = base::Rng(study.seed).fork("trial " + std::to_string(trial));
    const Network network = make_network(study.nodes, study.neighbours, study.latency, bits_per_second, rng);
    const auto origin = static_cast<std::uint32_t>(rng.bounded(study.nodes));
    const std::vector<std::uint32_t> victims = pick_victims(study, origin, rng);
    for (Row& row : rows) {
      Journey journey{.method = row.method,
                      .bytes = row.block ? study.block_bytes : kTransactionBytes,
                      .check = row.block ? study.check : kTransactionCheck,
                      .timeout = study.timeout,
                      .missing = study.missing,
                      .origin = origin};
      add_to(row.calm, figures_of(travel(network, journey, rng), origin));
      journey.victims = victims;
      journey.die_at_count = std::max(study.nodes / 10, 1U);
      add_to(row.with_deaths, figures_of(travel(network, journey, rng), origin));
      progress(++done / static_cast<double>(rows.size() * study.trials));
    }
  }
  for (Row& row : rows) {
    for (const auto figure : kFigures) {
      row.calm.*figure /= study.trials;
      row.with_deaths.*figure /= study.trials;
    }
  }
  return rows;
}

}  // namespace hearsay::relay
