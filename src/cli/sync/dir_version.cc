#include "cli/sync/dir_version.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "cli/template/names.h"
#include "runtime/disk/file.h"
#include "runtime/net/socket.h"

namespace hearsay::cli {
namespace {

constexpr std::size_t kSyncedOneByOneMax = 100;

Failure<Error> write_error(const std::string& what, int error) {
  return disk::io_error("cannot write " + what, error, "directory");
}

// None: there is no such file.
std::optional<struct stat> status_at(const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return std::nullopt;
  return status;
}

std::chrono::nanoseconds modified_of(const struct stat& status) {
  return std::chrono::seconds(status.st_mtim.tv_sec) + std::chrono::nanoseconds(status.st_mtim.tv_nsec);
}

// Gives a new file the mode and group of the previous version. Returns 0 or errno.
int put_rights(int fd, const struct stat& before, mode_t least = 0) {
  mode_t mode = (before.st_mode & 0777) | least;
  struct stat now{};
  if (::fstat(fd, &now) != 0) return errno;
  // If the group cannot be kept, the new group gets no access. Only root may change a file's owner.
  const bool same_group = now.st_gid == before.st_gid || ::fchown(fd, now.st_uid, before.st_gid) == 0;
  if (!same_group) mode &= ~mode_t{S_IRWXG};
  const auto same = static_cast<gid_t>(-1);
  if (now.st_uid != before.st_uid && ::geteuid() == 0 && ::fchown(fd, before.st_uid, same) != 0) return errno;
  return ::fchmod(fd, mode) == 0 ? 0 : errno;
}

int put_directory_rights(const std::string& path, const struct stat& before) {
  const net::Fd directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  return directory.valid() ? put_rights(directory.get(), before, S_IRWXU) : errno;
}

// The output of a template has the template's mode.
std::optional<mode_t> listed_mode(ListedModes& modes, const std::string& path) {
  if (path == kTemplatesFile) return 0600;  // some of them may be private
  const auto mode = modes.of(path);
  return mode ? mode : modes.of(path + std::string(kTemplateEnding));
}

}  // namespace

bool FileContents::is_in(const std::string& path, const std::string& value) {
  const net::Fd file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  std::string bytes(value.size() + 1, '\0');
  std::size_t have = 0;
  while (file.valid() && have < bytes.size()) {
    const ssize_t got = ::read(file.get(), bytes.data() + have, bytes.size() - have);
    if (got <= 0) return got == 0 && std::string_view(bytes).substr(0, have) == value;
    have += static_cast<std::size_t>(got);
  }
  return false;
}

Result<void> FileContents::write(int fd, const std::string& value, const std::string& what) {
  if (!disk::write_all(fd, value)) return write_error(what, errno);
  return {};
}

std::optional<std::chrono::nanoseconds> modified_at(const std::string& path) {
  const auto status = status_at(path);
  return status ? std::optional(modified_of(*status)) : std::nullopt;
}

VersionWriter::VersionWriter(const DirVersion& source, DirVersion& target, const WantedFiles& wanted,
                             FileContents& contents, bool shares, std::string shown)
    : source_(source),
      target_(target),
      wanted_(wanted),
      contents_(contents),
      shares_(shares),
      shown_(std::move(shown)),
      old_modes_([&source](const std::string& path) {
        auto text = disk::read_file(source.path + "/" + path);
        return text ? *std::move(text) : "";
      }),
      new_modes_(wanted.files()) {}

Result<void> VersionWriter::make(bool is_equal) {
  if (const int why = make_directory(""); why != 0) return write_error("to " + shown_, why);
  for (const std::string& path : wanted_.directories()) {
    if (const int why = make_directory(path); why != 0) return write_error(path + " to " + shown_, why);
  }
  for (const auto& [path, value] : wanted_.files()) {
    const bool links = is_equal || (shares_ && listed_mode(old_modes_, path) == listed_mode(new_modes_, path) &&
                                    contents_.is_in(source_.path + "/" + path, value));
    if (auto written = write(path, value, links); !written) return written;
  }
  return {};
}

bool VersionWriter::update(const FilePaths& changed) {
  const auto is_intact = [this](const std::string& path) { return check_directory(path); };
  if (!modified_at(source_.path) || !modified_at(target_.path)) return false;
  if (!is_intact("") || !std::ranges::all_of(wanted_.directories(), is_intact)) return false;
  FilePaths paths = std::exchange(target_.stale, {});
  paths.insert(changed.begin(), changed.end());
  // First all that go, because a file may take the place of a directory, or the other way round.
  if (!std::ranges::all_of(paths, [this](const std::string& path) { return remove(path); })) return false;
  if (!unwanted_.empty()) return false;
  return std::ranges::all_of(paths, [&](const std::string& path) {
    const auto file = wanted_.files().find(path);
    if (file == wanted_.files().end()) return true;
    unsynced_.insert(path);
    unsynced_.insert(parent_of(path));
    return make_parents(path) == 0 && write(path, file->second, !changed.contains(path));
  });
}

// Unlike files, directories cannot be shared, so a new mode or owner is copied.
bool VersionWriter::check_directory(const std::string& path) {
  const auto from = status_at(source_.path + "/" + path);
  const auto to = status_at(target_.path + "/" + path);
  const bool has_from = from && S_ISDIR(from->st_mode);
  const bool has_to = to && S_ISDIR(to->st_mode);
  if ((has_from && modified_of(*from) > source_.sealed) || (has_to && modified_of(*to) > target_.sealed))
    return false;
  if (!has_from || !has_to) return true;
  const bool is_same = ((from->st_mode | S_IRWXU) & 0777) == (to->st_mode & 0777) && from->st_uid == to->st_uid &&
                       from->st_gid == to->st_gid;
  if (is_same) return true;
  unsynced_.insert(path);
  return put_directory_rights(target_.path + "/" + path, *from) == 0;
}

bool VersionWriter::remove(const std::string& path) {
  if (::unlink((target_.path + "/" + path).c_str()) != 0)
    return errno == ENOENT || errno == ENOTDIR || errno == EISDIR;
  std::string parent = parent_of(path);
  for (; !parent.empty() && !wanted_.directories().contains(parent); parent = parent_of(parent)) {
    unwanted_.insert(parent);
    if (::rmdir((target_.path + "/" + parent).c_str()) != 0) return true;  // it goes with its last file
    unwanted_.erase(parent);
  }
  unsynced_.insert(parent);
  return true;
}

bool VersionWriter::sync_update() const {
  return unsynced_.size() <= kSyncedOneByOneMax && std::ranges::all_of(unsynced_, [this](const std::string& path) {
           const net::Fd file(::open((target_.path + "/" + path).c_str(), O_RDONLY | O_CLOEXEC));
           return file.valid() && ::fsync(file.get()) == 0;
         });
}

int VersionWriter::make_directory(const std::string& path) {
  const auto before = status_at(source_.path + "/" + path);
  const bool keeps = before && S_ISDIR(before->st_mode);
  const std::string place = target_.path + "/" + path;
  if (::mkdir(place.c_str(), keeps ? 0700 : 0777) != 0) return errno;
  return keeps ? put_directory_rights(place, *before) : 0;
}

int VersionWriter::make_parents(const std::string& path) {
  for (std::size_t end = path.find('/'); end != std::string::npos; end = path.find('/', end + 1)) {
    const int why = make_directory(path.substr(0, end));
    if (why != 0 && why != EEXIST) return why;
    if (why == 0) unsynced_.insert(parent_of(path.substr(0, end)));
  }
  return 0;
}

Result<void> VersionWriter::write(const std::string& path, const std::string& value, bool is_equal) {
  const std::string old = source_.path + "/" + path;
  const std::string place = target_.path + "/" + path;
  if (is_equal && ::link(old.c_str(), place.c_str()) == 0) return {};
  if (is_equal) copies_.insert(path);
  const std::string what = path + " to " + shown_;
  auto before = status_at(old);
  if (before && S_ISDIR(before->st_mode)) before.reset();
  auto mode = contents_.mode_of(value);
  if (!mode) mode = listed_mode(new_modes_, path);
  if (!mode && listed_mode(old_modes_, path)) before.reset();  // it has become an ordinary file
  net::Fd file(::open(place.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, before || mode ? 0600 : 0666));
  if (!file.valid()) return write_error(what, errno);
  if (auto written = contents_.write(file.get(), value, what); !written) return written;
  int why = before ? put_rights(file.get(), *before) : 0;
  if (why == 0 && mode && ::fchmod(file.get(), *mode) != 0) why = errno;
  if (why == 0 && ::close(file.release()) != 0) why = errno;  // a disk quota may fail only here
  if (why != 0) return write_error(what, why);
  return {};
}

}  // namespace hearsay::cli
