// The interface to MPI: the number of this process, and bytes between the processes. The program does not link MPI,
// whose libraries would be loaded at every start. A plugin with this one function does, and a sweep loads it when
// mpirun or srun started several processes (docs/decisions/0014).
//
// It is a C interface, because the program and the plugin may have been built apart.
#pragma once

#include <cstddef>

extern "C" {

struct HearsayRanks {  // NOLINT(readability-identifier-naming): one name for both languages
  int version;         // mpi::kRanksVersion
  int rank;
  int size;
  // Waits until the bytes may be changed again. A failure inside MPI ends all processes, with MPI's own message.
  void (*send)(int to, const void* bytes, std::size_t count);
  // The size of the next message, and its sender; -1: there is no message.
  long (*poll)(int* from);
  // Receives the message that poll() has found.
  void (*receive)(int from, void* bytes, std::size_t count);
  // Every process calls this last. It waits for the others.
  void (*finish)();
  // Ends all processes with this exit status.
  void (*abort)(int status);
  const char* library;  // "Open MPI v4.1.4"
};

// Returns null if MPI did not start. Call it once, on the thread that makes all other calls.
const HearsayRanks* hearsay_mpi_begin();
}

namespace hearsay::mpi {
inline constexpr int kRanksVersion = 2;
}  // namespace hearsay::mpi
