// A table with many new members has many signatures. It waits here while they are verified a few at a time, so that
// probes are answered meanwhile.
#pragma once

#include <list>
#include <optional>

#include "membership/component/context.h"
#include "membership/engine/streams.h"

namespace hearsay::engine {

class HeldTables {
 public:
  struct Facts {
    std::string name;
    Address address;
    Bytes meta;
  };
  struct Table {
    Streams::Event event;  // its message is `bytes`
    Bytes bytes;
    std::vector<Facts> unverified;
  };

  // False: the table is to be merged now. REQUIRES: identities are required.
  bool hold(const component::Context& context, const Streams::Event& event, const wire::PushPull& table);
  Time next_deadline() const { return due_; }
  // Returns the oldest table once it is verified. It must be merged within this input.
  std::optional<Table> on_time(const component::Context& context);

 private:
  std::list<Table> tables_;
  Time due_ = kNever;
};

}  // namespace hearsay::engine
