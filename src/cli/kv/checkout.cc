#include "cli/kv/checkout.h"

#include <fnmatch.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>

#include "base/utf8.h"
#include "cli/sync/modes.h"
#include "cli/template/names.h"
#include "cli/template/syntax.h"
#include "console/terminal.h"
#include "hearsay/kv.h"
#include "hearsay/rollouts.h"
#include "runtime/disk/file.h"

namespace hearsay::cli {
namespace {

namespace fs = std::filesystem;

constexpr mode_t kReadByAll = 0444;

bool is_of_version_control(const fs::path& name) { return name == ".git" || name == ".hg" || name == ".svn"; }

bool is_of_sync(const std::string& name) {
  const bool is_of_switch = name == "..data" || name == "..fallback" || name == "..told" || name == "..lock" ||
                            name.starts_with("..rollout") || name.starts_with("..hearsay-");
  return is_of_switch || name == kModesFile || name == kTemplatesFile;
}

// Only who may read it and whether it is a program, so that the usual umasks give the same version.
mode_t portable_mode(mode_t mode, mode_t readers) {
  const mode_t read = (mode & readers) | S_IRUSR;
  return read | S_IWUSR | ((mode & S_IXUSR) != 0 ? read >> 2 : 0);
}

class CheckoutReader {
 public:
  CheckoutReader(fs::path root, const std::vector<std::string>& excluded)
      : root_(std::move(root)), excluded_(excluded) {}

  // `below` is empty, or ends with a slash. `readers`: the read bits of those who may enter it.
  Result<void> read_directory(const std::string& below, mode_t readers) {
    std::error_code error;
    ModeList modes;
    for (fs::directory_iterator at(root_ / below, error), end; !error && at != end; at.increment(error)) {
      const std::string path = below + at->path().filename().string();
      if (is_left_out(path)) continue;
      if (auto read = read_entry(path, readers, modes); !read) return read;
    }
    if (error) return disk::io_error("cannot read " + (root_ / below).string(), error.value(), "directory");
    if (!modes.empty()) files[below + std::string(kModesFile)] = encode_modes(modes);
    return {};
  }

  std::vector<std::string> warnings() const {
    std::vector<std::string> all;
    for (const std::string& pattern : excluded_) {
      if (!matched_.contains(pattern))
        all.push_back("--exclude " + pattern + " matches nothing; give one name, or one path within the directory");
    }
    for (const auto& [path, text] : files) {
      if (!path.ends_with(kTemplateEnding)) continue;
      if (const auto parsed = parse_template(path, text); !parsed)
        all.push_back("a sync with templates will refuse this: " + describe(parsed.error()));
    }
    return all;
  }

  Files files;

 private:
  bool is_left_out(const std::string& path) {
    const std::string name = last_part(path);
    const auto matches = [&](std::string pattern) {
      if (pattern.starts_with("./")) pattern.erase(0, 1);
      if (pattern.ends_with('/')) pattern.pop_back();
      return std::ranges::any_of(std::vector{name, path, "/" + path}, [&](const std::string& text) {
        return ::fnmatch(pattern.c_str(), text.c_str(), 0) == 0;
      });
    };
    bool is_excluded = false;
    for (const std::string& pattern : excluded_) {
      if (!matches(pattern)) continue;
      matched_.insert(pattern);
      is_excluded = true;
    }
    return is_excluded || is_of_version_control(name) || is_of_sync(name);
  }

  static Failure<Error> unusable(const std::string& path, const std::string& why) {
    return fail(Errc::invalid_argument, console::printable(base::clean_text(path)) + " " + why,
                "change that, or leave it out with --exclude");
  }

  // Otherwise a commit could send any file of this machine to all members.
  Result<void> check_link(const std::string& path) const {
    std::error_code error;
    if (!fs::is_symlink(root_ / path, error)) return {};
    const fs::path target = fs::canonical(root_ / path, error);
    if (error) return unusable(path, "is a link that leads nowhere");
    const fs::path within = target.lexically_relative(root_);
    if (*within.begin() == ".." || std::any_of(within.begin(), within.end(), is_of_version_control))
      return unusable(path, "is a link to " + target.string() + ", which is not among the files to deploy");
    for (std::string above = path; !above.empty();) {
      above = parent_of(above);
      if (fs::equivalent(root_ / above, target, error)) return unusable(path, "is a link that leads in a circle");
    }
    return {};
  }

  Result<void> read_entry(const std::string& path, mode_t readers, ModeList& modes) {
    if (const auto error = fault_of_kv_key(path)) return unusable(path, "cannot be a key: " + error->cause);
    if (path.starts_with("..")) return unusable(path, "begins with \"..\", as only the files of a sync may");
    if (auto checked = check_link(path); !checked) return checked;
    struct stat status{};
    if (::stat((root_ / path).c_str(), &status) != 0)
      return disk::io_error("cannot read " + path, errno, "directory");
    if (S_ISDIR(status.st_mode)) return read_directory(path + "/", readers & (status.st_mode << 2));
    if (!S_ISREG(status.st_mode)) return unusable(path, "is neither a file nor a directory");
    if (std::cmp_greater(status.st_size, kKvValueBytesMax)) {
      return fail(Errc::too_large, path + " is larger than the 1 MiB that a key holds",
                  "leave it out with --exclude, and copy it with `hearsay file put`");
    }
    auto contents = disk::read_file(root_ / path);
    if (!contents) return Failure(contents.error());
    bytes_ += contents->size();
    files[path] = *std::move(contents);
    if (const mode_t mode = portable_mode(status.st_mode, readers); mode != kOrdinaryMode)
      modes[last_part(path)] = mode;
    if (files.size() <= kRolloutKeysMax && bytes_ <= kRolloutBytesMax) return {};
    return fail(Errc::too_large,
                root_.string() + " has more than " + std::to_string(kRolloutKeysMax) + " files or " +
                    std::to_string(kRolloutBytesMax >> 20) + " MiB",
                "leave some out with --exclude, or copy an archive with `hearsay file put`");
  }

  const fs::path root_;
  const std::vector<std::string>& excluded_;
  std::set<std::string> matched_;  // of those
  std::size_t bytes_ = 0;
};

}  // namespace

Result<Checkout> read_checkout(const std::string& dir, const std::vector<std::string>& excluded) {
  std::error_code error;
  const fs::path root = fs::canonical(dir, error);
  if (error || !fs::is_directory(root, error))
    return fail(Errc::io, "there is no directory \"" + dir + "\"", "check the path, and who may read it");
  CheckoutReader reader(root, excluded);
  if (auto read = reader.read_directory("", kReadByAll); !read) return Failure(read.error());
  if (!reader.files.empty()) return Checkout{reader.files, reader.warnings()};
  return fail(Errc::not_found, "there is no file to deploy in " + dir + ", so nothing was changed",
              "has the checkout failed? `hearsay kv delete --prefix` deletes keys");
}

}  // namespace hearsay::cli
