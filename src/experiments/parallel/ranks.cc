#include "experiments/parallel/ranks.h"

#include <dlfcn.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <thread>

#include "experiments/mpi/ranks.h"

namespace hearsay::experiments {
namespace {

int env_number(const char* variable, int otherwise) {
  const char* text = std::getenv(variable);
  return text == nullptr || *text == '\0' ? otherwise : std::atoi(text);
}

bool is_set(const char* variable) { return std::getenv(variable) != nullptr; }

// srun helps MPI to connect the processes only if it was started with --mpi.
bool is_srun_without_mpi() {
  return is_set("SLURM_STEP_ID") && !is_set("OMPI_COMM_WORLD_SIZE") && !is_set("PMI_SIZE") && !is_set("PMI_FD") &&
         !is_set("PMIX_NAMESPACE");
}

}  // namespace

RankPlace rank_place() {
  RankPlace place;
  if (is_set("OMPI_COMM_WORLD_SIZE")) {  // Open MPI's mpirun
    place = {env_number("OMPI_COMM_WORLD_RANK", 0), env_number("OMPI_COMM_WORLD_SIZE", 1),
             env_number("OMPI_COMM_WORLD_LOCAL_SIZE", 1)};
  } else if (is_set("PMI_SIZE") || is_set("MPI_LOCALNRANKS")) {  // that of MPICH and its kin, and srun --mpi=pmi2
    const int here = env_number("MPI_LOCALNRANKS", 1);
    place = {env_number("PMI_RANK", env_number("MPI_LOCALRANKID", 0)), env_number("PMI_SIZE", here), here};
  } else if (is_set("SLURM_STEP_ID")) {
    // srun. A batch script has SLURM_NTASKS, too, and is one process. Of "2(x3),1" processes the first machine
    // counts.
    place = {env_number("SLURM_PROCID", 0), env_number("SLURM_STEP_NUM_TASKS", env_number("SLURM_NTASKS", 1)),
             env_number("SLURM_STEP_TASKS_PER_NODE", 1)};
  }
  place.size = std::max(1, place.size);
  place.here = std::clamp(place.here, 1, place.size);
  return place;
}

std::optional<Error> validate_ranks(const RankPlace& started, int joined, std::string_view library) {
  if (joined == started.size) return std::nullopt;
  return Error{
      Errc::not_found,
      std::to_string(started.size) + " processes were started together, and MPI has connected " +
          std::to_string(joined) + ": what started them does not work with " + std::string(library) +
          ", which this program was built with",
      "start them with the mpirun of that MPI, or with `srun --mpi=pmix`; one process alone uses all cores "
      "of its machine"};
}

Result<std::unique_ptr<Ranks>> Ranks::join() {
  const RankPlace started = rank_place();
  // Otherwise Open MPI ends the process with a page of text.
  if (is_srun_without_mpi()) {
    return fail(Errc::not_found,
                "srun started " + std::to_string(started.size) + " processes, and MPI cannot connect them",
                "start them with `srun --mpi=pmix` or mpirun; one process alone uses all cores of its machine");
  }
  std::error_code error;
  const auto program = std::filesystem::read_symlink("/proc/self/exe", error).parent_path();
  constexpr const char* kName = "hearsay-mpi.so";
  std::string cause = "there is no " + std::string(kName) + " beside the program or in " HEARSAY_PLUGIN_DIR;
  // In the build tree; in an installed tree, wherever it was moved; where it was installed.
  for (const auto& path : {program / kName, program / ".." / HEARSAY_PLUGIN_SUBDIR / kName,
                           std::filesystem::path(HEARSAY_PLUGIN_DIR) / kName}) {
    if (!std::filesystem::exists(path, error)) continue;
    // Open MPI loads parts of its own, which look for its symbols among all that are known.
    void* plugin = ::dlopen(path.c_str(), RTLD_NOW | RTLD_GLOBAL);
    if (plugin == nullptr) {
      cause = ::dlerror();
      break;
    }
    const auto begin = reinterpret_cast<decltype(&hearsay_mpi_begin)>(::dlsym(plugin, "hearsay_mpi_begin"));
    const HearsayRanks* ranks = begin == nullptr ? nullptr : begin();
    if (ranks != nullptr && ranks->version == mpi::kRanksVersion) {
      auto wrong = validate_ranks(started, ranks->size, ranks->library);
      if (!wrong) return std::unique_ptr<Ranks>(new Ranks(*ranks));
      ranks->finish();
      return Failure(*std::move(wrong));
    }
    cause = path.string() + " is of another version of hearsay, or MPI does not start";
    break;
  }
  return fail(Errc::not_found, "several processes were started together, and they cannot find each other: " + cause,
              "build with Open MPI installed (cmake -DHEARSAY_MPI=ON), or run it without mpirun");
}

int Ranks::rank() const { return mpi_.rank; }
int Ranks::size() const { return mpi_.size; }
void Ranks::send(int to, const std::string& text) const { mpi_.send(to, text.data(), text.size()); }

std::optional<std::pair<int, std::string>> Ranks::take() const {
  int from = 0;
  const long bytes = mpi_.poll(&from);
  if (bytes < 0) return std::nullopt;
  std::string text(static_cast<std::size_t>(bytes), '\0');
  mpi_.receive(from, text.data(), text.size());
  return std::pair(from, std::move(text));
}

std::pair<int, std::string> Ranks::wait() const {
  for (;;) {
    if (auto message = take()) return std::move(*message);
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
}

void Ranks::finish() const { mpi_.finish(); }

}  // namespace hearsay::experiments
