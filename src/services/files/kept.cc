#include "services/files/kept.h"

#include "hearsay/kv_signed.h"

namespace hearsay::services::files {

std::vector<Announced> read_kept(const Reader& read) {
  constexpr std::string_view kCopyMark = "///good/";  // docs/protocol/rollouts.md
  std::vector<Announced> all;
  for (ListKv list{.prefix = std::string(kKeepKeyPrefix), .values = false};;) {
    const auto page = answer_in<ListKv>(read(list));
    if (page.empty()) return all;
    for (const KvEntry& entry : page) {
      const std::size_t mark = entry.key.find(kCopyMark, kKeepKeyPrefix.size() - 1);
      if (mark == std::string::npos) continue;
      const std::string name =
          (entry.key.substr(0, mark + 1) + entry.key.substr(mark + kCopyMark.size())).substr(kKeepKeyPrefix.size());
      std::string value = answer_in<ReadKv>(read(ReadKv{entry.key})).value_or(KvEntry{}).value;
      if (value.starts_with('=')) value.erase(0, 1);
      const auto parts = read_signed(value);
      auto record = decode_record(parts ? parts->value : value);
      if (record && !fault_of_file_name(name)) all.push_back({name, *std::move(record), {}});
      if (all.size() == kKeptMax) return all;
    }
    list.after = page.back().key;
  }
}

}  // namespace hearsay::services::files
