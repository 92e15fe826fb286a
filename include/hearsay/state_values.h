// Types for the values of keys with a common meaning (state_keys).
//
//   host->ask(WriteState{{{std::string(state_keys::kLoad), write_number(0.7).value()}}});
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/result.h"
#include "hearsay/state.h"

namespace hearsay {

inline constexpr double kStateNumberMax = 1e9;
inline constexpr std::size_t kTokensMax = 4096;

// For load and severity: 0 .. 10^9 as "0.7", rounded to six decimals. Errors: invalid_argument (out of range, or
// not a number).
Result<std::string> write_number(double value);
// Accepts only digits, with a point and up to six more digits. Errors: invalid_argument.
Result<double> read_number(std::string_view text);

// For tokens: the places of a node on a ring, as "1,42,7000"; at most kTokensMax, all different. Errors:
// invalid_argument (none, or one twice), too_large.
Result<std::string> write_tokens(std::span<const std::uint64_t> tokens);
Result<std::vector<std::uint64_t>> read_tokens(std::string_view text);

// For health: the result of a node's own checks, best first.
enum class Health : std::uint8_t { passing, warning, critical };
const char* name_of(Health health);
// Errors: invalid_argument.
Result<Health> read_health(std::string_view text);

// What is wrong with the value of this key; none for keys without a type. The node itself accepts any bytes.
std::optional<Error> fault_of_value(std::string_view key, std::string_view value);

}  // namespace hearsay
