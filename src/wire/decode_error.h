// Why bytes could not be decoded. This is always caused by the peer, so it is counted and never asserted.
#pragma once

#include <cstdint>

#include "hearsay/counters.h"
#include "hearsay/result.h"

namespace hearsay::wire {

enum class DecodeError : std::uint8_t {
  truncated,    // fewer bytes than a length or a type promises
  malformed,    // not what the format allows there
  too_deep,     // nested beyond the bound
  too_large,    // over a bound of ours
  unexpected,   // a known type in the wrong place
  wrong_label,  // another label, none, or one although we have none
  plaintext,    // not encrypted although it must be
  not_opened,   // no key opens it
  bad_crc,      // the checksum is wrong
  replayed,     // it is authentic, but was received before
};
const char* name_of(DecodeError error);
Count counter_of(DecodeError error);

template <class T>
using Decoded = Result<T, DecodeError>;

}  // namespace hearsay::wire
