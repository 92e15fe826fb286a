// Tells requests that wait, and streams, which service has changed.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "hearsay/catalogue.h"

namespace hearsay::agent {

class ServiceNews {
 public:
  using Changed = std::function<void(const std::string& service, std::uint64_t version)>;

  // Calls `changed` for each change of this service; "": of all. The returned function ends that, also from within
  // `changed`.
  std::function<void()> watch(const std::string& service, Changed changed) {
    const Place place{service_key(service), ++last_};
    watches_->emplace(place, std::make_shared<const Changed>(std::move(changed)));
    return [weak = std::weak_ptr(watches_), place] {
      if (const auto watches = weak.lock()) watches->erase(place);
    };
  }

  bool is_watched(const std::string& name) const {
    const auto has_watch = [this](const std::string& service) {
      return watches_->lower_bound({service, 0}) != watches_->upper_bound({service, last_});
    };
    return has_watch("") || has_watch(service_key(name));
  }

  // `version`: the service's present one.
  void notify(const std::string& name, std::uint64_t version) const {
    const std::string service = service_key(name);
    std::vector<std::weak_ptr<const Changed>> due;  // each may end its own watch, or others
    for (const std::string& watched : {std::string(), service}) {
      const auto end = watches_->upper_bound({watched, last_});
      for (auto at = watches_->lower_bound({watched, 0}); at != end; ++at) due.push_back(at->second);
    }
    for (const auto& callback : due) {
      if (const auto changed = callback.lock()) (*changed)(service, version);
    }
  }

 private:
  using Place = std::pair<std::string, std::uint64_t>;  // the service, and the number of the watch
  using Watches = std::map<Place, std::shared_ptr<const Changed>>;
  std::shared_ptr<Watches> watches_ = std::make_shared<Watches>();
  std::uint64_t last_ = 0;
};

}  // namespace hearsay::agent
