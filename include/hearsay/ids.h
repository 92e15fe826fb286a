// Integer types that cannot be mixed up: a sequence number cannot be passed as an incarnation.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>

namespace hearsay {

// An integer with a meaning. It can be compared and hashed; arithmetic uses `value`.
template <class Tag, class Rep>
struct Strong {
  using rep = Rep;
  Rep value{};
  constexpr auto operator<=>(const Strong&) const = default;
};

// Raised only by its owner, to refute what others say about it. The first one is 1: memberlist peers never accept
// a record with incarnation 0 as alive (memberlist `aliveNode`).
using Incarnation = Strong<struct IncarnationTag, std::uint32_t>;
// Matches an ack or nack with the ping that asked for it.
using SeqNo = Strong<struct SeqNoTag, std::uint32_t>;
// A Lamport clock's reading (Serf `LamportTime`); 0 means "never".
using LamportTime = Strong<struct LamportTimeTag, std::uint64_t>;
// One stream (TCP connection). The node chooses even ids for streams that it opens, the driver odd ones for
// streams that it accepted. An id is not used again while the node lives.
using StreamId = Strong<struct StreamIdTag, std::uint64_t>;
// One command. The caller chooses it, and gets it back in the CommandDone notice. 0: it does not need that.
using CommandId = Strong<struct CommandIdTag, std::uint64_t>;
// One call from the core to the driver. The core chooses it, and gets it back in the reply.
using CallId = Strong<struct CallIdTag, std::uint64_t>;
// One entry of a rumor queue; 0 means none.
using RumorId = Strong<struct RumorIdTag, std::uint64_t>;

// A member's handle: the index of its row, and how often that row had been used before. So the handle of a
// forgotten member never finds the next member in its row.
struct MemberId {
  std::uint32_t index = UINT32_MAX;
  std::uint32_t reuse = 0;
  constexpr bool valid() const { return index != UINT32_MAX; }
  constexpr auto operator<=>(const MemberId&) const = default;
};

}  // namespace hearsay

template <class Tag, class Rep>
struct std::hash<hearsay::Strong<Tag, Rep>> {
  std::size_t operator()(const hearsay::Strong<Tag, Rep>& id) const noexcept { return std::hash<Rep>{}(id.value); }
};
