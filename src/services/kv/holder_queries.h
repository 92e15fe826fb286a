// Finds members that have a write, or the same entries as this node: FindKvHolders and CompareKv. They are asked by
// a query of this service. A member that does not have it yet answers as soon as it does.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "services/kv/store.h"
#include "services/service.h"

namespace hearsay::services::kv {

class HolderQueries {
 public:
  explicit HolderQueries(const Store& store) : store_(&store) {}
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
    bool same = false;  // asks for the same entries, not for a write
  };
  void ask(component::Context& context, CommandId id, std::string_view name, std::string payload,
           const Holders& wanted, Duration timeout);
  bool holds(std::string_view payload, bool same) const;

  const Store* store_;
  ServiceRegistry* registry_ = nullptr;
  std::vector<Asked> asked_;  // not answered yet
};

}  // namespace hearsay::services::kv
