#include "wire/short_probe.h"

#include <gtest/gtest.h>

#include "wire/extension.h"
#include "wire/memberlist.h"

namespace hearsay::wire {
namespace {

constexpr ShortExtension kBrief{15, 0, 0, 0, 0, 0, 0, 1, 2};

TEST(ShortProbe, a_ping_has_these_bytes_and_no_part_of_it_is_a_ping) {
  Bytes bytes;
  ByteWriter writer(bytes);
  encode(writer, Ping{{0x01020304}, "b", {}, 0, "a", kBrief, true});
  EXPECT_EQ(bytes, (Bytes{0xe1, 1, 2, 3, 4, 15, 0, 0, 0, 0, 0, 0, 1, 2, 1, 'b', 1, 'a'}));
  const auto ping = std::get<Ping>(decode_datagram_message(bytes).value());
  EXPECT_EQ(ping.seq.value, 0x01020304u);
  EXPECT_EQ(ping.node, "b");
  EXPECT_EQ(ping.source_node, "a");
  EXPECT_EQ(decode_extension(ping.extension, ping.is_short)->view_hash, 0x0102u);
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_EQ(decode_datagram_message(ByteView(bytes).first(size)).error(), DecodeError::truncated);
}

TEST(ShortProbe, an_ack_ends_with_its_payload) {
  Bytes bytes;
  ByteWriter writer(bytes);
  encode(writer, Ack{{5}, as_bytes("xy"), kBrief, true});
  EXPECT_EQ(bytes, (Bytes{0xe2, 0, 0, 0, 5, 15, 0, 0, 0, 0, 0, 0, 1, 2, 'x', 'y'}));
  EXPECT_EQ(as_text(std::get<Ack>(decode_datagram_message(bytes).value()).payload), "xy");
  EXPECT_EQ(decode_datagram_message(ByteView(bytes).first(13)).error(), DecodeError::truncated);
}

}  // namespace
}  // namespace hearsay::wire
