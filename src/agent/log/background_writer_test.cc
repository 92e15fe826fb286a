#include "agent/log/background_writer.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <unistd.h>

#include <array>

namespace hearsay::agent {
namespace {

constexpr std::chrono::seconds kPlenty{60};

class BackgroundWriterTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_EQ(::pipe2(ends_.data(), O_CLOEXEC), 0);
    ASSERT_GT(::fcntl(ends_[1], F_SETPIPE_SZ, 4096), 0);
  }
  void TearDown() override { stop_reading(); }  // also unblocks a writer's thread that was left behind
  void stop_reading() {
    if (ends_[0] >= 0) ::close(ends_[0]);
    ends_[0] = -1;
  }
  std::string read_line() const {
    std::string line;
    for (char c = 0; ::read(ends_[0], &c, 1) == 1 && c != '\n';) line += c;
    return line;
  }
  static std::string missing(std::uint64_t count) { return "missing " + std::to_string(count) + "\n"; }

  std::array<int, 2> ends_{-1, -1};
};

TEST_F(BackgroundWriterTest, what_was_written_before_the_end_gets_out) {
  BackgroundWriter writer(ends_[1], &missing);
  writer.write("one\n");
  writer.write("two\n");
  EXPECT_TRUE(writer.end(kPlenty));
  EXPECT_EQ(read_line(), "one");
  EXPECT_EQ(read_line(), "two");
}

TEST_F(BackgroundWriterTest, a_reader_that_stands_still_holds_up_neither_records_nor_the_end) {
  BackgroundWriter writer(ends_[1], &missing);
  for (int i = 0; i < 100; ++i) writer.write(std::string(999, 'x') + "\n");
  EXPECT_FALSE(writer.end(std::chrono::milliseconds(0)));
}

TEST_F(BackgroundWriterTest, a_reader_that_continues_is_told_how_many_records_are_missing) {
  BackgroundWriter writer(ends_[1], &missing, 2000);
  for (int i = 0; i < 100; ++i) writer.write(std::to_string(i) + std::string(500, ' ') + "\n");
  int expected = 0;
  while (expected < 100) {
    const std::string line = read_line();
    if (line.starts_with("missing ")) {
      expected += std::stoi(line.substr(8));
    } else {
      ASSERT_EQ(std::stoi(line), expected++);
    }
  }
  EXPECT_GT(writer.dropped(), 0u);
  writer.write("now\n");
  EXPECT_EQ(read_line(), "now");
}

TEST_F(BackgroundWriterTest, what_cannot_be_written_is_counted) {
  BackgroundWriter writer(ends_[1], &missing);
  stop_reading();
  writer.write("one\n");
  writer.write("two\n");
  EXPECT_TRUE(writer.end(kPlenty));
  EXPECT_EQ(writer.dropped(), 2u);
}

}  // namespace
}  // namespace hearsay::agent
