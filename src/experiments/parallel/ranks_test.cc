#include "experiments/parallel/ranks.h"

#include <gmock/gmock.h>

#include <cstdlib>
#include <map>

namespace hearsay::experiments {
namespace {

using testing::HasSubstr;

// "rank size here" of a process with these variables.
std::string place_with(const std::map<const char*, const char*>& variables) {
  for (const auto& [name, value] : variables) ::setenv(name, value, 1);
  const RankPlace place = rank_place();
  for (const auto& [name, value] : variables) ::unsetenv(name);
  return std::to_string(place.rank) + " " + std::to_string(place.size) + " " + std::to_string(place.here);
}

TEST(RankPlace, every_starter_says_how_many_there_are) {
  EXPECT_EQ(place_with({}), "0 1 1");
  EXPECT_EQ(
      place_with(
          {{"OMPI_COMM_WORLD_RANK", "3"}, {"OMPI_COMM_WORLD_SIZE", "8"}, {"OMPI_COMM_WORLD_LOCAL_SIZE", "4"}}),
      "3 8 4");
  EXPECT_EQ(place_with({{"PMI_RANK", "1"}, {"PMI_SIZE", "6"}, {"MPI_LOCALNRANKS", "2"}}), "1 6 2");
  EXPECT_EQ(place_with({{"MPI_LOCALRANKID", "1"}, {"MPI_LOCALNRANKS", "2"}}), "1 2 2");
  EXPECT_EQ(place_with({{"SLURM_STEP_ID", "0"},
                        {"SLURM_PROCID", "5"},
                        {"SLURM_NTASKS", "9"},
                        {"SLURM_STEP_NUM_TASKS", "7"},
                        {"SLURM_STEP_TASKS_PER_NODE", "2(x3),1"}}),
            "5 7 2");
}

TEST(RankPlace, a_batch_script_is_one_process_and_mpirun_knows_better_than_what_started_it) {
  EXPECT_EQ(place_with({{"SLURM_PROCID", "0"}, {"SLURM_NTASKS", "4"}}), "0 1 1");
  EXPECT_EQ(place_with({{"OMPI_COMM_WORLD_RANK", "1"},
                        {"OMPI_COMM_WORLD_SIZE", "4"},
                        {"SLURM_STEP_ID", "0"},
                        {"SLURM_STEP_NUM_TASKS", "2"}}),
            "1 4 1");
}

TEST(RankPlace, processes_that_mpi_did_not_connect_are_told_why) {
  EXPECT_FALSE(validate_ranks({0, 4, 2}, 4, "Open MPI v4.1.4"));
  const auto error = validate_ranks({0, 4, 2}, 1, "Open MPI v4.1.4");
  ASSERT_TRUE(error);
  EXPECT_THAT(error->cause, HasSubstr("4 processes were started together, and MPI has connected 1: "));
  EXPECT_THAT(error->cause, HasSubstr("Open MPI v4.1.4"));
  EXPECT_THAT(error->cure, HasSubstr("srun --mpi=pmix"));
}

}  // namespace
}  // namespace hearsay::experiments
