// The encrypted frame of datagrams and streams: version, nonce, ciphertext, tag (memberlist security.go). Outside
// of src/wire, use envelope.h.
#pragma once

#include "wire/envelope.h"

namespace hearsay::wire {

// Shorter frames are invalid in every version.
inline constexpr std::size_t kSealedBytesMin = kSealBytes;

// Could `frame` be one, judging by its version byte and length?
bool looks_sealed(ByteView frame);
// Tries all keys and writes the plaintext to `plain`. Returns the number of the key that opened it. Errors:
// not_opened if no key does; malformed if it is authentic but has wrong padding (version 0).
Decoded<std::size_t> open_sealed(const Envelope& envelope, ByteView frame, ByteView associated, Bytes& plain);

// Appends version and nonce. Then append the plaintext, and call finish_seal with the position of the version.
void begin_seal(const Envelope& envelope, Bytes& out);
bool finish_seal(const Envelope& envelope, std::size_t begin, ByteView associated, Bytes& out);

// Appends the label header, if there is a label.
void write_label(const Envelope& envelope, Bytes& out);

struct LabelHeader {
  bool whole = false;     // false: more bytes are needed to tell
  std::size_t bytes = 0;  // of the header
};
// Checks that `packet` begins with our label, or with none if we have none.
Decoded<LabelHeader> check_label(const Envelope& envelope, ByteView packet);

// The compress message of `plain`; the view points into scratch.packed.
ByteView compress_message(ByteView plain, SealScratch& scratch);
// Inflates the body of a compress message (without type byte) and appends the result to `out`. Errors: too_large
// if the envelope's budget does not allow it.
Decoded<void> inflate_message(const Envelope& envelope, ByteView body, std::size_t plain_bytes_max, Bytes& out);

}  // namespace hearsay::wire
