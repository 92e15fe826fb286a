#include "cli/sync/wanted_files.h"

#include <utility>

namespace hearsay::cli {
namespace {

std::string validate_path(std::string_view path) {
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

}  // namespace

void WantedFiles::change(FileChanges changes) {
  while (!changes.empty()) {
    auto change = changes.extract(changes.begin());
    std::string& path = change.key();
    std::optional<std::string>& value = change.mapped();
    if (const auto file = files_.find(path); file != files_.end()) take_out(file);
    left_out_.erase(path);
    // Consul's web page and clients write an empty key "sites/" for a folder. We make the folder with its first
    // file.
    if (!value || (value->empty() && (path.empty() || path.ends_with('/')))) continue;
    left_out_.emplace_hint(left_out_.end(), std::move(path), *std::move(value));
  }
}

FileErrors WantedFiles::admit(const std::function<std::string(const std::string& name)>& conflict_at) {
  if (!changed_) {
    left_out_.merge(files_);
    directories_.clear();
  }
  FileErrors errors;
  std::string name;
  std::string in_the_way;  // of `name`
  for (auto next = left_out_.begin(); next != left_out_.end();) {
    const std::string& path = next->first;
    std::string error = validate_path(path);
    for (std::size_t end = path.find('/'); error.empty() && end != std::string::npos;
         end = path.find('/', end + 1)) {
      if (files_.contains(path.substr(0, end)))
        error = "\"" + path.substr(0, end) + "\" is a file, so nothing can be below it";
    }
    if (error.empty() && first_part(path) != name) {
      name = first_part(path);
      in_the_way = conflict_at(name);
    }
    if (!error.empty() || !in_the_way.empty()) {
      errors[path] = error.empty() ? in_the_way : error;
      ++next;
      continue;
    }
    // They come after this path, and so are looked at later in this loop.
    while (directories_.contains(path)) left_out_.insert(take_out(files_.lower_bound(path + '/')));
    std::string parent = parent_of(path);
    while (!parent.empty() && directories_.insert(parent).second) parent = parent_of(parent);
    if (changed_) changed_->insert(path);
    files_.insert(files_.end(), left_out_.extract(next++));
  }
  return errors;
}

Files::node_type WantedFiles::take_out(Files::iterator file) {
  auto taken = files_.extract(file);
  if (changed_) changed_->insert(taken.key());
  for (std::string up = parent_of(taken.key()); !up.empty() && !has_file_below(up); up = parent_of(up))
    directories_.erase(up);
  return taken;
}

bool WantedFiles::has_file_below(const std::string& directory) const {
  const std::string prefix = directory + '/';
  const auto first = files_.lower_bound(prefix);
  return first != files_.end() && first->first.starts_with(prefix);
}

}  // namespace hearsay::cli
