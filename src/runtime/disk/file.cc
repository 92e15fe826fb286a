#include "runtime/disk/file.h"

#include <fcntl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <system_error>

#include "runtime/net/socket.h"

namespace hearsay::disk {
namespace {

std::string directory_of(const std::string& path) {
  const std::size_t slash = path.rfind('/', path.find_last_not_of('/'));
  return slash == std::string::npos ? "." : path.substr(0, slash + 1);
}

bool may_write(const std::string& path) { return ::faccessat(AT_FDCWD, path.c_str(), W_OK, AT_EACCESS) == 0; }

// Returns 0 or errno.
int write_synced(int directory, const std::string& name, const std::string& replaced, std::string_view bytes) {
  ::unlinkat(directory, name.c_str(), 0);  // a crash may have left it behind, perhaps with other rights
  const int fd = ::openat(directory, name.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (fd < 0) return errno;
  // If root runs an agent by hand, the service's user must still be able to read the file afterwards.
  struct stat old{};
  if (::geteuid() == 0 && ::fstatat(directory, replaced.c_str(), &old, AT_SYMLINK_NOFOLLOW) == 0 &&
      ::fchown(fd, old.st_uid, old.st_gid) != 0) {
    // Then it is root's.
  }
  int error = write_all(fd, bytes) && ::fsync(fd) == 0 ? 0 : errno;
  if (::close(fd) != 0 && error == 0) error = errno;
  return error;
}

std::string resolved(const std::string& path) {
  char* real = ::realpath(path.c_str(), nullptr);
  if (real == nullptr) return path;
  std::string out = real;
  std::free(real);
  return out;
}

Failure<Error> cannot_open(const std::string& path, int error) {
  return fail(Errc::io, "cannot read " + path + ": " + std::generic_category().message(error),
              "check the path and its permissions");
}

Failure<Error> not_a_file(const std::string& path) {
  return fail(Errc::io, "cannot read " + path + ": it is not a file", "check the path");
}

Result<std::string> read_open_file(int fd, const std::string& path, std::size_t bytes_max) {
  std::string text;
  std::string part(std::size_t{64} << 10, '\0');
  while (text.size() <= bytes_max) {
    const ssize_t count = ::read(fd, part.data(), part.size());
    if (count == 0) return text;
    if (count < 0 && errno == EISDIR) return not_a_file(path);
    if (count < 0 && errno != EINTR) return io_error("cannot read " + path, errno, "file");
    if (count > 0) text.append(part, 0, static_cast<std::size_t>(count));
  }
  return fail(Errc::too_large, path + " is over " + std::to_string(bytes_max >> 20) + " MiB",
              "is it the right file?");
}

Result<std::string> without_byte_order_mark(Result<std::string> text) {
  if (text && text->starts_with("\xef\xbb\xbf")) text->erase(0, 3);
  return text;
}

}  // namespace

Failure<Error> io_error(const std::string& what, int error, std::string_view elsewhere) {
  const std::string other = "choose another " + std::string(elsewhere);
  std::string cure = "look at the kernel's log for the state of the disk";
  if (error == EACCES || error == EPERM)
    cure = "give this process's user permission to read and write there (`chown -R USER DIRECTORY`), or " + other;
  if (error == EROFS)
    cure = "the file system is mounted read-only: " + other + "; under systemd, add it to ReadWritePaths=";
  if (error == ENOSPC) cure = "the disk is full: free some space";
  if (error == EDQUOT) cure = "the quota of this process's user is used up: free some space, or raise it";
  if (error == EFBIG) cure = "the limit on the size of files is reached: raise `ulimit -f`, in systemd LimitFSIZE";
  if (error == ENOENT) cure = "make its parent directory first, or " + other;
  if (error == ELOOP) cure = "that is a link, which is not followed: remove it, or " + other;
  if (error == ENOTDIR) cure = "that is a file, or leads through one: " + other;
  return fail(Errc::io, what + ": " + std::strerror(error), std::move(cure));
}

bool write_all(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = ::write(fd, bytes.data(), bytes.size());
    if (written < 0 && errno == EINTR) continue;
    if (written <= 0) return false;
    bytes.remove_prefix(static_cast<std::size_t>(written));
  }
  return true;
}

Result<std::string> read_file(const std::string& path, std::size_t bytes_max) {
  const net::Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.get() < 0) return cannot_open(path, errno);
  return read_open_file(file.get(), path, bytes_max);
}

Result<std::string> read_text_file(const std::string& path) { return without_byte_order_mark(read_file(path)); }

Result<std::string> read_trusted_file(const std::string& path) {
  // The open file is checked, because its name may get another file meanwhile. Opening a pipe must not wait.
  const net::Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  struct stat status{};
  if (file.get() < 0 || ::fstat(file.get(), &status) != 0 || ::fcntl(file.get(), F_SETFL, 0) != 0)
    return cannot_open(path, errno);
  if (S_ISDIR(status.st_mode)) return not_a_file(path);
  if ((status.st_uid != 0 && status.st_uid != ::geteuid()) || (status.st_mode & S_IWOTH) != 0) {
    return fail(Errc::refused, "another user may change " + path + ", and so run commands as this one",
                "make it yours with `chown` and `chmod o-w`");
  }
  return without_byte_order_mark(read_open_file(file.get(), path, kReadBytesMax));
}

Result<void> replace_file_in(int directory, const std::string& path, std::string_view bytes,
                             std::string_view elsewhere) {
  const std::string name = path.substr(path.rfind('/') + 1);
  const std::string temporary = name + ".new";
  if (const int error = write_synced(directory, temporary, name, bytes); error != 0) {
    ::unlinkat(directory, temporary.c_str(), 0);
    return io_error("cannot write " + path + ".new", error, elsewhere);
  }
  if (::renameat(directory, temporary.c_str(), directory, name.c_str()) != 0) {
    const int error = errno;
    ::unlinkat(directory, temporary.c_str(), 0);
    return io_error("cannot replace " + path, error, elsewhere);
  }
  if (::fsync(directory) != 0) return io_error("cannot sync the directory of " + path, errno, elsewhere);
  return {};
}

Result<void> replace_file(const std::string& path, std::string_view bytes, std::string_view elsewhere) {
  const std::string file = resolved(path);
  const net::Fd directory(::open(directory_of(file).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (directory.get() < 0) return io_error("cannot open the directory of " + file, errno, elsewhere);
  return replace_file_in(directory.get(), file, bytes, elsewhere);
}

Result<void> remove_file(const std::string& path, std::string_view elsewhere) {
  if (::unlink(path.c_str()) != 0) return io_error("cannot remove " + path, errno, elsewhere);
  const net::Fd directory(::open(directory_of(path).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (directory.get() < 0 || ::fsync(directory.get()) != 0)
    return io_error("cannot sync the directory of " + path, errno, elsewhere);
  return {};
}

bool is_mounted_file(const std::string& path) {
  struct statx status{};
  return ::statx(AT_FDCWD, path.c_str(), 0, STATX_TYPE, &status) == 0 && S_ISREG(status.stx_mode) &&
         (status.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

bool move_over(const std::string& from, const std::string& to) {
  if (!is_mounted_file(to)) return ::rename(from.c_str(), to.c_str()) == 0;
  const net::Fd source(::open(from.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat status{};
  if (!source.valid() || ::fstat(source.get(), &status) != 0) return false;
  const net::Fd target(::open(to.c_str(), O_WRONLY | O_CLOEXEC));
  if (!target.valid()) return false;
  // A full disk must not destroy the old contents.
  if (status.st_size > 0 && ::fallocate(target.get(), FALLOC_FL_KEEP_SIZE, 0, status.st_size) != 0 &&
      errno != EOPNOTSUPP)
    return false;
  while (const ssize_t sent = ::sendfile(target.get(), source.get(), nullptr, std::size_t{1} << 30)) {
    if (sent < 0 && errno != EINTR) return false;
  }
  return ::ftruncate(target.get(), status.st_size) == 0 && ::fsync(target.get()) == 0 &&
         ::unlink(from.c_str()) == 0;
}

Result<void> save_json_file(const std::string& path, std::string json, bool keep_rights,
                            std::string_view elsewhere) {
  const bool overwrites = keep_rights || is_mounted_file(path) || !may_write(directory_of(resolved(path)));
  const net::Fd file(overwrites ? ::open(path.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC) : -1);
  struct stat before{};
  if (file.get() < 0 || ::fstat(file.get(), &before) != 0 || !S_ISREG(before.st_mode))
    return replace_file(path, json, elsewhere);
  // Blanks cover the old text, so the file is valid before it is cut.
  const auto size = static_cast<off_t>(json.size());
  if (before.st_size > size) json.resize(static_cast<std::size_t>(before.st_size), ' ');
  if (write_all(file.get(), json) && ::ftruncate(file.get(), size) == 0 && ::fsync(file.get()) == 0) return {};
  return io_error("cannot write " + path, errno, elsewhere);
}

Result<void> check_writable(const std::string& path, std::string_view elsewhere) {
  if (may_write(path) || (errno == ENOENT && may_write(directory_of(path)))) return {};
  const int error = errno;
  return io_error("this user cannot write " + path, error, elsewhere);
}

}  // namespace hearsay::disk
