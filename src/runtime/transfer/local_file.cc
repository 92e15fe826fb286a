#include "runtime/transfer/local_file.h"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "runtime/disk/file.h"
#include "runtime/net/seal.h"

namespace hearsay::transfer {
namespace {

std::string directory_of(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return slash == std::string::npos ? "./" : path.substr(0, slash + 1);
}

Failure<Error> cannot_write(const std::string& path, int error) {
  if (error == ENOENT) return fail(Errc::io, "there is no directory " + directory_of(path), "make it first");
  return disk::io_error("cannot write " + path, error, "path");
}

}  // namespace

Result<Source> Source::open(const std::string& path) {
  net::Fd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));  // a pipe may have no writer yet
  return of(std::move(fd), path);
}

Result<Source> Source::standard_input() {
  auto source = of(net::Fd(::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)), "standard input");
  if (source) source->before_.st_mode = S_IFIFO;  // even a file there may have been read in part
  return source;
}

Result<Source> Source::of(net::Fd fd, const std::string& path) {
  struct stat status{};
  if (!fd.valid() || ::fstat(fd.get(), &status) != 0) {
    return fail(Errc::io, "cannot read " + path + ": " + net::system_message(errno),
                "check the path and its permissions");
  }
  if (S_ISDIR(status.st_mode))
    return fail(Errc::invalid_argument, path + " is a directory", "pack it into one file, for example with tar");
  return Source(path, std::move(fd), status);
}

std::optional<std::uint64_t> Source::size() const {
  if (!S_ISREG(before_.st_mode) || before_.st_size == 0) return std::nullopt;
  return static_cast<std::uint64_t>(before_.st_size);
}

Result<std::string> Source::read(std::size_t most, int cancel_fd) {
  std::string bytes(most, '\0');
  std::size_t done = 0;
  while (done < most) {
    pollfd ready[2] = {{fd_.get(), POLLIN, 0}, {cancel_fd, POLLIN, 0}};
    if (::poll(ready, 2, -1) <= 0) continue;
    if (ready[1].revents != 0) return fail(Errc::wrong_state, "interrupted");
    const ssize_t got = ::read(fd_.get(), bytes.data() + done, most - done);
    if (got == 0) break;
    if (got < 0 && errno != EINTR && errno != EAGAIN) return disk::io_error("cannot read " + path_, errno, "file");
    if (got > 0) done += static_cast<std::size_t>(got);
  }
  bytes.resize(done);
  struct stat now{};
  if (S_ISREG(before_.st_mode) && ::fstat(fd_.get(), &now) == 0 &&
      (now.st_size != before_.st_size || now.st_mtim.tv_sec != before_.st_mtim.tv_sec ||
       now.st_mtim.tv_nsec != before_.st_mtim.tv_nsec)) {
    return fail(Errc::invalid_argument, path_ + " has changed while it was read; nothing was put",
                "wait until it is complete, and put it again");
  }
  return bytes;
}

Result<std::unique_ptr<Destination>> Destination::open(const std::string& path, std::uint64_t size) {
  if (path.empty()) return fail(Errc::invalid_argument, "the path is empty", "name the file that is to be written");
  std::error_code error;
  const auto status = std::filesystem::status(path, error);
  if (std::filesystem::exists(status) && !std::filesystem::is_regular_file(status))
    return fail(Errc::invalid_argument, path + " is not a regular file",
                "name the file that is to be written; `--to -` is standard output");
  const auto real = std::filesystem::canonical(path, error);  // a link stays
  auto out = std::make_unique<Destination>(error ? path : real.string());
  std::string directory = directory_of(out->path_);
  if (disk::is_mounted_file(path) && ::access(directory.c_str(), W_OK) != 0)
    directory = std::filesystem::temp_directory_path(error).string() + "/";
  out->temporary_ = directory + ".hearsay-" + std::to_string(net::random_seed());
  if (::access("/proc/self/fd", F_OK) == 0)
    out->fd_ = net::Fd(::open(directory.c_str(), O_WRONLY | O_TMPFILE | O_CLOEXEC, 0600));
  if (!out->fd_.valid()) {
    out->fd_ = net::Fd(::open(out->temporary_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (!out->fd_.valid()) return cannot_write(path, errno);
    out->is_named_ = true;
  }
  if (size > 0 && ::fallocate(out->fd(), 0, 0, static_cast<off_t>(size)) != 0 && errno != EOPNOTSUPP)
    return cannot_write(path, errno);
  return out;
}

Destination::~Destination() {
  if (is_named_) ::unlink(temporary_.c_str());
}

Result<void> Destination::commit(std::uint32_t mode) {
  struct stat old{};
  if (::stat(path_.c_str(), &old) == 0 && ::fchown(fd(), old.st_uid, old.st_gid) != 0 &&
      ::fchown(fd(), static_cast<uid_t>(-1), old.st_gid) != 0) {
    // The file then belongs to this user and its group, like a new one.
  }
  if (disk::is_mounted_file(path_)) mode = 0600;  // only the contents are copied
  if (::fchmod(fd(), mode) != 0 || ::fsync(fd()) != 0) return cannot_write(path_, errno);
  const std::string unnamed = "/proc/self/fd/" + std::to_string(fd());
  if (!is_named_ && ::linkat(AT_FDCWD, unnamed.c_str(), AT_FDCWD, temporary_.c_str(), AT_SYMLINK_FOLLOW) != 0)
    return cannot_write(path_, errno);
  is_named_ = true;
  fd_ = net::Fd();  // a program cannot be started while it is open for writing
  if (!disk::move_over(temporary_, path_)) return cannot_write(path_, errno);
  is_named_ = false;
  ::fsync(net::Fd(::open(directory_of(path_).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)).get());
  return {};
}

}  // namespace hearsay::transfer
