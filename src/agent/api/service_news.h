// Tells requests that wait, and streams, which service has changed.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "hearsay/catalogue.h"

namespace hearsay::agent {

class ServiceNews {
 public:
  using Changed = std::function<void(const std::string& service)>;

  // Calls `changed` for each change of this service; "": of all. The returned function ends that, also from within
  // `changed`.
  std::function<void()> watch(const std::string& service, Changed changed) {
    const std::uint64_t number = ++last_;
    watches_->emplace(number, Watch{service_key(service), std::move(changed)});
    return [weak = std::weak_ptr(watches_), number] {
      if (const auto watches = weak.lock()) watches->erase(number);
    };
  }

  void tell(const std::string& name) const {
    const std::string service = service_key(name);
    for (auto at = watches_->begin(); at != watches_->end();) {
      const std::uint64_t number = at->first;
      if (at->second.service.empty() || at->second.service == service) {
        const Changed changed = at->second.changed;  // it may end its own watch, or others
        changed(service);
      }
      at = watches_->upper_bound(number);
    }
  }

 private:
  struct Watch {
    std::string service;
    Changed changed;
  };
  using Watches = std::map<std::uint64_t, Watch>;
  std::shared_ptr<Watches> watches_ = std::make_shared<Watches>();
  std::uint64_t last_ = 0;
};

}  // namespace hearsay::agent
