#include "runtime/disk/reserve.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>

#include "runtime/net/socket.h"

namespace hearsay::disk {
namespace {

constexpr off_t kReservePartBytes = Reserve::kBytes / 16;
constexpr std::uint64_t kFreeBytesForReserve = 4 * Reserve::kBytes;

bool has_room_for_reserve(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  const std::string directory = slash == std::string::npos ? "." : path.substr(0, slash + 1);
  struct statvfs disk{};
  return ::statvfs(directory.c_str(), &disk) == 0 &&
         std::uint64_t{disk.f_bavail} * disk.f_frsize >= kFreeBytesForReserve;
}

}  // namespace

void Reserve::maybe_fill() {
  if (is_whole_ || !has_room_for_reserve(path_)) return;
  const net::Fd file(::open(path_.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  is_whole_ = file.valid() && ::posix_fallocate(file.get(), 0, kBytes) == 0;
}

bool Reserve::release_part() {
  const net::Fd file(::open(path_.c_str(), O_RDWR | O_NOFOLLOW | O_CLOEXEC));
  struct stat status{};
  if (!file.valid() || ::fstat(file.get(), &status) != 0 || status.st_size == 0) return false;
  is_whole_ = false;
  const off_t rest = std::max<off_t>(std::min(status.st_size, kBytes) - kReservePartBytes, 0);
  // A journaling file system hands out the blocks only after the truncation is on the disk.
  return ::ftruncate(file.get(), rest) == 0 && ::fsync(file.get()) == 0;
}

}  // namespace hearsay::disk
