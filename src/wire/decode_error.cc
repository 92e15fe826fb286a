#include "wire/decode_error.h"

namespace hearsay::wire {

const char* name_of(DecodeError error) {
  switch (error) {
    case DecodeError::truncated:
      return "truncated";
    case DecodeError::malformed:
      return "malformed";
    case DecodeError::too_deep:
      return "too_deep";
    case DecodeError::too_large:
      return "too_large";
    case DecodeError::unexpected:
      return "unexpected";
    case DecodeError::wrong_label:
      return "wrong_label";
    case DecodeError::plaintext:
      return "plaintext";
    case DecodeError::not_opened:
      return "not_opened";
    case DecodeError::bad_crc:
      return "bad_crc";
    case DecodeError::replayed:
      return "replayed";
  }
  return "?";
}

Count counter_of(DecodeError error) {
  switch (error) {
    case DecodeError::truncated:
    case DecodeError::malformed:
    case DecodeError::too_deep:
      return Count::dropped_malformed;
    case DecodeError::too_large:
      return Count::dropped_stream_size;
    case DecodeError::unexpected:
      return Count::dropped_unexpected;
    case DecodeError::wrong_label:
      return Count::dropped_label;
    case DecodeError::plaintext:
      return Count::dropped_plaintext;
    case DecodeError::not_opened:
      return Count::dropped_sealed;
    case DecodeError::bad_crc:
      return Count::dropped_crc;
    case DecodeError::replayed:
      return Count::dropped_repeated_frames;
  }
  return Count::dropped_malformed;
}

}  // namespace hearsay::wire
