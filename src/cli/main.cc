#include <fcntl.h>
#include <unistd.h>

#include <new>
#include <string>
#include <string_view>
#include <system_error>

#include "agent/process/signals.h"
#include "cli/run.h"

int main(int count, char** words) {
  // Must come first, because an agent may be told to reload as soon as it was started.
  if (count > 1 && std::string_view(words[1]) == "agent") hearsay::agent::hold_signals();
  // If a standard stream is closed, the next opened file must not take its number.
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (::fcntl(stream, F_GETFD) < 0) ::open("/dev/null", stream == STDIN_FILENO ? O_WRONLY : O_RDONLY);
  }
  auto terminal = hearsay::console::standard_terminal();
  try {
    return hearsay::cli::run(count, words, terminal);
  } catch (const std::bad_alloc&) {
    terminal.err("hearsay: there is not enough memory (`ulimit -v`, or the limit of a container)\n");
  } catch (const std::system_error& error) {  // usually no thread: `ulimit -u`, or a container's limit of processes
    terminal.err(std::string("hearsay: the system refused: ") + error.what() +
                 "; look at the limits of processes\n");
  }
  return 1;
}
