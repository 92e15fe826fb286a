// What those need who wait until members have a file.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "hearsay/files.h"
#include "hearsay/node.h"

namespace hearsay::transfer {

// Adds members as lacking that this node expects, but has not heard since its start. Otherwise a node that has not
// found its cluster yet would say that all have the file.
void count_unheard(FileStatus& status, const NodeInfo& node);
// Why so many members cannot have a file, however long one waits; none: they can.
std::optional<Error> validate_wait(const Holders& wanted, std::uint32_t members);
// Decides every wait for a file: in the library, the agent and the command. None: enough members have it. Otherwise
// the error with which the wait would end now; that is `too_few`, unless validate_wait knows a better one.
std::optional<Error> why_wait_continues(const Holders& wanted, std::uint64_t held, std::uint32_t members,
                                        Error too_few);

}  // namespace hearsay::transfer
