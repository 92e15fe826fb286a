#include "cli/kv/warnings.h"

#include <sys/stat.h>

#include <set>

#include "base/listed.h"
#include "cli/kv/copy.h"

namespace hearsay::cli {

void warn_of_put_dir(const ApiClient& client, const std::string& dir, const std::string& prefix,
                     const std::vector<api::KvChange>& changes, Terminal& terminal) {
  std::set<std::string> written;
  std::vector<std::string> of_git;
  std::vector<std::string> with_modes;
  for (const api::KvChange& change : changes) {
    written.insert(change.key);
    const std::string path = change.key.substr(prefix.size());
    struct stat status{};
    if (("/" + path + "/").contains("/.git/")) {
      of_git.push_back(path);
    } else if (::stat((dir + path).c_str(), &status) == 0 && (status.st_mode & (S_IXUSR | S_IROTH)) != S_IROTH) {
      with_modes.push_back(path);
    }
  }
  std::vector<std::string> staying;
  // A role may be allowed to write these keys, but not to list them.
  static_cast<void>(each_entry(client, prefix, false, [&](const api::KvEntry& entry) {
    if (!written.contains(entry.key)) staying.push_back(entry.key);
  }));
  const auto warn = [&](const std::vector<std::string>& names, const char* what, const char* instead) {
    if (names.empty()) return;
    terminal.err(std::string("warning: ") + what + ": " + printable(base::listed(names, 3)) +
                 "; `hearsay kv deploy` " + instead + "\n");
  };
  warn(of_git, "the files of .git go to every member", "leaves them out");
  warn(with_modes, "executable and private files lose their modes", "keeps them");
  warn(staying, "keys stay although the directory has no such file", "deletes them");
}

void warn_of_neighbours(const std::string& prefix, const std::vector<std::string>& deleted, Terminal& terminal) {
  const std::string folder = folder_prefix(prefix);
  std::vector<std::string> outside = deleted;
  std::erase_if(outside, [&](const std::string& key) { return key == prefix || key.starts_with(folder); });
  if (outside.empty()) return;
  terminal.err(printable("warning: the prefix " + prefix + " also selects keys outside of " + folder + ": " +
                         base::listed(outside, 3) + "; end it with a slash to leave such keys alone") +
               "\n");
}

}  // namespace hearsay::cli
