#include <map>
#include <set>

#include "sim/checkers/checker.h"
#include "sim/checkers/keys_in_doubt.h"

namespace hearsay::sim {

namespace {

class KeptDeletionsStay final : public Checker {
 public:
  const char* name() const override { return "no deleted shared key comes back"; }

  std::string on_change(Place, const MemberChange&) override { return {}; }

  void on_notice(const Config& config, const Notice& notice) override { in_doubt_.on_notice(config, notice); }

  std::string on_disk(Place place, const KvToKeep* kept) override {
    auto& keys = keys_[place];
    std::string wrong;
    if (kept == nullptr) {
      keys.clear();
      return wrong;
    }
    for (const std::string& key : kept->forgotten) keys[key].end();
    for (const KeptKv& entry : kept->entries) {
      Life& life = keys[entry.key];
      if (life.version != entry.version || !entry.value) life.end();
      // A write that was never here may arrive late, when a later deletion has been forgotten.
      if (entry.value && life.gone.contains(entry.version) && !in_doubt_.has(entry.key))
        wrong = entry.key + " of " + to_string(entry.version) + " was gone";
      life.version = entry.version;
    }
    return wrong;
  }

 private:
  struct Life {
    KvVersion version;
    std::set<KvVersion> gone;
    void end() {
      if (version != KvVersion{}) gone.insert(version);
    }
  };
  std::map<Place, std::map<std::string, Life>> keys_;
  KeysInDoubt in_doubt_;
};

}  // namespace

std::unique_ptr<Checker> kept_deletions_stay() { return std::make_unique<KeptDeletionsStay>(); }

}  // namespace hearsay::sim
