#include <algorithm>
#include <map>

#include "sim/checkers/checker.h"

namespace hearsay::sim {

namespace {

class KeptWritesStay final : public Checker {
 public:
  const char* name() const override { return "no write to a shared key is lost but to a later one"; }

  std::string on_change(Place, const MemberChange&) override { return {}; }

  std::string on_disk(Place place, const KvToKeep* kept) override {
    auto& held = held_[place];
    std::string wrong;
    if (kept == nullptr) {
      held.clear();
      return wrong;
    }
    for (const KeptKv& entry : kept->entries) {
      KvVersion& latest = latest_[entry.key];
      latest = std::max(latest, entry.version);
      if (entry.value && entry.ends_ms == 0) {
        held[entry.key] = entry.version;
      } else {
        held.erase(entry.key);
      }
    }
    for (const std::string& key : kept->forgotten) {
      const auto found = held.find(key);
      if (found == held.end()) continue;
      if (latest_[key] <= found->second)
        wrong = key + " of " + to_string(found->second) + " is gone, and nobody wrote it later";
      held.erase(found);
    }
    return wrong;
  }

 private:
  std::map<std::string, KvVersion> latest_;  // on any disk, at any time
  std::map<Place, std::map<std::string, KvVersion>> held_;
};

}  // namespace

std::unique_ptr<Checker> kept_writes_stay() { return std::make_unique<KeptWritesStay>(); }

}  // namespace hearsay::sim
