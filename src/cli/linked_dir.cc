#include "cli/linked_dir.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "agent/text.h"
#include "runtime/disk/file.h"
#include "runtime/disk/writers.h"

namespace hearsay::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kData = "..data";
constexpr std::string_view kTold = "..told";
constexpr std::string_view kVersion = "..hearsay-";
constexpr const char* kLock = "..lock";

Failure<Error> io_fault(const std::string& what, int error) {
  return disk::io_fault("cannot " + what, error, "directory");
}
Failure<Error> io_fault(const std::string& what, const std::error_code& error) {
  return io_fault(what, error.value());
}

std::string link_at(const fs::path& path) {
  std::error_code none;
  const fs::path target = fs::read_symlink(path, none);
  return none ? "" : target.string();
}

std::string first_part(std::string_view path) { return std::string(path.substr(0, path.find('/'))); }

std::string fault_of_path(std::string_view path) {
  constexpr std::size_t kNameBytesMax = 255;
  if (path.starts_with("..")) return "names that begin with \"..\" are not files of the directory";
  while (true) {
    const std::string_view part = path.substr(0, path.find('/'));
    if (part.empty()) return "a part between slashes is empty, so it names no file";
    if (part == "." || part == "..") return "\"" + std::string(part) + "\" leads elsewhere";
    if (part.size() > kNameBytesMax) return "a part is longer than file names can be, 255 bytes";
    if (part.size() == path.size()) return "";
    path.remove_prefix(part.size() + 1);
  }
}

// The mode and owner of the present version of a file or directory; none: there is none.
std::optional<struct stat> rights_of(const fs::path& path) {
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0) return std::nullopt;
  return status;
}

// Gives a new file the mode and group of the previous version. Returns 0 or errno.
int put_rights(int fd, const struct stat& before, mode_t least = 0) {
  mode_t mode = (before.st_mode & 0777) | least;
  struct stat now {};
  if (::fstat(fd, &now) != 0) return errno;
  // If the group cannot be kept, the new group gets no access. Only root may change a file's owner.
  const bool same_group = now.st_gid == before.st_gid || ::fchown(fd, now.st_uid, before.st_gid) == 0;
  if (!same_group) mode &= ~mode_t{S_IRWXG};
  const auto same = static_cast<gid_t>(-1);
  if (now.st_uid != before.st_uid && ::geteuid() == 0 && ::fchown(fd, before.st_uid, same) != 0) return errno;
  return ::fchmod(fd, mode) == 0 ? 0 : errno;
}

// Writes a new version to the disk.
class NewVersion {
 public:
  NewVersion(fs::path place, fs::path present) : place_(std::move(place)), present_(std::move(present)) {}

  // Returns 0 or errno.
  int make_directory(const fs::path& path) {
    const auto before = rights_of(present_ / path);
    const bool keeps = before && S_ISDIR(before->st_mode);
    if (::mkdir((place_ / path).c_str(), keeps ? 0700 : 0777) != 0) return errno;
    if (!keeps) return 0;
    const net::Fd made(::open((place_ / path).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    return made.valid() ? put_rights(made.get(), *before, S_IRWXU) : errno;
  }
  // `what` names the file in errors.
  Result<void> write(const fs::path& path, const std::string& value, FileContents& contents,
                     const std::string& what) {
    fs::path parent;
    for (const auto& part : path.parent_path()) {
      parent /= part;
      if (const int why = make_directory(parent); why != 0 && why != EEXIST) return io_fault("write " + what, why);
    }
    const fs::path old = present_ / path;
    if (contents.is_shared() && contents.is_in(old, value) && ::link(old.c_str(), (place_ / path).c_str()) == 0)
      return {};
    const auto before = rights_of(old);
    const auto mode = contents.mode_of(value);
    net::Fd file(
        ::open((place_ / path).c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, before || mode ? 0600 : 0666));
    if (!file.valid()) return io_fault("write " + what, errno);
    if (auto written = contents.write(file.get(), value, what); !written) return written;
    int why = before ? put_rights(file.get(), *before) : 0;
    if (why == 0 && mode && ::fchmod(file.get(), *mode) != 0) why = errno;
    if (why == 0 && ::close(file.release()) != 0) why = errno;  // a disk quota may fail only here
    if (why != 0) return io_fault("write " + what, why);
    return {};
  }

 private:
  const fs::path place_;
  const fs::path present_;
};

}  // namespace

bool FileContents::is_in(const std::string& path, const std::string& value) {
  std::ifstream file(path, std::ios::binary);
  return std::string(std::istreambuf_iterator<char>(file), {}) == value;
}

Result<void> FileContents::write(int fd, const std::string& value, const std::string& what) {
  if (!disk::write_all(fd, value)) return io_fault("write " + what, errno);
  return {};
}

FileFaults take_out_faulty(Files& files) {
  FileFaults faults;
  // Consul's web page and clients write an empty key "sites/" for a folder. We make the folder with its first file.
  std::erase_if(files, [](const auto& file) {
    return file.second.empty() && (file.first.empty() || file.first.ends_with('/'));
  });
  for (const auto& [path, value] : files) {
    std::string fault = fault_of_path(path);
    for (std::size_t end = path.find('/'); fault.empty() && end != std::string::npos;
         end = path.find('/', end + 1)) {
      if (files.contains(path.substr(0, end)))
        fault = "\"" + path.substr(0, end) + "\" is a file, so nothing can be below it";
    }
    if (!fault.empty()) faults[path] = std::move(fault);
  }
  for (const auto& [path, fault] : faults) files.erase(path);
  return faults;
}

Result<LinkedDir> LinkedDir::open(const std::string& path) {
  std::error_code error;
  fs::create_directories(path, error);
  if (error) return io_fault("make the directory " + path, error);
  const std::string whole = fs::canonical(path, error).string();
  const net::Fd directory(::open(whole.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  const auto writers = directory.valid() ? disk::writers_of(directory.get()) : std::nullopt;
  if (!writers) return io_fault("open " + path, errno);
  // They could replace files that commands read.
  if (writers->who == disk::Writers::Who::others) {
    return fail(
        Errc::refused, "other users may write to " + path,
        "make it yours (`chown`, `chmod go-w`), run this as the user who has it, or choose another directory");
  }
  // Locks a file that only we can open. Others may read the directory, and could lock that.
  net::Fd lock(::openat(directory.get(), kLock, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!lock.valid()) return io_fault("write to " + path, errno);
  if (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0) {
    return fail(Errc::wrong_state, "another process keeps " + path + " up to date",
                "end it, or choose another directory");
  }
  const auto data = fs::symlink_status(fs::path(whole) / kData, error);
  if (fs::exists(data) && !link_at(fs::path(whole) / kData).starts_with(kVersion)) {
    return fail(Errc::wrong_state, path + " belongs to something else: it has a \"..data\" that is not of hearsay",
                "choose another directory");
  }
  return LinkedDir(whole, std::move(lock), writers->who == disk::Writers::Who::our_mount);
}

FileFaults LinkedDir::take_out_blocked(Files& files) const {
  FileFaults faults;
  for (const auto& [path, value] : files) {
    const std::string name = first_part(path);
    const fs::path place = fs::path(path_) / name;
    std::error_code error;
    const bool ours = link_at(place) == std::string(kData) + "/" + name;
    if (!ours && fs::exists(fs::symlink_status(place, error)))
      faults[path] = place.string() + " is there, and hearsay has not written it: move it away";
  }
  for (const auto& [path, fault] : faults) files.erase(path);
  return faults;
}

bool LinkedDir::holds(const Files& files, FileContents& contents) const {
  const fs::path data = fs::path(path_) / kData;
  std::error_code error;
  std::size_t count = 0;
  for (fs::recursive_directory_iterator at(data, error), end; !error && at != end; at.increment(error)) {
    if (at->is_directory(error)) continue;
    const auto file = files.find(at->path().lexically_relative(data).string());
    if (file == files.end() || !contents.is_in(at->path(), file->second)) return false;
    ++count;
  }
  if (error || count != files.size()) return false;
  // The last run may have ended between the switch and the links.
  return std::ranges::all_of(files, [&](const auto& file) {
    const std::string name = first_part(file.first);
    return link_at(fs::path(path_) / name) == std::string(kData) + "/" + name;
  });
}

Result<std::string> LinkedDir::write(const Files& files, FileContents& contents) const {
  const auto now = agent::wall_now().time_since_epoch() / std::chrono::milliseconds(1);
  std::string version;
  for (auto number = now; version.empty(); ++number) {
    const std::string place = path_ + "/" + std::string(kVersion) + std::to_string(number);
    std::error_code error;
    if (!fs::exists(fs::symlink_status(place, error))) version = place;
  }
  NewVersion next(version, fs::path(path_) / kData);
  if (const int why = next.make_directory(""); why != 0) return io_fault("write to " + path_, why);
  for (const auto& [path, value] : files) {
    const auto written = next.write(path, value, contents, path + " to " + path_);
    if (written) continue;
    drop(version);
    return Failure(written.error());
  }
  // After a power failure, there must be no links to empty files.
  ::syncfs(lock_.get());
  return version;
}

void LinkedDir::drop(const std::string& version) const {
  std::error_code ignored;
  fs::remove_all(version, ignored);
}

Result<void> LinkedDir::put_link(const std::string& target, std::string_view name) const {
  const fs::path place = fs::path(path_) / name;
  const fs::path beside = fs::path(path_) / (std::string(kVersion) + "link");
  std::error_code error;
  fs::remove(beside, error);
  fs::create_symlink(target, beside, error);
  if (!error) fs::rename(beside, place, error);
  if (error) return io_fault("make the link " + place.string(), error);
  return {};
}

Result<void> LinkedDir::switch_to(const std::string& version) const {
  const std::string before = link_at(fs::path(path_) / kData);
  const std::string now = fs::path(version).filename().string();
  if (auto done = put_link(now, kData); !done) return done;
  if (auto done = link_names(); !done) return done;
  std::error_code error;
  std::vector<fs::path> old;
  for (fs::directory_iterator at(path_, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename().string();
    if (name.starts_with(kVersion) && name != now && name != before) old.push_back(at->path());
  }
  for (const auto& one : old) drop(one.string());
  return {};
}

Result<void> LinkedDir::link_names() const {
  std::error_code error;
  std::set<std::string> names;
  for (fs::directory_iterator at(fs::path(path_) / kData, error), end; !error && at != end; at.increment(error))
    names.insert(at->path().filename().string());
  std::vector<fs::path> gone;
  for (fs::directory_iterator at(path_, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename().string();
    const bool ours = link_at(at->path()) == std::string(kData) + "/" + name;
    if (ours && names.erase(name) == 0) gone.push_back(at->path());
  }
  for (const auto& one : gone) fs::remove(one, error);
  for (const auto& name : names) {
    if (auto done = put_link(std::string(kData) + "/" + name, name); !done) return done;
  }
  return {};
}

bool LinkedDir::is_lost() const {
  struct stat here {};
  struct stat ours {};
  return ::stat((fs::path(path_) / kLock).c_str(), &here) != 0 || ::fstat(lock_.get(), &ours) != 0 ||
         here.st_dev != ours.st_dev || here.st_ino != ours.st_ino;
}

bool LinkedDir::is_told() const { return link_at(fs::path(path_) / kTold) == link_at(fs::path(path_) / kData); }

void LinkedDir::set_told() const { (void)put_link(link_at(fs::path(path_) / kData), kTold); }

}  // namespace hearsay::cli
