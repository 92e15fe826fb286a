// Who else may write to a directory, and whether that is a danger.
//
// Anybody who may write to a directory can replace our files there, even if we own them: keys, tags, or the
// configuration that all members share. So we refuse strangers:
//
// - Root may always write. An owner that is neither root nor this user is refused.
// - A group is refused unless this process is in it. Then an administrator has chosen both, as with `fsGroup` of
//   Kubernetes: the volume belongs to root and its group may write. Kubernetes grants that anew at each start, even
//   if we remove it.
// - Write access for everybody is refused, unless the directory is a mount that belongs to root: an `emptyDir`, a
//   volume or tmpfs of a container. Only those who share the mount can reach it, and this user may not change its
//   mode.
//
// If somebody has widened the mode of an ordinary directory by mistake, none of this applies, and it is refused.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

namespace hearsay::disk {

struct Writers {
  enum class Who {
    we,         // only this user and root
    our_group,  // members of a group that this process is in
    our_mount,  // everybody who shares a mount that belongs to root
    others,     // strangers: do not write there, and trust nothing that is there
  };
  Who who = Who::we;
  std::optional<uid_t> owner;  // the directory's owner, if that is another user
  gid_t group = 0;             // the directory's group
  bool may_narrow = false;     // whether this user may change the mode
};

// The properties of a directory that decide.
struct Rights {
  uid_t owner = 0;
  gid_t group = 0;
  mode_t mode = 0;
  bool is_mount = false;
};
// The user and groups of this process.
struct Identity {
  uid_t user = 0;
  std::vector<gid_t> groups;
};
Writers writers_of(const Rights& directory, const Identity& we);

// For an open directory. None: the system does not say; errno has the reason.
std::optional<Writers> writers_of(int directory);

}  // namespace hearsay::disk
