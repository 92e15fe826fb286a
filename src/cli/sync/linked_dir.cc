#include "cli/sync/linked_dir.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <set>
#include <thread>

#include "api/text.h"
#include "runtime/disk/file.h"
#include "runtime/disk/writers.h"

namespace hearsay::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kData = "..data";
constexpr std::string_view kFallback = "..fallback";
constexpr std::string_view kTold = "..told";
constexpr std::string_view kVersion = "..hearsay-";
constexpr std::string_view kSpare = "..hearsay-spare-";
constexpr std::string_view kNewLink = "..hearsay-link";
constexpr const char* kLock = "..lock";

Failure<Error> io_error(const std::string& what, int error) {
  return disk::io_error("cannot " + what, error, "directory");
}
Failure<Error> io_error(const std::string& what, const std::error_code& error) {
  return io_error(what, error.value());
}

std::string link_at(const fs::path& path) {
  std::error_code none;
  const fs::path target = fs::read_symlink(path, none);
  return none ? "" : target.string();
}

void remove_version(const std::string& version) {
  std::error_code ignored;
  fs::remove_all(version, ignored);
}

}  // namespace

Result<LinkedDir> LinkedDir::open(const std::string& path, std::size_t spares_above, bool check_may_write) {
  std::error_code error;
  fs::create_directories(path, error);
  if (error) return io_error("make the directory " + path, error);
  const std::string whole = fs::canonical(path, error).string();
  const net::Fd directory(::open(whole.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  const auto writers = directory.valid() ? disk::writers_of(directory.get()) : std::nullopt;
  if (!writers) return io_error("open " + path, errno);
  // They could replace files that commands read.
  if (writers->who == disk::Writers::Who::others) {
    return fail(
        Errc::refused, "other users may write to " + path,
        "make it yours (`chown`, `chmod go-w`), run this as the user who has it, or choose another directory");
  }
  // Locks a file that only we can open. Others may read the directory, and could lock that.
  net::Fd lock(::openat(directory.get(), kLock, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!lock.valid()) return io_error("write to " + path, errno);
  if (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0) {
    return fail(Errc::wrong_state, "another process keeps " + path + " up to date",
                "end it, or choose another directory");
  }
  const auto data = fs::symlink_status(fs::path(whole) / kData, error);
  if (fs::exists(data) && !link_at(fs::path(whole) / kData).starts_with(kVersion)) {
    return fail(Errc::wrong_state, path + " belongs to something else: it has a \"..data\" that is not of hearsay",
                "choose another directory");
  }
  LinkedDir dir(whole, std::move(lock), writers->who == disk::Writers::Who::our_mount,
                check_may_write ? SIZE_MAX : spares_above);
  dir.check_may_write_ = check_may_write;
  dir.present_.path = whole + "/" + std::string(kData);
  return dir;
}

bool LinkedDir::has_link(const std::string& name) const {
  return link_at(path_ + "/" + name) == std::string(kData) + "/" + name;
}

std::string LinkedDir::conflict_at(const std::string& name) const {
  const std::string place = (fs::path(path_) / name).string();
  std::error_code error;
  if (has_link(name) || !fs::exists(fs::symlink_status(place, error))) return "";
  return place + " is there, and hearsay has not written it: move it away";
}

bool LinkedDir::compare_some(WantedFiles& wanted, FileContents& contents) {
  if (!wanted.changed()) return false;
  const Files& files = wanted.files();
  bool differs = false;
  std::string linked;
  auto file = files.upper_bound(compared_);
  for (std::size_t left = std::min(files.size(), kSmallFilesMax); left > 0; --left, ++file) {
    if (file == files.end()) file = files.begin();
    compared_ = file->first;
    if (wanted.changed()->contains(compared_)) continue;
    if (first_part(compared_) != linked && !has_link(first_part(compared_))) {
      forget(wanted);
      return true;
    }
    linked = first_part(compared_);
    if (contents.is_in(present_.path + "/" + compared_, file->second)) continue;
    wanted.changed()->insert(compared_);
    differs = true;
  }
  return differs;
}

bool LinkedDir::holds(WantedFiles& wanted, FileContents& contents) {
  if (wanted.changed()) {
    std::erase_if(*wanted.changed(), [&](const std::string& path) {
      const auto file = wanted.files().find(path);
      const std::string place = present_.path + "/" + path;
      std::error_code error;
      if (file == wanted.files().end()) return !fs::is_regular_file(place, error);
      return contents.is_in(place, file->second) && has_link(first_part(path));
    });
    return wanted.changed()->empty();
  }
  if (wanted.files().size() <= spares_above_) return holds_all(wanted, contents);
  present_.sealed = seal();
  if (!holds_all(wanted, contents)) return false;
  sweep(kSpare, {}, true);
  if (link_names() && make_spares(present_, wanted, contents)) wanted.changed().emplace();
  return true;
}

bool LinkedDir::holds_all(const WantedFiles& wanted, FileContents& contents) const {
  const Files& files = wanted.files();
  std::error_code error;
  std::size_t count = 0;
  for (fs::recursive_directory_iterator at(present_.path, error), end; !error && at != end; at.increment(error)) {
    if (at->is_directory(error)) continue;
    const std::string& place = at->path().native();
    const auto file = files.find(place.substr(present_.path.size() + 1));
    if (file == files.end() || !contents.is_in(place, file->second)) return false;
    ++count;
  }
  if (error || count != files.size()) return false;
  // The last run may have ended between the switch and the links.
  std::string linked;
  return std::ranges::all_of(files, [&](const auto& file) {
    const std::string name = first_part(file.first);
    return std::exchange(linked, name) == name || has_link(name);
  });
}

Result<std::string> LinkedDir::write(WantedFiles& wanted, FileContents& contents) {
  if (update_spare(wanted, contents)) return next_.path;
  forget(wanted);
  next_ = {new_path(kVersion)};
  const bool is_large = !check_may_write_ && wanted.files().size() > std::min(spares_above_, kSmallFilesMax);
  VersionWriter writer(present_, next_, wanted, contents, is_large || contents.is_shared(), path_);
  if (const auto written = writer.write_all(); !written) {
    remove_version(next_.path);
    return Failure(written.error());
  }
  // After a power failure, there must be no links to empty files.
  ::syncfs(lock_.get());
  if (is_large) next_.sealed = seal();
  return next_.path;
}

bool LinkedDir::update_spare(WantedFiles& wanted, FileContents& contents) {
  if (!wanted.changed() || wanted.files().size() <= spares_above_) return false;
  // The spare versions would catch up with a large change during the next two, which may be small.
  if (wanted.changed()->size() > std::max(wanted.files().size() / 20, kSmallFilesMax)) return false;
  DirVersion& spare = spares_.front();
  VersionWriter writer(present_, spare, wanted, contents, true, path_);
  const std::string place = new_path(kVersion);
  if (!writer.update(*wanted.changed()) || ::rename(spare.path.c_str(), place.c_str()) != 0) return false;
  spare.path = place;
  // This also saves the latest switch, which must be on the disk before the version it replaced is written again.
  const net::Fd directory(::open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!writer.sync_update() || ::fsync(directory.get()) != 0) ::syncfs(lock_.get());
  next_ = {place, writer.take_copies(), seal()};
  next_.stale.insert(wanted.changed()->begin(), wanted.changed()->end());
  spares_.pop_front();
  next_is_spare_ = true;
  return true;
}

void LinkedDir::refuse() {
  const std::string place = new_path(kSpare);
  if (std::exchange(next_is_spare_, false)) {
    if (::rename(next_.path.c_str(), place.c_str()) == 0) next_.path = place;
    spares_.push_back(std::move(next_));
  } else {
    remove_version(next_.path);
  }
}

Result<void> LinkedDir::switch_to(WantedFiles& wanted, FileContents& contents) {
  const bool was_spare = std::exchange(next_is_spare_, false);
  // Before the switch, or the next change would have to wait for it.
  const bool has_spares = was_spare || make_spares(next_, wanted, contents);
  const std::string before = path_ + "/" + link_at(present_.path);
  auto done = put_link(fs::path(next_.path).filename().string(), kData);
  if (done) done = was_spare ? link_changed_names(wanted) : link_names();
  if (!done) {
    forget(wanted);
    return done;
  }
  if (previous_) {
    const std::string place = new_path(kSpare);
    if (::rename(previous_->path.c_str(), place.c_str()) == 0) previous_->path = place;
    spares_.push_back(*std::move(previous_));
  } else {
    sweep(kVersion, {next_.path, before}, has_spares);
  }
  if (was_spare) {
    for (DirVersion& spare : spares_) spare.stale.insert(next_.stale.begin(), next_.stale.end());
    previous_ = DirVersion{before, std::move(next_.stale), present_.sealed};
  }
  present_.sealed = next_.sealed;
  if (has_spares) wanted.changed().emplace();
  return {};
}

bool LinkedDir::make_spares(const DirVersion& source, const WantedFiles& wanted, FileContents& contents) {
  if (wanted.files().size() <= spares_above_) return false;
  // Two, because the previous version cannot become one: its files are not known.
  while (spares_.size() < 2) {
    DirVersion spare{new_path(kSpare)};
    VersionWriter writer(source, spare, wanted, contents, true, path_);
    const bool is_made = writer.link_all().has_value();
    spare.stale = writer.take_copies();
    spares_.push_back(std::move(spare));
    if (is_made) continue;
    for (const DirVersion& made : std::exchange(spares_, {})) remove_version(made.path);
    return false;
  }
  ::syncfs(lock_.get());
  for (DirVersion& spare : spares_) spare.sealed = seal();
  return true;
}

void LinkedDir::forget(WantedFiles& wanted) {
  wanted.changed().reset();
  previous_.reset();
  std::vector<std::string> versions;
  for (const DirVersion& spare : std::exchange(spares_, {})) versions.push_back(spare.path);
  remove_later(std::move(versions));
}

std::chrono::nanoseconds LinkedDir::seal() const {
  // The clock of the file system, which may advance only with each tick of the kernel.
  ::futimens(lock_.get(), nullptr);
  const auto now = modified_at(path_ + "/" + kLock);
  std::this_thread::sleep_for(std::chrono::milliseconds(10));
  return now.value_or(std::chrono::nanoseconds{});
}

std::string LinkedDir::new_path(std::string_view prefix) {
  const std::int64_t now = api::wall_now().time_since_epoch() / std::chrono::milliseconds(1);
  for (number_ = std::max(number_ + 1, now);; ++number_) {
    std::string place = path_ + "/" + std::string(prefix) + std::to_string(number_);
    std::error_code error;
    if (!fs::exists(fs::symlink_status(place, error))) return place;
  }
}

void LinkedDir::sweep(std::string_view prefix, FilePaths kept, bool in_background) {
  for (const DirVersion& spare : spares_) kept.insert(spare.path);
  kept.insert(path_ + "/" + link_at(present_.path));
  kept.insert(path_ + "/" + link_at(fs::path(path_) / kFallback));
  kept.insert(path_ + "/" + std::string(kNewLink));
  std::error_code error;
  std::vector<std::string> old;
  for (fs::directory_iterator at(path_, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename().string();
    if (name.starts_with(prefix) && !kept.contains(path_ + "/" + name)) old.push_back(path_ + "/" + name);
  }
  if (in_background) return remove_later(std::move(old));
  for (const std::string& version : old) remove_version(version);
}

void LinkedDir::remove_later(std::vector<std::string> versions) {
  if (versions.empty()) return;
  removing_ = std::async(std::launch::async, [earlier = std::move(removing_), all = std::move(versions)]() mutable {
    earlier = {};  // waits for it
    for (const std::string& version : all) remove_version(version);
  });
}

Result<void> LinkedDir::put_link(const std::string& target, std::string_view name) const {
  const fs::path place = fs::path(path_) / name;
  const fs::path beside = fs::path(path_) / kNewLink;
  std::error_code error;
  fs::remove(beside, error);
  fs::create_symlink(target, beside, error);
  if (!error) fs::rename(beside, place, error);
  if (error) return io_error("make the link " + place.string(), error);
  return {};
}

Result<void> LinkedDir::link_changed_names(WantedFiles& wanted) const {
  FilePaths names;
  for (const std::string& path : *wanted.changed()) names.insert(first_part(path));
  for (const std::string& name : names) {
    std::error_code ignored;
    if (!wanted.files().contains(name) && !wanted.directories().contains(name)) {
      if (has_link(name)) fs::remove(fs::path(path_) / name, ignored);
    } else if (!has_link(name) && conflict_at(name).empty()) {
      if (auto done = put_link(std::string(kData) + "/" + name, name); !done) return done;
    }
  }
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
    if (has_link(name) && names.erase(name) == 0) gone.push_back(at->path());
  }
  for (const auto& removed : gone) fs::remove(removed, error);
  for (const auto& name : names) {
    if (auto done = put_link(std::string(kData) + "/" + name, name); !done) return done;
  }
  return {};
}

std::string LinkedDir::present() const { return link_at(present_.path); }

FilePaths LinkedDir::present_files() const {
  FilePaths paths;
  std::error_code error;
  for (fs::recursive_directory_iterator at(present_.path, error), end; !error && at != end; at.increment(error)) {
    if (!at->is_directory(error)) paths.insert(at->path().native().substr(present_.path.size() + 1));
  }
  return paths;
}

bool LinkedDir::has_fallback() const {
  std::error_code error;
  return fs::is_directory(fs::path(path_) / kFallback, error);
}

bool LinkedDir::is_at_fallback() const { return link_at(fs::path(path_) / kFallback) == present(); }

void LinkedDir::keep_as_fallback() const {
  if (present().empty() || is_at_fallback()) return;
  // An outdated fallback is worse than none, and removing it makes room for the link.
  if (put_link(present(), kFallback)) return;
  drop_fallback();
  (void)put_link(present(), kFallback);
}

Result<void> LinkedDir::make_empty_fallback() {
  const fs::path version = new_path(kVersion);
  std::error_code error;
  fs::create_directory(version, error);
  if (error) return io_error("make the directory " + version.string(), error);
  return put_link(version.filename().string(), kFallback);
}

void LinkedDir::drop_fallback() const { ::unlink((fs::path(path_) / kFallback).c_str()); }

Result<void> LinkedDir::switch_to_fallback() {
  const fs::path fallback = fs::path(path_) / kFallback;
  if (!is_at_fallback()) {
    // The command after the other version may have run in part, so it must run again for this one.
    ::unlink((fs::path(path_) / kTold).c_str());
    // Even a link needs an inode. Without one, the link that exists takes the place.
    if (!put_link(link_at(fallback), kData) && ::rename(fallback.c_str(), present_.path.c_str()) != 0)
      return io_error("switch " + present_.path, errno);
    // The room of the other versions is enough for the links, and may be what the programs need to start.
    sweep(kVersion, {}, false);
    keep_as_fallback();
  }
  return link_names();
}

bool LinkedDir::is_lost() const {
  struct stat here{};
  struct stat ours{};
  return ::stat((fs::path(path_) / kLock).c_str(), &here) != 0 || ::fstat(lock_.get(), &ours) != 0 ||
         here.st_dev != ours.st_dev || here.st_ino != ours.st_ino;
}

bool LinkedDir::is_told() const { return link_at(fs::path(path_) / kTold) == link_at(fs::path(path_) / kData); }

void LinkedDir::set_told() const { (void)put_link(link_at(fs::path(path_) / kData), kTold); }

}  // namespace hearsay::cli
