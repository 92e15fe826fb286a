// What a node's disk keeps of the shared configuration (hearsay/kv.h).
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "hearsay/kv.h"

namespace hearsay::sim {

class KvDisk {
 public:
  void keep(const KvToKeep& what) {
    life_ = what.life;
    if (what.horizon) horizon_ = what.horizon;
    for (const std::string& key : what.forgotten) entries_.erase(key);
    for (const KeptKv& entry : what.entries) entries_[entry.key] = entry;
    for (const KnownKv& known : what.known) {
      known_[{known.writer, known.life}] = known;
      if (known.is_empty()) known_.erase({known.writer, known.life});
    }
    for (const FormerKv& former : what.former) former_[former.number] = former;
    for (const std::uint64_t number : what.former_forgotten) former_.erase(number);
  }
  std::shared_ptr<const KvToKeep> all() const {
    auto kept = std::make_shared<KvToKeep>();
    kept->life = life_;
    kept->horizon = horizon_;
    for (const auto& [key, entry] : entries_) kept->entries.push_back(entry);
    for (const auto& [writer, known] : known_) kept->known.push_back(known);
    for (const auto& [number, former] : former_) kept->former.push_back(former);
    return kept;
  }

 private:
  std::map<std::string, KeptKv> entries_;
  std::map<std::pair<std::string, std::uint32_t>, KnownKv> known_;
  std::map<std::uint64_t, FormerKv> former_;
  std::uint32_t life_ = 0;
  std::optional<std::uint64_t> horizon_;
};

}  // namespace hearsay::sim
