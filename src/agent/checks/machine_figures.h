// Reads the figures of this machine. These functions may block, so they run beside the loop.
#pragma once

#include <optional>
#include <string>

#include "agent/checks/machine_judge.h"

namespace hearsay::agent {

// Of the disk that holds this path or, if it does not exist yet, the nearest directory above.
DiskFigures read_disk(std::string path);

// Counts the limits of control groups, version 1 and 2: those of this process and of all groups above it. `root`
// replaces "/" in tests.
MemoryFigures read_memory(const std::string& root = {});
// None: the system does not say.
std::optional<LoadFigures> read_load(const std::string& root = {});

}  // namespace hearsay::agent
