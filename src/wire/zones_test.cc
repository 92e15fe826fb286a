#include "wire/zones.h"

#include <gtest/gtest.h>

#include "support/encoded.h"
#include "support/vectors.h"

namespace hearsay::wire {
namespace {

using tests::encoded;

TEST(ZoneMessages, have_the_documented_bytes) {
  EXPECT_EQ(tests::to_hex(encoded(ZonePing{"a", 5})), "08e038016100000005");
  const ZoneAck ack{"a", 5, 6, {{1, 2, true, true, 3, 4, 5, 6}}};
  EXPECT_EQ(tests::to_hex(encoded(ack)),
            "08e0390161010000000500000000000000060100000001000000020303000000040000000500000006");
  const Bytes broken = encoded(ZoneAck{"a", 5, 6, {{1, 2, true, true, 3, 4, 5, 6, 2}}});
  EXPECT_EQ(tests::to_hex(broken),
            "08e0390161010000000500000000000000060100000001000000020b03000000040000000500000006");
  EXPECT_EQ(decode_zone_ack(ByteView(broken).subspan(3))->reports.at(0).error, 2);
  const Bytes inner{8, 1};
  const Bytes relay = encoded(ZoneRelay{"a", "b", 9, inner});
  EXPECT_EQ(tests::to_hex(relay), "08e03a01610162090801");
  EXPECT_EQ(relay.size(), relay_bytes("a", "b") + inner.size());
}

TEST(ZoneMessages, an_ack_that_is_cut_short_is_refused) {
  const Bytes bytes = encoded(ZoneAck{"a", {}, 6, {{1}, {2}}, true});
  const ByteView body = ByteView(bytes).subspan(3);
  EXPECT_EQ(encoded(*decode_zone_ack(body)), bytes);
  for (std::size_t size = 0; size < body.size(); ++size) EXPECT_FALSE(decode_zone_ack(body.first(size))) << size;
}

TEST(ZoneMessages, a_relay_holds_neither_another_relay_nor_a_ping) {
  for (const Bytes& inner : {encoded(ZoneRelay{"a", "b", 1, Bytes{8, 1}}), Bytes{0, 0x80}, Bytes{}}) {
    const Bytes bytes = encoded(ZoneRelay{"a", "b", 9, inner});
    EXPECT_FALSE(decode_zone_relay(ByteView(bytes).subspan(3)));
  }
}

}  // namespace
}  // namespace hearsay::wire
