#include "membership/component/sleeper.h"

#include <gtest/gtest.h>

namespace hearsay::component {
namespace {

struct Component {
  explicit Component(int& count) : asked(count) {}
  int& asked;
  Time at = kNever;
  Time next_deadline() const {
    ++asked;
    return at;
  }
  void set(Duration after) { at = Time(after); }
};

TEST(Sleeper, is_asked_again_after_somebody_had_to_do_with_it) {
  int asked = 0;
  Sleeper<Component> sleeper(asked);
  EXPECT_EQ(sleeper.next_deadline(), kNever);
  EXPECT_EQ(sleeper.next_deadline(), kNever);
  EXPECT_EQ(asked, 1);
  sleeper->set(Duration(5));
  EXPECT_EQ(sleeper.next_deadline(), Time(Duration(5)));
  EXPECT_EQ(sleeper.read().at, Time(Duration(5)));
  EXPECT_EQ(sleeper.next_deadline(), Time(Duration(5)));
  EXPECT_EQ(asked, 2);
}

}  // namespace
}  // namespace hearsay::component
