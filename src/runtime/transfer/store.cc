#include "runtime/transfer/store.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "base/size_text.h"
#include "runtime/disk/file.h"
#include "runtime/disk/writers.h"

namespace hearsay::transfer {
namespace {

constexpr const char* kPartEnding = ".part";
constexpr const char* kHashesEnding = ".hashes";
constexpr const char* kTemporaryStart = "upload-";
constexpr const char* kOtherDirectory = "directory for files";
constexpr std::chrono::minutes kPinTime{2};
constexpr std::uint64_t kDefaultShare = 10;  // of the disk
constexpr std::uint64_t kFreeShare = 20;
// Smaller files stay in the page cache: they are about to be read, and push little out.
constexpr std::uint64_t kCachedBytesMax = std::uint64_t{1} << 30;

std::string entry_of(const files::Contents& contents, const char* ending = "") {
  return files::to_hex(contents.id) + ending;
}

std::uint64_t size_of(int fd) {
  struct stat status{};
  return ::fstat(fd, &status) == 0 ? static_cast<std::uint64_t>(status.st_size) : 0;
}

// Somebody may have chosen a directory that has other files. Those are neither counted nor removed.
bool is_our_entry(std::string_view name) {
  const std::string_view start = kTemporaryStart;
  if (name.starts_with(start))
    return name.size() > start.size() &&
           name.find_first_not_of("0123456789", start.size()) == std::string_view::npos;
  const std::string_view id = name.substr(0, name.find('.')), ending = name.substr(id.size());
  return files::hash_of_hex(id) && (ending.empty() || ending == kPartEnding || ending == kHashesEnding);
}

Result<net::Fd> open_directory(const std::string& dir) {
  if (::mkdir(dir.c_str(), 0700) != 0 && errno != EEXIST) {
    if (dir.starts_with('~'))
      return fail(Errc::io, "cannot make " + dir + ": only a shell knows ~", "write the whole path");
    return disk::io_error("cannot make " + dir, errno, kOtherDirectory);
  }
  net::Fd fd(::open(dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  const auto writers = fd.valid() ? disk::writers_of(fd.get()) : std::nullopt;
  if (!writers) return disk::io_error("cannot open " + dir, errno, kOtherDirectory);
  if (writers->who == disk::Writers::Who::others)
    return fail(Errc::refused, "other users may write to " + dir, "make it yours (`chown`, `chmod go-w`)");
  if (::flock(fd.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
    return fail(Errc::wrong_state, "another member keeps its files in " + dir, "give each its own directory");
  return fd;
}

int sync_whole(int fd) {
  if (::fsync(fd) != 0) return errno;
  if (size_of(fd) > kCachedBytesMax) ::posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
  return 0;
}

}  // namespace

int read_at(int fd, std::uint64_t offset, std::span<std::uint8_t> bytes) {
  for (std::size_t done = 0; done < bytes.size();) {
    const ssize_t got = ::pread(fd, bytes.data() + done, bytes.size() - done, static_cast<off_t>(offset + done));
    if (got == 0) return EIO;
    if (got < 0 && errno != EINTR) return errno;
    if (got > 0) done += static_cast<std::size_t>(got);
  }
  return 0;
}

int write_at(int fd, std::uint64_t offset, ByteView bytes) {
  for (std::size_t done = 0; done < bytes.size();) {
    const ssize_t put = ::pwrite(fd, bytes.data() + done, bytes.size() - done, static_cast<off_t>(offset + done));
    if (put < 0 && errno != EINTR) return errno;
    if (put > 0) done += static_cast<std::size_t>(put);
  }
  ::sync_file_range(fd, static_cast<off_t>(offset), static_cast<off_t>(bytes.size()), SYNC_FILE_RANGE_WRITE);
  return 0;
}

Result<std::shared_ptr<Store>> Store::open(const std::string& dir) {
  auto fd = open_directory(dir);
  if (!fd) return Failure(fd.error());
  auto store = std::make_shared<Store>(dir, *std::move(fd));
  for (const auto& [name, size] : store->sizes()) {
    if (name.starts_with(kTemporaryStart)) ::unlinkat(store->fd_.get(), name.c_str(), 0);
  }
  return store;
}

Result<void> Store::restore_directory() {
  const std::lock_guard lock(room_mutex_);
  struct stat named{};
  struct stat ours{};
  if (::stat(dir_.c_str(), &named) == 0 && ::fstat(fd_.get(), &ours) == 0 && named.st_dev == ours.st_dev &&
      named.st_ino == ours.st_ino)
    return {};
  const auto fd = open_directory(dir_);
  if (!fd) return Failure(fd.error());
  // The number stays, because other threads may be using it.
  if (::dup3(fd->get(), fd_.get(), O_CLOEXEC) < 0) return make_failure("open the directory", errno);
  return {};
}

Failure<Error> Store::make_failure(const std::string& what, int error) const {
  return disk::io_error("cannot " + what + " in " + dir_, error, kOtherDirectory);
}

net::Fd Store::open_entry(const std::string& name, int flags) const {
  return net::Fd(::openat(fd_.get(), name.c_str(), flags | O_CLOEXEC | O_NOFOLLOW, 0600));
}

std::map<std::string, std::uint64_t> Store::sizes() const {
  std::map<std::string, std::uint64_t> all;
  std::error_code error;
  for (std::filesystem::directory_iterator at(dir_, error), end; !error && at != end; at.increment(error)) {
    std::error_code gone;
    const auto size = at->file_size(gone);
    const std::string name = at->path().filename().string();
    if (!gone && is_our_entry(name)) all[name] = size;
  }
  return all;
}

std::set<wire::FileHash> Store::ids() const {
  std::set<wire::FileHash> all;
  for (const auto& [name, size] : sizes()) {
    if (const auto id = files::hash_of_hex(name.substr(0, name.find('.')))) all.insert(*id);
  }
  return all;
}

std::optional<std::uint64_t> Store::whole_size(const wire::FileHash& id) const {
  struct stat status{};
  if (::fstatat(fd_.get(), files::to_hex(id).c_str(), &status, AT_SYMLINK_NOFOLLOW) != 0) return std::nullopt;
  return static_cast<std::uint64_t>(status.st_size);
}

std::optional<Bytes> Store::read_hashes(const files::Contents& contents) const {
  Bytes hashes(contents.bytes_of(wire::kHashListPiece));
  const net::Fd fd = open_entry(entry_of(contents, kHashesEnding), O_RDONLY);
  if (read_at(fd.get(), 0, hashes) != 0 || contents_of(contents.size, hashes) != contents) return std::nullopt;
  return hashes;
}

Result<OpenFile> Store::open_whole(const files::Contents& contents) const {
  net::Fd fd = open_entry(entry_of(contents), O_RDONLY);
  if (!fd.valid()) return make_failure("open a file", errno);
  auto hashes = read_hashes(contents);
  if (!hashes) return fail(Errc::invalid_argument, "the hashes of a file are damaged");
  return OpenFile{std::move(fd), std::move(hashes), files::PieceSet::full(contents.pieces())};
}

Result<std::string> Store::read(const files::Contents& contents, std::uint32_t first, std::uint32_t count) {
  if (!holds(contents)) return fail(Errc::not_found, "this member does not have these contents now");
  const net::Fd fd = open_entry(entry_of(contents), O_RDONLY);
  if (!fd.valid()) return make_failure("open a file", errno);
  const net::Fd list = open_entry(entry_of(contents, kHashesEnding), O_RDONLY);
  if (!list.valid() && errno != ENOENT) return make_failure("open a file", errno);
  std::string out;
  out.reserve(std::min(contents.size, std::uint64_t{count} * files::kPieceBytes));
  for (std::uint32_t piece = first; piece < contents.pieces() && piece - first < count; ++piece) {
    const std::size_t begin = out.size();
    out.resize(begin + contents.bytes_of(piece));
    const std::span bytes(reinterpret_cast<std::uint8_t*>(out.data()) + begin, out.size() - begin);
    wire::FileHash hash{};
    if (read_at(list.get(), piece * sizeof hash, hash) == 0 &&
        read_at(fd.get(), std::uint64_t{piece} * files::kPieceBytes, bytes) == 0 && hash_of(bytes) == hash)
      continue;
    demote(contents);
    return fail(Errc::not_found, "this member's copy is damaged; it fetches the bad pieces again",
                "try again, and look at the kernel's log for the state of the disk");
  }
  return out;
}

void Store::set_spares(std::vector<files::Contents> spares) {
  const std::lock_guard lock(spares_mutex_);
  std::erase_if(spares, [this](const files::Contents& spare) { return !holds(spare); });
  spares_ = std::move(spares);
}

std::vector<files::Contents> Store::spares() const {
  const std::lock_guard lock(spares_mutex_);
  return spares_;
}

bool Store::remove_a_spare() {
  std::optional<net::Fd> blocks;  // freed after the lock
  const std::lock_guard lock(spares_mutex_);
  if (spares_.empty()) return false;
  blocks = remove(spares_.front().id);
  spares_.erase(spares_.begin());
  return true;
}

void Store::trim_spares() {
  const std::lock_guard lock(room_mutex_);
  while (shortage(0) && remove_a_spare()) {
  }
}

Error Store::disk_full(std::uint64_t lacking) const {
  return {Errc::too_large, "disk full, lacks " + base::size_text(lacking),
          "free some space in " + dir_ + "; a twentieth of the disk stays free"};
}

std::optional<Store::Shortage> Store::shortage(std::uint64_t more) const {
  struct statvfs disk{};
  if (::fstatvfs(fd_.get(), &disk) != 0)
    return Shortage{UINT64_MAX, Result<void>(make_failure("find the free space", errno)).error()};
  const std::uint64_t whole = disk.f_blocks * disk.f_frsize;
  const std::uint64_t free = disk.f_bavail * disk.f_frsize;
  const std::uint64_t needed = more + whole / kFreeShare;
  if (whole != 0 && needed > free) return Shortage{needed - free, disk_full(needed - free)};
  std::uint64_t used = more;
  for (const auto& [name, bytes] : sizes()) used += name.ends_with(kHashesEnding) ? 0 : bytes;
  const std::uint64_t most = bytes_max_ != 0 ? bytes_max_.load() : whole / kDefaultShare;
  if (most == 0 || used <= most) return std::nullopt;
  return Shortage{
      used - most,
      {Errc::too_large, "over files.bytes_max (" + base::size_text(most) + ") by " + base::size_text(used - most),
       "delete other files, or raise files.bytes_max; without it, it is a tenth of the disk"}};
}

Result<void> Store::reserve(int fd, std::uint64_t size) {
  const std::lock_guard lock(room_mutex_);
  const std::uint64_t before = size_of(fd);
  if (size <= before) return {};
  while (const auto lacking = shortage(size - before)) {
    std::uint64_t spare_bytes = 0;
    for (const files::Contents& spare : spares()) spare_bytes += spare.size;
    if (lacking->bytes > spare_bytes || !remove_a_spare()) return Failure(lacking->error);
  }
  if (::fallocate(fd, 0, 0, static_cast<off_t>(size)) == 0) return {};
  const int error = errno;
  if (error == EOPNOTSUPP && ::ftruncate(fd, static_cast<off_t>(size)) == 0) return {};
  if (::ftruncate(fd, static_cast<off_t>(before)) == 0 && error == ENOSPC) return Failure(disk_full(size - before));
  return make_failure("make room for " + base::size_text(size), error);
}

Result<OpenFile> Store::open_part(const files::Contents& contents, const std::atomic<bool>& cancelled) {
  if (auto there = restore_directory(); !there) return Failure(there.error());
  demote(contents);  // one with a wrong size may have good pieces
  OpenFile part{{}, read_hashes(contents), files::PieceSet(contents.pieces())};
  part.fd = open_entry(entry_of(contents, kPartEnding), O_RDWR | O_CREAT);
  if (!part.fd.valid()) return make_failure("make a file", errno);
  const std::uint64_t before = size_of(part.fd.get());
  if (before > contents.size && ::ftruncate(part.fd.get(), static_cast<off_t>(contents.size)) != 0)
    return make_failure("shorten a file", errno);
  if (auto room = reserve(part.fd.get(), contents.size); !room) return Failure(room.error());
  Bytes bytes;
  for (std::uint32_t piece = 0; part.hashes && piece < contents.pieces() && !cancelled; ++piece) {
    const std::uint64_t offset = std::uint64_t{piece} * files::kPieceBytes;
    if (offset >= before) break;
    bytes.resize(contents.bytes_of(piece));
    if (read_at(part.fd.get(), offset, bytes) == 0 && matches(*part.hashes, piece, bytes)) part.have.add(piece);
  }
  return part;
}

Result<void> Store::keep_hashes(const files::Contents& contents, ByteView hashes) const {
  const net::Fd fd = open_entry(entry_of(contents, kHashesEnding), O_WRONLY | O_CREAT);
  const int error = fd.valid() ? write_at(fd.get(), 0, hashes) : errno;
  if (error != 0) return make_failure("write", error);
  return {};
}

Result<void> Store::finish(const files::Contents& contents, int fd) {
  const std::string part = entry_of(contents, kPartEnding);
  ::fsync(open_entry(entry_of(contents, kHashesEnding), O_RDONLY).get());  // they are fetched again if lost
  int error = sync_whole(fd);
  if (error == 0 && ::renameat(fd_.get(), part.c_str(), fd_.get(), entry_of(contents).c_str()) != 0) error = errno;
  if (error == 0) {
    ::fsync(fd_.get());
    return {};
  }
  ::unlinkat(fd_.get(), part.c_str(), 0);
  return make_failure("finish a file", error);
}

void Store::demote(const files::Contents& contents) {
  const std::lock_guard lock(pins_mutex_);
  const auto pin = pins_.find(contents.id);
  if (pin != pins_.end() && std::chrono::steady_clock::now() < pin->second) return;  // it was put just now
  ::renameat(fd_.get(), entry_of(contents).c_str(), fd_.get(), entry_of(contents, kPartEnding).c_str());
}

Result<Store::Temporary> Store::make_temporary() {
  if (auto there = restore_directory(); !there) return Failure(there.error());
  Temporary file{kTemporaryStart + std::to_string(++temporaries_), {}};
  file.fd = open_entry(file.name, O_RDWR | O_CREAT | O_EXCL);
  if (!file.fd.valid()) return make_failure("make a file", errno);
  return file;
}

Result<void> Store::adopt(const Temporary& file, const files::Contents& contents, ByteView hashes) {
  if (::ftruncate(file.fd.get(), static_cast<off_t>(contents.size)) != 0)
    return make_failure("shorten a file", errno);
  if (const int error = sync_whole(file.fd.get()); error != 0) return make_failure("write", error);
  {
    const std::lock_guard lock(pins_mutex_);
    pins_[contents.id] = std::chrono::steady_clock::now() + kPinTime;
  }
  if (auto kept = keep_hashes(contents, hashes); !kept) return kept;
  if (::fsync(open_entry(entry_of(contents, kHashesEnding), O_RDONLY).get()) != 0)
    return make_failure("write", errno);
  if (::renameat(fd_.get(), file.name.c_str(), fd_.get(), entry_of(contents).c_str()) != 0)
    return make_failure("rename a file", errno);
  ::unlinkat(fd_.get(), entry_of(contents, kPartEnding).c_str(), 0);
  ::fsync(fd_.get());
  return {};
}

void Store::drop(const Temporary& file) const { ::unlinkat(fd_.get(), file.name.c_str(), 0); }

void Store::unpin(const wire::FileHash& id) {
  const std::lock_guard lock(pins_mutex_);
  pins_.erase(id);
}

std::optional<net::Fd> Store::remove(const wire::FileHash& id) {
  const std::lock_guard lock(pins_mutex_);
  const auto pin = pins_.find(id);
  if (pin != pins_.end() && std::chrono::steady_clock::now() < pin->second) return std::nullopt;
  pins_.erase(id);
  net::Fd blocks;
  for (const char* ending : {"", kPartEnding, kHashesEnding}) {
    const std::string name = files::to_hex(id) + ending;
    if (!blocks.valid()) blocks = open_entry(name, O_RDONLY);
    ::unlinkat(fd_.get(), name.c_str(), 0);
  }
  return blocks;
}

}  // namespace hearsay::transfer
