#include "http/unix_socket.h"

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace hearsay::http {
namespace {

constexpr mode_t kOthers = S_IRWXG | S_IRWXO;

// 0, or errno if nobody answers. A program with a full queue still listens.
int try_to_connect(const sockaddr_un& address) {
  const net::Fd probe(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!probe.valid()) return errno;
  if (::connect(probe.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) return 0;
  return errno == EAGAIN ? 0 : errno;
}

}  // namespace

Result<UnixSocket> open_unix(const std::string& path) {
  const std::string what = "cannot listen for HTTP on the Unix socket " + path + ": ";
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path) {
    return fail(Errc::invalid_argument, what + "the path is too long",
                "use at most " + std::to_string(sizeof address.sun_path - 1) + " bytes");
  }
  std::memcpy(address.sun_path, path.c_str(), path.size() + 1);
  struct stat status{};
  if (::lstat(path.c_str(), &status) == 0) {
    if (!S_ISSOCK(status.st_mode))
      return fail(Errc::io, what + "there is a file of that name", "choose another path, or remove the file");
    if (const int error = try_to_connect(address); error != ECONNREFUSED) {
      return fail(Errc::io, what + (error == 0 ? "another program listens there" : net::system_message(error)),
                  "stop the other program, or choose another path with --http-socket");
    }
    ::unlink(path.c_str());
  }
  UnixSocket made{net::Fd(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0))};
  // The file gets the mode of the socket. Nobody can connect before listen().
  const bool listens = made.fd.valid() && ::fchmod(made.fd.get(), S_IRUSR | S_IWUSR) == 0 &&
                       ::bind(made.fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 &&
                       ::lstat(path.c_str(), &status) == 0 &&
                       ((status.st_mode & kOthers) == 0 || ::chmod(path.c_str(), S_IRUSR | S_IWUSR) == 0) &&
                       ::listen(made.fd.get(), SOMAXCONN) == 0;
  if (!listens)
    return fail(Errc::io, what + net::system_message(errno),
                "check that the directory exists and can be written to");
  made.device = status.st_dev;
  made.number = status.st_ino;
  return made;
}

bool is_in_place(const std::string& path, const UnixSocket& socket) {
  struct stat status{};
  // Another file may have been given the same inode number.
  return ::lstat(path.c_str(), &status) == 0 && S_ISSOCK(status.st_mode) && status.st_dev == socket.device &&
         status.st_ino == socket.number;
}

}  // namespace hearsay::http
