// Faults as text: "crash 3@20s", "cut 0-2@20s+60s". The command line (`--crash 3@20s`), plan files (`what =
// "crash"`, ...) and the output for failing plans use the same words.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "sim/faults/faults.h"

namespace hearsay::experiments {

// Reads WHO@TIME[+DURATION][/EXTRA]. WHO is NODE, NODE or FIRST-LAST, FROM:TO, a share or a count; EXTRA is a time
// or 200ppm. A single number is that node, never a number of nodes. None if the text has another form.
std::optional<sim::Fault> parse_fault(sim::Fault::What what, const std::string& text);
// The text that parse_fault reads, without the kind.
std::string fault_text(const sim::Fault& fault);
// An example of the form, such as "3@20s+5s".
std::string fault_example(sim::Fault::What what);

// "1h", "-1h". None for anything else.
std::optional<Duration> parse_leap(std::string_view text);
// "200ppm", "-50".
std::optional<std::int64_t> parse_ppm(std::string_view text);
// "3" or "2-4", both ends included.
bool parse_range(std::string_view text, sim::Place& first, sim::Place& last);

// 0 to 1. None for anything else.
std::optional<double> parse_share(const std::string& text);
std::string number_text(double value);

}  // namespace hearsay::experiments
