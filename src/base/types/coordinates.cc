#include "hearsay/coordinates.h"

namespace hearsay {

void CoordinateFigures::fields(Fields& to) const {
  to.number("known", known, "members whose network coordinate is known");
  to.number("resets", resets, "times that the own network coordinate was invalid and was reset");
}

std::string CoordinateFigures::line() const {
  return "the distance to " + std::to_string(known) + " members is known";
}

}  // namespace hearsay
