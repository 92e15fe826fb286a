// Sends encoded rumors to one peer, as many in a datagram as fit.
#pragma once

#include <algorithm>
#include <span>

#include "membership/component/context.h"
#include "wire/envelope.h"

namespace hearsay::component {

// How many of the first messages fit. REQUIRES: there is at least one.
template <class Message>
std::size_t count_for_one_packet(const Context& context, std::span<const Message> messages) {
  constexpr std::size_t kLengthBytes = 2;  // of each message in a packet
  const std::size_t most = std::min(messages.size(), wire::kCompoundPartsMax - 1);
  std::size_t count = 1;
  for (std::size_t bytes = messages[0].size(); count < most; ++count) {
    bytes += kLengthBytes + messages[count].size();
    if (bytes > context.rumors.message_bytes_max()) break;
  }
  return count;
}

// Returns the messages that did not fit. REQUIRES: there is at least one.
template <class Message>
std::span<const Message> send_one_packet(Context& context, const Peer& peer, std::span<const Message> messages) {
  const std::size_t count = count_for_one_packet(context, messages);
  context.out.send_encoded(peer, messages.first(count));
  return messages.subspan(count);
}

}  // namespace hearsay::component
