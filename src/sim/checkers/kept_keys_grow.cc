#include <map>

#include "sim/checkers/checker.h"
#include "sim/checkers/keys_in_doubt.h"

namespace hearsay::sim {

namespace {

class KeptKeysGrow final : public Checker {
 public:
  const char* name() const override { return "a shared key never goes back"; }

  std::string on_change(Place, const MemberChange&) override { return {}; }

  void on_notice(const Config& config, const Notice& notice) override { in_doubt_.on_notice(config, notice); }

  std::string on_disk(Place place, const KvToKeep* kept) override {
    auto& held = held_[place];
    std::string wrong;
    if (kept == nullptr) {
      held.clear();
      return wrong;
    }
    for (const std::string& key : kept->forgotten) held.erase(key);
    for (const KeptKv& entry : kept->entries) {
      KvVersion& before = held[entry.key];
      // Its deletion may have been forgotten since the last time that the disk was written.
      if (entry.version < before && !in_doubt_.has(entry.key))
        wrong = entry.key + " was at " + to_string(before) + ", and is at " + to_string(entry.version);
      before = entry.version;
    }
    return wrong;
  }

 private:
  std::map<Place, std::map<std::string, KvVersion>> held_;
  KeysInDoubt in_doubt_;
};

}  // namespace

std::unique_ptr<Checker> kept_keys_grow() { return std::make_unique<KeptKeysGrow>(); }

}  // namespace hearsay::sim
