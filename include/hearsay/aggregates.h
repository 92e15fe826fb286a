// Aggregates over the values that members publish (state.h): the total load, the average, and the member with the
// most.
//
//   const auto load = aggregate(*host, {"load", {{"dc", "eu"}}});
//   if (load) std::printf("%g at %s\n", load->max.value, load->max.member.c_str());
//
// That is exact, and uses what this node knows of all members. The members can also compute an aggregate together,
// by gossip alone. That takes seconds, and all of them get the result:
//
//   host->ask(Tally{{"load"}}, [](const Result<Aggregate>& load) { ... });
//   host->on<Aggregate>([](const Aggregate& load) { ... });
//
// Numbers are 0 to 10^9 with at most six decimals (state_values.h).
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "hearsay/member.h"
#include "hearsay/membership.h"
#include "hearsay/result.h"
#include "hearsay/service.h"
#include "hearsay/state.h"
#include "hearsay/time.h"

namespace hearsay {

// Longer values match no condition, so that patterns of other nodes cannot cost much time.
inline constexpr std::size_t kConditionBytesMax = 4096;

// What to aggregate: the values of this key of all members that are up.
struct Selection {
  std::string key;
  // Only members that publish all these keys with matching values, in which * and ? stand for any text.
  std::vector<std::pair<std::string, std::string>> where{};
  bool operator==(const Selection&) const = default;
};
// "load where dc=eu".
std::string describe(const Selection& selection);
// What is wrong with it, independently of the members: one of its keys is invalid.
std::optional<Error> fault_of(const Selection& selection);

// In 95 of 100 cases the true value is within `error` of `value`. Error 0: the value is exact.
struct Figure {
  double value = 0;
  double error = 0;
};
// "0.7", "0.71 ± 0.02".
std::string describe(const Figure& figure);

// A selected member that does not count.
struct LeftOut {
  enum class Why : std::uint8_t {
    nothing,  // it does not publish the key
    text,     // its value is not a number
    silent,   // the gossip did not reach it
  };
  std::string member;
  Why why = Why::nothing;
};
const char* name_of(LeftOut::Why why);
inline constexpr std::size_t kLeftOutToldMax = 64;

struct Aggregate {
  static constexpr std::string_view kKind = "aggregate";
  void fields(Fields& to) const;
  std::string line() const;
  struct Extreme {
    double value = 0;
    std::string member;  // if several are equal, the first by name
  };

  Selection of;
  Figure count;  // number of members that count
  Figure sum;
  Figure avg;
  Extreme min;
  Extreme max;
  // Sorted: the values of all members that count or, if `sampled`, of a random sample.
  std::vector<double> values;
  bool sampled = false;
  // How long this node has known the oldest of the values. 0 with a Tally.
  Duration oldest{};
  std::vector<LeftOut> left_out;     // by name; at most kLeftOutToldMax
  std::uint32_t left_out_count = 0;  // all of them

  // The smallest value that is not exceeded by this share of the members: 0.5 gives the median. Errors:
  // invalid_argument (not within 0 .. 1).
  Result<Figure> quantile(double share) const;
};

// Uses the given members and their published values (ReadStates). Errors: invalid_argument (an invalid key; all
// values are texts), not_found (no member is selected, or none publishes the key).
Result<Aggregate> aggregate(std::span<const Member> members, const std::vector<NodeState>& states,
                            const Selection& of);
// Uses what this node knows.
Result<Aggregate> aggregate(const Membership& here, const Selection& of);
// The keys to read for it (ReadStates::keys).
std::vector<std::string> keys_of(const Selection& selection);

// At most this many Tally commands run at a time in the whole cluster.
inline constexpr std::size_t kTalliesMax = 4;
// For the key and `where` of a Tally together.
inline constexpr std::size_t kTallyBytesMax = 256;

// Computes an aggregate by gossip among the members, which takes some seconds. Up to 63 numbers are counted
// exactly. If there are more, sum, average and quantiles are estimates, each with its error. Then every member gets
// the Aggregate as a notice. If the same selection is already being computed, the command waits for that result.
// Errors: as of aggregate(), too_large (the selection), wrong_state (too many are running; the members' messages
// contradict each other).
struct Tally {
  using Answer = Aggregate;
  Selection of;
};

}  // namespace hearsay
