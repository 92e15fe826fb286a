// What a member knows about one connection for a file.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "hearsay/time.h"
#include "services/files/piece_set.h"

namespace hearsay::services::files {

// Chosen by the driver; never used twice.
using LinkId = std::uint64_t;

struct Link {
  struct Pending {
    std::uint32_t piece = 0;
    Time since{};
    bool only_chunks = false;  // its list of chunks has come, but none of its bytes
  };
  std::string peer;
  bool far = false;      // the peer is in another zone
  bool dialled = false;  // by this member
  PieceSet has;          // as far as the peer has told
  std::deque<Pending> asked{};
  Time heard{};            // the last bytes of a piece, or the request that began the wait for them
  Duration piece_time{};   // how long a piece takes, on average; 0: none has come
  Time idle_since{};       // both sides have the file since then; Time{}: they have not
  std::uint32_t owed = 0;  // requests of the peer that are not answered yet
  bool can_chunk = false;  // the peer has sent wire::FileCanChunk

  // Only at the origin (seeding.h).
  std::vector<Pending> offers{};  // until the peer has the piece
  std::uint32_t credit = 0;       // pieces that the peer gets although others have them
  std::uint32_t starved = 0;      // how often it has said so
};
using Links = std::map<LinkId, Link>;

}  // namespace hearsay::services::files
