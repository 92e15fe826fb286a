#include "agent/log/file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>

namespace hearsay::agent {
namespace {

bool is_open_as(int fd, const struct stat& file) {
  struct stat opened{};
  return ::fstat(fd, &opened) == 0 && opened.st_dev == file.st_dev && opened.st_ino == file.st_ino;
}

}  // namespace

std::string log_file_path() {
  struct stat file{};
  if (::fstat(STDERR_FILENO, &file) != 0 || !S_ISREG(file.st_mode) || file.st_nlink == 0) return {};
  std::error_code unknown;
  return std::filesystem::read_symlink("/proc/self/fd/2", unknown).string();
}

Result<void> reopen_log_file(const std::string& path) {
  struct stat named{};
  if (::stat(path.c_str(), &named) == 0 && is_open_as(STDERR_FILENO, named)) return {};
  struct stat old{};
  ::fstat(STDERR_FILENO, &old);
  // Follows no link: the directory may belong to a user with fewer rights than the agent.
  const int fd = ::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOFOLLOW, old.st_mode & 0666);
  if (fd < 0) {
    return fail(
        Errc::io,
        "the log stays in its old file: cannot open " + path + ": " + std::generic_category().message(errno),
        "let logrotate make the file for the agent's user (`create`), then send SIGHUP again");
  }
  if (is_open_as(STDOUT_FILENO, old)) ::dup2(fd, STDOUT_FILENO);
  ::dup2(fd, STDERR_FILENO);
  ::close(fd);
  return {};
}

}  // namespace hearsay::agent
