#include "services/files/keep_list.h"

#include <algorithm>

namespace hearsay::services::files {

std::string encode_keep_list(const std::vector<Announced>& files) {
  std::string text;
  for (const Announced& file : files) text += file.name + "\n" + encode(file.record) + "\n";
  return text;
}

std::vector<Announced> decode_keep_list(std::string_view text) {
  std::vector<Announced> files;
  while (!text.empty() && files.size() < kKeptMax) {
    const std::string_view entry = text.substr(0, text.find("\n\n"));
    text.remove_prefix(std::min(entry.size() + 2, text.size()));
    const std::string_view name = entry.substr(0, entry.find('\n'));
    auto record = decode_record(entry.substr(std::min(name.size() + 1, entry.size())));
    if (record && !fault_of_file_name(name)) files.push_back({std::string(name), *std::move(record), {}});
  }
  return files;
}

std::vector<Announced> read_kept(const Reader& read) {
  std::vector<Announced> all;
  for (const KvEntry& entry : answer_in<ListKv>(read(ListKv{std::string(kKeepKeyPrefix)}))) {
    for (Announced& file : decode_keep_list(entry.value)) {
      if (all.size() == kKeptMax) return all;
      all.push_back(std::move(file));
    }
  }
  return all;
}

}  // namespace hearsay::services::files
