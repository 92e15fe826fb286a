#include "hearsay/result.h"

#include <gtest/gtest.h>

#include <memory>

namespace hearsay {
namespace {

const Result<int> kThree = 3;
const Result<int> kNone = fail(Errc::io, "the disk");

TEST(Result, map_changes_the_value_and_keeps_the_error) {
  EXPECT_EQ(kThree.map([](int x) { return x / 2.0; }), 1.5);
  EXPECT_EQ(kNone.map([](int x) { return x / 2.0; }).error().cause, "the disk");
  int seen = 0;
  const Result<void> nothing = kThree.map([&](int x) { seen = x; });
  EXPECT_TRUE(nothing);
  EXPECT_EQ(seen, 3);
  EXPECT_EQ(nothing.map([] { return 4; }), 4);
}

TEST(Result, map_moves_out_of_a_result_that_goes) {
  const auto pointer =
      Result<std::unique_ptr<int>>(std::make_unique<int>(5)).map([](std::unique_ptr<int> p) { return p; });
  EXPECT_EQ(**pointer, 5);
}

TEST(Result, and_then_is_asked_only_with_a_value) {
  const auto half = [](int x) -> Result<int> {
    if (x % 2 != 0) return fail(Errc::invalid_argument, "odd");
    return x / 2;
  };
  EXPECT_EQ(kThree.and_then(half).error().cause, "odd");
  EXPECT_EQ(Result<int>(4).and_then(half), 2);
  EXPECT_EQ(kNone.and_then(half).error().cause, "the disk");
}

TEST(Result, or_else_is_asked_only_with_an_error) {
  std::string seen;
  EXPECT_EQ(kNone.or_else([](const Error&) -> Result<int> { return 7; }), 7);
  EXPECT_EQ(kThree.or_else([](const Error&) -> Result<int> { return 7; }), 3);
  EXPECT_FALSE(kNone.or_else([&](const Error& error) { seen = error.cause; }));
  EXPECT_EQ(seen, "the disk");
}

TEST(Result, map_error_changes_the_error_and_keeps_the_value) {
  const auto text = [](const Error& error) { return error.cause; };
  EXPECT_EQ(kNone.map_error(text).error(), "the disk");
  EXPECT_EQ(*kThree.map_error(text), 3);
}

}  // namespace
}  // namespace hearsay
