#include "runtime/disk/keyring_file.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <boost/json/value.hpp>
#include <cerrno>
#include <chrono>
#include <thread>
#include <utility>

#include "base/base64.h"
#include "runtime/disk/file.h"
#include "runtime/disk/json.h"
#include "runtime/net/socket.h"

namespace hearsay::disk {
namespace {

constexpr std::chrono::seconds kKeyringLockTimeout{10};
constexpr std::chrono::milliseconds kKeyringLockRetry{2};

// Opens the file, or its directory while it is missing. A separate lock file would need a writable directory.
net::Fd open_keyring_lock(const std::string& path) {
  net::Fd file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  if (file.valid() || errno != ENOENT) return file;
  const std::string directory = path.substr(0, path.rfind('/') + 1) + ".";
  return net::Fd(::open(directory.c_str(), O_RDONLY | O_CLOEXEC));
}

bool is_same_inode(const net::Fd& file, const net::Fd& other) {
  struct stat first{};
  struct stat second{};
  return ::fstat(file.get(), &first) == 0 && ::fstat(other.get(), &second) == 0 && first.st_dev == second.st_dev &&
         first.st_ino == second.st_ino;
}

// Keeps other writers out until the result is closed. Where locks are not possible, it succeeds without one.
Result<net::Fd> lock_keyring(const std::string& path) {
  const auto end = std::chrono::steady_clock::now() + kKeyringLockTimeout;
  for (; std::chrono::steady_clock::now() < end; std::this_thread::sleep_for(kKeyringLockRetry)) {
    net::Fd lock = open_keyring_lock(path);
    if (!lock.valid()) return net::Fd();
    if (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0) {
      if (errno != EWOULDBLOCK) return net::Fd();
    } else if (is_same_inode(lock, open_keyring_lock(path))) {  // the previous writer may have replaced the file
      return Result<net::Fd>(std::move(lock));
    }
  }
  return fail(Errc::io, "another process keeps " + path + " locked", "find it with `lslocks`, and try again");
}

}  // namespace

KeyringText decode_keyring(std::string_view text) {
  const auto parsed = parse_json(text);
  if (!parsed) return {{}, {"is " + describe(parsed.error())}};
  return keyring_in(*parsed);
}

KeyringText keyring_in(const boost::json::value& keys) {
  if (!keys.is_array() || keys.get_array().empty()) return {{}, {"holds no list of keys"}};
  KeyringText out;
  std::size_t number = 0;
  for (const auto& entry : keys.get_array()) {
    ++number;
    std::optional<Bytes> key;
    if (entry.is_string()) key = base::from_base64({entry.get_string().data(), entry.get_string().size()});
    if (key && (key->size() == 16 || key->size() == 24 || key->size() == 32)) {
      out.keys.push_back(std::move(*key));
    } else {
      out.errors.push_back("its key " + std::to_string(number) + " is not base64 of 16, 24 or 32 bytes");
    }
  }
  return out;
}

boost::json::array keyring_json(const std::vector<Bytes>& keys) {
  boost::json::array list;
  for (const Bytes& key : keys) list.emplace_back(base::to_base64(key));
  return list;
}

Result<std::vector<Bytes>> load_keyring(const std::string& path) {
  const auto text = read_text_file(path);
  if (!text) return Failure(text.error());
  auto read = decode_keyring(*text);
  if (!read.errors.empty())
    return fail(Errc::invalid_argument, path + " " + read.errors[0],
                "copy the keyring file of a member that is up");
  return std::move(read.keys);
}

Result<void> save_keyring(const std::string& path, const std::vector<Bytes>& keys) {
  const auto lock = lock_keyring(path);
  if (!lock) return Failure(lock.error());
  return save_json_file(path, pretty(keyring_json(keys)) + "\n", false, "keyring file");
}

}  // namespace hearsay::disk
