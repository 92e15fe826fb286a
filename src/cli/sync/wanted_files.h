// The files that a directory should have (linked_dir.h), and which of them have changed. The work for a change does
// not depend on the number of files.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace hearsay::cli {

// Paths below the directory, and a value for each that stands for its contents.
using Files = std::map<std::string, std::string>;
// None: the file is deleted.
using FileChanges = std::map<std::string, std::optional<std::string>>;
// Why some paths cannot be files, by path.
using FileErrors = std::map<std::string, std::string>;
using FilePaths = std::set<std::string>;

// "a" of "a/b/c".
inline std::string first_part(std::string_view path) { return std::string(path.substr(0, path.find('/'))); }
// "a/b" of "a/b/c", and "" of "a".
inline std::string parent_of(std::string_view path) {
  const std::size_t end = path.rfind('/');
  return std::string(path.substr(0, end == std::string_view::npos ? 0 : end));
}

class WantedFiles {
 public:
  // New values count after admit().
  void change(FileChanges changes);
  // Leaves out paths that lead out of the directory or through another file, and those for whose first part
  // `conflict_at` returns a reason. It looks at them again next time. Without changed() it looks at all paths.
  FileErrors admit(const std::function<std::string(const std::string& name)>& conflict_at);

  const Files& files() const { return files_; }
  // Those that contain files, without the top one.
  const FilePaths& directories() const { return directories_; }
  // The paths at which the present version may differ. None: it may differ anywhere.
  std::optional<FilePaths>& changed() { return changed_; }

 private:
  Files::node_type take_out(Files::iterator file);
  bool has_file_below(const std::string& directory) const;

  Files files_;
  Files left_out_;
  FilePaths directories_;
  std::optional<FilePaths> changed_;
};

}  // namespace hearsay::cli
