// The processes of a sweep that mpirun or srun started together, and text messages between them.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "hearsay/result.h"

struct HearsayRanks;

namespace hearsay::experiments {

// What mpirun or srun says in the environment; {0, 1, 1} without them.
struct RankPlace {
  int rank = 0;
  int size = 1;
  int here = 1;  // how many of them run on this machine
};
RankPlace rank_place();

// An error if MPI connected fewer processes (`joined`) than were started. `library` names the MPI of the plugin.
std::optional<Error> validate_ranks(const RankPlace& started, int joined, std::string_view library);

class Ranks {
 public:
  // Loads the plugin and joins the others. Errors: not_found (no plugin, or no others). REQUIRES: rank_place().size
  // > 1; called once.
  [[nodiscard]] static Result<std::unique_ptr<Ranks>> join();

  int rank() const;
  int size() const;
  void send(int to, const std::string& text) const;
  // Somebody's next message and whose it is; empty: there is none yet.
  std::optional<std::pair<int, std::string>> take() const;
  // Waits for one.
  std::pair<int, std::string> wait() const;
  // The last call of every process.
  void finish() const;

 private:
  explicit Ranks(const HearsayRanks& mpi) : mpi_(mpi) {}
  const HearsayRanks& mpi_;
};

}  // namespace hearsay::experiments
