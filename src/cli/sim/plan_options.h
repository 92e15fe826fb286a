// The flags that describe a simulated cluster.
#pragma once

#include "experiments/plan/plan_file.h"

namespace CLI {  // NOLINT(readability-identifier-naming): the name of the library
class App;
}

namespace hearsay::cli {

// Adds FILE, --config, and the flags that set a key of a plan (experiments/plan/plan_file).
void add_plan_options(CLI::App& app, experiments::PlanSource& plan);

}  // namespace hearsay::cli
