#include "wire/announcements.h"

namespace hearsay::wire {
namespace {

void encode_rumor_ids(ByteWriter& out, HearsayType type, const std::vector<MessageId>& ids) {
  begin_hearsay(out, type);
  out.u16(static_cast<std::uint16_t>(ids.size()));
  for (const MessageId id : ids) out.u32(id);
}

template <class Message>
Decoded<Message> decode_rumor_ids(ByteView body) {
  base::ByteReader in(body);
  const auto count = in.u16();
  const auto ids = count ? in.raw(*count * sizeof(MessageId)) : std::nullopt;
  if (!ids) return Failure(DecodeError::truncated);
  Message message;
  message.ids.reserve(*count);
  for (std::size_t at = 0; at < ids->size(); at += sizeof(MessageId))
    message.ids.push_back(base::load_big<MessageId>(ids->data() + at));
  return message;
}

}  // namespace

void encode(ByteWriter& out, const RumorAnnouncement& message) {
  encode_rumor_ids(out, HearsayType::rumor_announcement, message.ids);
}

void encode(ByteWriter& out, const RumorRequest& message) {
  encode_rumor_ids(out, HearsayType::rumor_request, message.ids);
}

Decoded<RumorAnnouncement> decode_rumor_announcement(ByteView body) {
  return decode_rumor_ids<RumorAnnouncement>(body);
}

Decoded<RumorRequest> decode_rumor_request(ByteView body) { return decode_rumor_ids<RumorRequest>(body); }

}  // namespace hearsay::wire
