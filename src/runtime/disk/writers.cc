#include "runtime/disk/writers.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

namespace hearsay::disk {
namespace {

Identity identity() {
  Identity we{::geteuid(), {}};
  if (const int count = ::getgroups(0, nullptr); count > 0) {
    we.groups.resize(static_cast<std::size_t>(count));
    we.groups.resize(static_cast<std::size_t>(std::max(0, ::getgroups(count, we.groups.data()))));
  }
  we.groups.push_back(::getegid());
  return we;
}

}  // namespace

Writers writers_of(const Rights& directory, const Identity& we) {
  Writers found;
  found.group = directory.group;
  found.may_narrow = we.user == 0 || we.user == directory.owner;
  const bool by_group = (directory.mode & S_IWGRP) != 0;
  const bool by_all = (directory.mode & S_IWOTH) != 0;
  if (directory.owner != we.user && directory.owner != 0) {
    found.owner = directory.owner;
    found.who = Writers::Who::others;
  } else if (by_all) {
    found.who = directory.owner == 0 && directory.is_mount ? Writers::Who::our_mount : Writers::Who::others;
  } else if (by_group) {
    const bool is_ours = std::ranges::contains(we.groups, directory.group);
    found.who = is_ours ? Writers::Who::our_group : Writers::Who::others;
  }
  return found;
}

std::optional<Writers> writers_of(int directory) {
  struct stat status{};
  struct stat above{};
  if (::fstat(directory, &status) != 0) return std::nullopt;
  // The parent of a mount point is on another file system. If we may not look at the parent, we assume an ordinary
  // directory.
  const bool is_mount = ::fstatat(directory, "..", &above, 0) == 0 && above.st_dev != status.st_dev;
  return writers_of({status.st_uid, status.st_gid, status.st_mode, is_mount}, identity());
}

}  // namespace hearsay::disk
