// Members announce files, and say which they have. In the end all know the same files, and that all have them. The
// pieces travel in sim/files/file_spread; here a member has a file a second after it has heard of it.
#include <algorithm>
#include <map>
#include <set>

#include "hearsay/state.h"
#include "services/files/view.h"
#include "sim/cluster/agents.h"

namespace hearsay::sim {
namespace {

class AnnouncedFiles final : public Feature {
 public:
  using Feature::Feature;

  void on_started(Place place) override { changed_.insert(place); }
  void on_notice(Place place, const Notice& notice) override {
    if (notice.as<KvChanged>() != nullptr) changed_.insert(place);
  }

  void on_directory_replaced(Place place, bool) override { announced_.erase(place); }

  bool act(const Fault& fault, base::Rng rng) override {
    if (fault.what != Fault::What::file) return false;
    KvChange change;
    change.key = std::string(kFileKeyPrefix) + "f" + std::to_string(rng.bounded(3));
    if (rng.chance(0.7)) {
      services::files::Record record{.contents = {1 + rng.bounded(1u << 30)}, .origin = name_of(fault.place)};
      for (auto& byte : record.contents.id) byte = static_cast<std::uint8_t>(rng.next());
      change.value = services::files::encode(record);
    }
    agents_.say(fault.place, (change.value ? "announces " : "deletes ") + change.key);
    if (!change.value) deleted_.insert(change.key);
    agents_.ask(fault.place, WriteKv{{change}}, [this, place = fault.place, change](const CommandDone& done) {
      if (change.value && done.error) agents_.on_refused(place, *done.error);
      if (change.value && !done.error) announced_[place].insert(change.key);
    });
    return true;
  }

  void each_second() override {
    if (!is_used_) return;
    std::erase_if(changed_, [this](Place place) {
      if (!agents_.runs(place)) return false;
      const StateWrite held{std::string(services::files::kHeldKey), held_text(held_by(place))};
      agents_.later(place, {}, [this, place, held] { agents_.ask(place, WriteState{{held}}); });
      return true;
    });
  }

  std::string disagreement(const std::vector<Place>& together) override {
    if (!is_used_) return {};
    for (const Place place : together) {
      const auto view =
          services::files::read_view(reader_of(place), agents_.node(place).members(), agents_.cluster().now(place));
      for (const Place origin : together) {
        for (const std::string& key : announced_[origin]) {
          const auto is_it = [&](const auto& file) { return std::string(kFileKeyPrefix) + file.name == key; };
          if (!deleted_.contains(key) && std::ranges::none_of(view.files, is_it))
            return name_of(place) + " does not list " + key + ", which " + name_of(origin) + " has announced";
        }
      }
      for (const auto& file : view.files) {
        const FileStatus status = status_of(view, file.name, held_by(place)).value();
        if (status.held < together.size()) return name_of(place) + " says of " + file.name + ": " + status.line();
      }
    }
    return {};
  }

 private:
  services::files::Reader reader_of(Place place) const {
    return [&node = agents_.node(place)](const std::any& question) { return node.read_any(question); };
  }
  services::files::OwnProgress held_by(Place place) const {
    services::files::OwnProgress own;
    for (const auto& file : services::files::read_announced(reader_of(place)))
      own[file.record.contents] = {FileInfo::State::held, file.record.contents.size};
    return own;
  }

  const bool is_used_ = has_fault(agents_.plan(), Fault::What::file);
  std::map<Place, std::set<std::string>> announced_;  // keys, by the node that has acknowledged them
  std::set<std::string> deleted_;                     // sim/features/kv checks which write of these wins
  std::set<Place> changed_;                           // they have not yet published what they hold
};

}  // namespace

std::unique_ptr<Feature> file_feature(Agents& agents) { return std::make_unique<AnnouncedFiles>(agents); }

}  // namespace hearsay::sim
