// Finds members that have a write, or the same entries as this node: FindKvHolders and CompareKv. They are asked by
// a query of this service. A member that does not have it yet answers as soon as it does. A write must also be on
// its disk, because the writer's disk may be lost.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "services/kv/saving.h"
#include "services/kv/store.h"
#include "services/service.h"

namespace hearsay::services::kv {

class HolderQueries {
 public:
  HolderQueries(const Store& store, const Saving& saving) : store_(&store), saving_(&saving) {}
  void meet(ServiceRegistry& registry) { registry_ = &registry; }

  void on_command(component::Context& context, CommandId id, const FindKvHolders& find);
  void on_command(component::Context& context, CommandId id, const CompareKv& compare);
  // Another member asks us. later: answer() will answer.
  ServiceRegistry::Reply on_own_query(std::uint64_t ticket, std::string_view name, ByteView payload);
  // Answers the questions that can be answered now.
  void answer(component::Context& context);

 private:
  struct Asked {
    std::uint64_t ticket = 0;
    std::string payload;
    bool same = false;                     // asks for the same entries, not for a write
    std::optional<std::uint64_t> group{};  // the write is here, and this group saves it
  };
  void ask(component::Context& context, CommandId id, std::string_view name, std::string payload,
           const Holders& wanted, Duration timeout);
  bool holds(std::string_view payload, bool same) const;
  bool can_answer(Asked& asked) const;

  const Store* store_;
  const Saving* saving_;
  ServiceRegistry* registry_ = nullptr;
  std::vector<Asked> asked_;  // not answered yet
};

}  // namespace hearsay::services::kv
