#include "agent/process/boot.h"

#include <gmock/gmock.h>

namespace hearsay::agent {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::IsEmpty;

std::string awaited_for(const std::string& toml) {
  return awaited(load_config_text("name = \"a\"\n" + toml, "a.toml", {}));
}

// An address for documentation (RFC 5737), which no machine has.
constexpr const char* kNobodys = "192.0.2.77";

TEST(Boot, an_address_that_no_interface_has_yet_is_awaited) {
  EXPECT_THAT(awaited_for("bind = \"" + std::string(kNobodys) + "\""),
              AllOf(HasSubstr("bind: "), HasSubstr(kNobodys)));
  EXPECT_THAT(awaited_for("http = \"" + std::string(kNobodys) + ":7980\""), HasSubstr("http: "));
  EXPECT_THAT(awaited_for("bind = \"127.0.0.1\"\nhttp = \"127.0.0.1:0\""), IsEmpty());
  EXPECT_THAT(awaited_for("bind = \"0.0.0.0\"\nhttp = \"\""), IsEmpty());
}

TEST(Boot, an_interface_that_may_come_is_awaited) {
  EXPECT_THAT(awaited_for("bind = \"wg77\""), AllOf(HasSubstr("wg77"), HasSubstr("so far")));
  EXPECT_THAT(awaited_for("advertise = \"wg77\""), HasSubstr("advertise: "));
}

TEST(Boot, what_no_time_mends_is_told_at_once) {
  EXPECT_THAT(awaited_for("bind = \"wg77\"\nprofile = \"moon\""), IsEmpty());
  EXPECT_THAT(awaited_for("bind = \"1.2.3\""), IsEmpty());
}

TEST(Boot, a_file_that_is_being_written_is_waited_for_and_a_pipe_is_not) {
  const Loaded text = load_config_text("bind = \"wg77\"", "a.toml", {});
  Loaded nothing = load_config_text("", "a.toml", {});
  EXPECT_EQ(read_again(text, nothing), ReadAgain::counts);
  nothing.empty_files = {{EmptyFile::Why::empty, {"a.toml", "", "", ""}}};
  EXPECT_EQ(read_again(text, nothing), ReadAgain::waits);
  EXPECT_EQ(read_again(nothing, text), ReadAgain::counts);
  EXPECT_EQ(read_again(nothing, nothing), ReadAgain::counts) << "it was empty from the beginning";
  nothing.empty_files = {{EmptyFile::Why::read_before, {"a.toml", "", "", ""}}};
  EXPECT_EQ(read_again(text, nothing), ReadAgain::is_lost);
}

}  // namespace
}  // namespace hearsay::agent
