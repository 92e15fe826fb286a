// CHECK: for bugs of this program. Active in every build. No input of a peer can make one fail.
#pragma once

namespace hearsay::base {

// A failed CHECK throws this, after one line on stderr (the only place of the core that may write there). Node
// catches it: the node becomes defunct, a notice says why, and other nodes go on. Nothing else catches it, so a
// error outside a node ends the process with a core dump.
struct CheckFailed {
  const char* expression;
  const char* file;
  int line;
};

[[noreturn]] void check_failed(const char* expression, const char* file, int line);

}  // namespace hearsay::base

#define CHECK(expression)                               \
  (static_cast<bool>(expression) ? static_cast<void>(0) \
                                 : ::hearsay::base::check_failed(#expression, __FILE__, __LINE__))
