// The modes of files that came from `hearsay kv deploy`. A key has no mode, so each directory with an executable or
// a private file has one more key that lists them. It is a part of the version, and becomes a file like any other:
//
//   hearsay-modes 1
//   755 start.sh
//   600 tls.key
#pragma once

#include <sys/types.h>

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace hearsay::cli {

inline constexpr std::string_view kModesFile = ".hearsay-modes";
inline constexpr mode_t kOrdinaryMode = 0644;

// By the names within one directory.
using ModeList = std::map<std::string, mode_t>;
std::string encode_modes(const ModeList& modes);
// Empty: the text is anything else.
ModeList decode_modes(std::string_view text);

// "c" of "a/b/c".
inline std::string last_part(std::string_view path) { return std::string(path.substr(path.rfind('/') + 1)); }
// "a/b/.hearsay-modes" for "a/b/c".
std::string modes_path_for(const std::string& path);

// Reads each list once.
class ListedModes {
 public:
  // `read` returns the contents at a path, or nothing.
  explicit ListedModes(std::function<std::string(const std::string& path)> read) : read_(std::move(read)) {}
  // The files must outlive this object.
  explicit ListedModes(const std::map<std::string, std::string>& files);
  std::optional<mode_t> of(const std::string& path);

 private:
  std::function<std::string(const std::string&)> read_;
  std::map<std::string, ModeList> lists_;
};

}  // namespace hearsay::cli
