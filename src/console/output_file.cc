#include "console/output_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <utility>

#include "runtime/disk/file.h"

namespace hearsay::console {

namespace {
Error io_error(const std::string& path, const std::string& cause, const std::string& cure) {
  return {Errc::io, "cannot write " + path + ": " + cause, cure};
}

bool is_same(const std::string& first, const std::string& second) {
  std::error_code ignored;
  if (std::filesystem::equivalent(first, second, ignored)) return true;
  return std::filesystem::weakly_canonical(first, ignored) == std::filesystem::weakly_canonical(second, ignored);
}
}  // namespace

Result<void> check_apart(const std::vector<NamedFile>& read, const std::vector<NamedFile>& written) {
  std::vector<NamedFile> taken;
  for (const auto& file : read) {
    if (!file.path.empty()) taken.push_back(file);
  }
  for (const auto& file : written) {
    if (file.path.empty()) continue;
    for (const auto& other : taken) {
      if (!is_same(file.path, other.path)) continue;
      return fail(Errc::invalid_argument, file.word + " and " + other.word + " name the same file, " + file.path,
                  "name another one for " + file.word);
    }
    taken.push_back(file);
  }
  return {};
}

Result<OutputFile> OutputFile::create(const std::string& path) {
  struct stat there{};
  if (path.empty()) return Failure(io_error("\"\"", "the name is empty", "name a file"));
  const bool is_there = ::stat(path.c_str(), &there) == 0;
  if (is_there && !S_ISREG(there.st_mode)) {
    return Failure(io_error(path, S_ISDIR(there.st_mode) ? "it is a directory" : "it is not a file",
                            "name a file that may be replaced, or one that is not there yet"));
  }
  std::string temporary = path + ".XXXXXX";
  const int fd = ::mkostemp(temporary.data(), O_CLOEXEC);
  if (fd < 0) {
    const int error = errno;
    return Failure(
        io_error(path, std::system_category().message(error),
                 error == ENOENT ? "make its directory first" : "choose a place where this user may write"));
  }
  const mode_t mask = ::umask(0);
  ::umask(mask);
  // Keeps the mode of an existing file, because its owner may have restricted it.
  ::fchmod(fd, is_there ? there.st_mode & 0777 : 0666 & ~mask);
  return OutputFile(path, std::move(temporary), fd);
}

OutputFile::OutputFile(OutputFile&& other) noexcept
    : path_(std::move(other.path_)), temporary_(std::move(other.temporary_)), fd_(std::exchange(other.fd_, -1)) {}

OutputFile::~OutputFile() {
  if (fd_ < 0) return;
  ::close(fd_);
  ::unlink(temporary_.c_str());
}

Result<void> OutputFile::commit(std::string_view text) {
  const auto failed = [&] { return disk::io_error("cannot write " + path_, errno, "file"); };
  if (!disk::write_all(fd_, text)) return failed();
  if (!disk::move_over(temporary_, path_)) return failed();
  ::close(std::exchange(fd_, -1));
  return {};
}

}  // namespace hearsay::console
