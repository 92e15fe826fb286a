#include "base/check.h"

#include <cstdio>

namespace hearsay::base {

// Every node catches this. Outside of a node it ends the process, with this message on stderr.
void check_failed(const char* expression, const char* file, int line) {
  std::fprintf(stderr, "hearsay: CHECK failed: %s at %s:%d\n", expression, file, line);
  throw CheckFailed{expression, file, line};
}

}  // namespace hearsay::base
