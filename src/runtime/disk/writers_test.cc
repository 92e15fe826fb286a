#include "runtime/disk/writers.h"

#include <gtest/gtest.h>

namespace hearsay::disk {
namespace {

using Who = Writers::Who;

constexpr uid_t kWe = 1000;
constexpr uid_t kOther = 2000;
constexpr gid_t kOurs = 10001;
constexpr gid_t kTheirs = 50;

TEST(Writers, only_those_whom_somebody_chose_may_write_beside_us) {
  const struct {
    const char* what;
    Rights directory;
    Who who;
  } cases[] = {
      {"our own", {kWe, kOurs, 0755}, Who::we},
      {"root's, which is open to us by an access list", {0, 0, 0755}, Who::we},
      {"another user's", {kOther, kOurs, 0700}, Who::others},
      {"another user's, mounted for all", {kOther, kOurs, 0777, true}, Who::others},
      {"a volume with fsGroup", {0, kOurs, 02775, true}, Who::our_group},
      {"a folder of ours in it, after the next start", {kWe, kOurs, 02770}, Who::our_group},
      {"a group that we are not in", {kWe, kTheirs, 0770}, Who::others},
      {"an emptyDir", {0, 0, 0777, true}, Who::our_mount},
      {"a tmpfs of a container", {0, 0, 01777, true}, Who::our_mount},
      {"a directory that somebody opened to all", {0, 0, 0777}, Who::others},
      {"the same of our own", {kWe, kOurs, 0777, true}, Who::others},
      {"/tmp", {0, 0, 01777}, Who::others},
  };
  for (const auto& [what, directory, who] : cases)
    EXPECT_EQ(writers_of(directory, {kWe, {4, kOurs}}).who, who) << what;
}

TEST(Writers, root_believes_no_directory_of_others_either) {
  EXPECT_EQ(writers_of({kOther, kTheirs, 0700}, {0, {0}}).who, Who::others);
  EXPECT_EQ(writers_of({0, kTheirs, 0775}, {0, {0}}).who, Who::others);
}

}  // namespace
}  // namespace hearsay::disk
