#include "runtime/disk/vote_file.h"

#include <gmock/gmock.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace hearsay::disk {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

class VoteFileTest : public testing::Test {
 protected:
  VoteFileTest() { fs::create_directories(directory_); }
  ~VoteFileTest() override { fs::remove_all(directory_); }
  void write(const std::string& text) const { std::ofstream(file_.path()) << text; }

  const fs::path directory_ = fs::path(testing::TempDir()) / ("hearsay_votes_" + std::to_string(::getpid()));
  const VoteFile file_{directory_, "db", "n1"};
  const KeptVote vote_{7, "n2", std::chrono::seconds(5), {{"n1", "n2", "n3"}, 4}};
  const std::string format_1_ = R"({"format": 1, "member": "n1", "epoch": 7, "voted_for": "n2", "lease_ms": 5000,
                                    "voters": ["n1", "n2", "n3"], "voters_number": 4})";
};

TEST_F(VoteFileTest, what_is_saved_reads_back) {
  EXPECT_EQ(file_.load().value(), std::nullopt);
  ASSERT_TRUE(file_.save(vote_));
  EXPECT_EQ(file_.load().value(), vote_);
  EXPECT_EQ(VoteFile(directory_, "other", "n1").load().value(), std::nullopt);
}

TEST_F(VoteFileTest, the_first_format_opens) {
  write(format_1_);
  EXPECT_EQ(file_.load().value(), vote_);
}

TEST_F(VoteFileTest, a_damaged_file_and_that_of_another_member_count_as_lost) {
  for (const std::string& text : {std::string(), format_1_.substr(0, 60), std::string(R"({"format": 1})")}) {
    write(text);
    EXPECT_EQ(file_.load().error().code, Errc::invalid_argument) << text;
  }
  write(format_1_);
  const Error error = VoteFile(directory_, "db", "n3").load().error();
  EXPECT_EQ(error.code, Errc::invalid_argument);
  EXPECT_THAT(error.cause, HasSubstr("has the vote of another member"));
}

TEST_F(VoteFileTest, a_later_format_is_not_taken_for_damage) {
  write(R"({"format": 2})");
  EXPECT_EQ(file_.load().error().code, Errc::wrong_state);
}

TEST_F(VoteFileTest, a_failed_write_is_an_error) {
  EXPECT_EQ(VoteFile(directory_ / "missing", "db", "n1").save(vote_).error().code, Errc::io);
}

}  // namespace
}  // namespace hearsay::disk
