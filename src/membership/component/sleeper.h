// Caches the deadline of a component that most inputs do not touch.
#pragma once

#include <utility>

#include "hearsay/time.h"

namespace hearsay::component {

// The component is asked for its deadline again only after an access that may have changed it. So inputs that do
// not concern it do not load its memory into the cache.
template <class Component>
class Sleeper {
 public:
  template <class... Args>
  explicit Sleeper(Args&&... args) : component_(std::forward<Args>(args)...) {}

  Component* operator->() {
    asked_ = false;
    return &component_;
  }
  Component& operator*() { return *operator->(); }
  const Component& read() const { return component_; }
  Time next_deadline() {
    if (!asked_) next_ = component_.next_deadline();
    asked_ = true;
    return next_;
  }

  template <class Archive>
  void fields(Archive& archive) {
    archive(component_);
  }

 private:
  bool asked_ = false;
  Time next_ = kNever;
  Component component_;
};

}  // namespace hearsay::component
