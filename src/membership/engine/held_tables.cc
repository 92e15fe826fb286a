#include "membership/engine/held_tables.h"

namespace hearsay::engine {

bool HeldTables::hold(const component::Context& context, const Streams::Event& event, const wire::PushPull& table) {
  constexpr std::size_t kTablesMax = 16;
  if (tables_.size() >= kTablesMax) return false;
  std::vector<Facts> unverified;
  for (const wire::PushNode& node : table.nodes) {
    const MemberId id = context.members.find(node.name);
    if (!id.valid() || context.members.row(id).incarnation == 0 || !same_bytes(context.members.meta(id), node.meta))
      unverified.push_back({std::string(node.name), Address::from_ip(node.addr, node.port), to_bytes(node.meta)});
  }
  if (unverified.size() <= trust::kVerifiedAtOnce) return false;
  Table& held = tables_.emplace_back(Table{event, to_bytes(event.message), std::move(unverified)});
  held.event.message = held.bytes;
  due_ = std::min(due_, context.now.steady);
  return true;
}

std::optional<HeldTables::Table> HeldTables::on_time(const component::Context& context) {
  if (context.now.steady < due_) return std::nullopt;
  if (tables_.empty()) {
    context.keys->forget_prepared();
    due_ = kNever;
    return std::nullopt;
  }
  due_ = context.after(std::chrono::milliseconds(1));
  std::vector<Facts>& left = tables_.front().unverified;
  for (std::size_t verified = 0; verified < trust::kVerifiedAtOnce && !left.empty(); left.pop_back()) {
    if (context.keys->prepare_facts(left.back().name, left.back().address, left.back().meta)) ++verified;
  }
  if (!left.empty()) return std::nullopt;
  std::optional<Table> ready = std::move(tables_.front());
  tables_.pop_front();
  return ready;
}

}  // namespace hearsay::engine
