// How busy nodes pass on rumors: by their ids, and whole only on request. For peers with kReadsAnnouncements.
#pragma once

#include <cstdint>
#include <vector>

#include "wire/extension.h"

namespace hearsay::wire {

// A hash of a whole message.
using MessageId = std::uint32_t;

// Both messages are: count u16, then as many ids u32. The oldest rumor is first.
inline constexpr std::size_t kRumorIdsHeadBytes = 5;  // with the three bytes of the types

// 34: "I have these rumors."
struct RumorAnnouncement {
  std::vector<MessageId> ids;
};
// 35: "Send me these." The answer is the rumors themselves.
struct RumorRequest {
  std::vector<MessageId> ids;
};

void encode(ByteWriter& out, const RumorAnnouncement& message);
void encode(ByteWriter& out, const RumorRequest& message);
// Appended fields are ignored. Errors: truncated.
Decoded<RumorAnnouncement> decode_rumor_announcement(ByteView body);
Decoded<RumorRequest> decode_rumor_request(ByteView body);

}  // namespace hearsay::wire
