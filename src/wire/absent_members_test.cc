#include "wire/absent_members.h"

#include <gtest/gtest.h>

namespace hearsay::wire {
namespace {

TEST(AbsentMembers, are_read_as_they_were_written) {
  const std::vector<AbsentMember> members{{"n1", parse_address("10.0.0.1", 7946).value(), 60},
                                          {"n2", parse_address("2001:db8::2", 7000).value(), 86'400}};
  const Bytes bytes = encode_absent_members(members);
  const auto read = decode_absent_members(bytes);
  ASSERT_EQ(read.size(), 2U);
  for (std::size_t i = 0; i < read.size(); ++i) {
    EXPECT_EQ(read[i].name, members[i].name);
    EXPECT_EQ(read[i].address, members[i].address);
    EXPECT_EQ(read[i].seek_seconds, members[i].seek_seconds);
  }
}

TEST(AbsentMembers, a_truncated_list_has_none) {
  const Bytes bytes =
      encode_absent_members(std::vector{AbsentMember{"n1", parse_address("10.0.0.1", 1).value(), 1}});
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_TRUE(decode_absent_members(ByteView(bytes).first(size)).empty()) << size;
}

TEST(AbsentMembers, a_long_list_is_cut) {
  const std::vector<AbsentMember> members(10 * kAbsentMembersMax, {"n1", parse_address("10.0.0.1", 1).value(), 1});
  const Bytes bytes = encode_absent_members(members);
  EXPECT_EQ(decode_absent_members(bytes).size(), kAbsentMembersMax);
}

}  // namespace
}  // namespace hearsay::wire
