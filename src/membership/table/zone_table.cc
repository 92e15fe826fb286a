#include "membership/table/zone_table.h"

#include <algorithm>
#include <utility>

#include "hearsay/config.h"

namespace hearsay::table {

ZoneTable::ZoneTable(const std::string& own) {
  if (!own.empty()) own_ = &zones_.emplace(own, Zone{own}).first->second;
}

bool ZoneTable::is_full() const { return zones_.size() >= kZonesMax; }

ZoneTable::Zone* ZoneTable::find(std::string_view name) {
  const auto found = zones_.find(name);
  return found == zones_.end() ? nullptr : &found->second;
}

void ZoneTable::place(MemberId id, const std::string& name, bool gateway, const std::optional<Address>& outside) {
  Zone* zone = find(name);
  if (zone == nullptr && !name.empty() && !is_full()) zone = &zones_.emplace(name, Zone{name}).first->second;
  if (zone != nullptr) ++zone->rows;  // first, so that a zone outlives the change of its only member
  remove(id);
  if (rows_.size() <= id.index) rows_.resize(id.index + std::size_t{1});
  rows_[id.index] = {zone, outside   ? GatewayRank::has_outside_address
                           : gateway ? GatewayRank::willing
                                     : GatewayRank::unwilling};
  if (zone != nullptr && outside) outside_[id] = *outside;
  if (!is_far(id)) nearby_.insert(std::ranges::lower_bound(nearby_, id), id);
}

void ZoneTable::remove(MemberId id) {
  if (id.index >= rows_.size()) return;
  if (const auto at = std::ranges::lower_bound(nearby_, id); at != nearby_.end() && *at == id) nearby_.erase(at);
  outside_.erase(id);
  release(std::exchange(rows_[id.index].zone, nullptr));
}

void ZoneTable::release(Zone* zone) {
  if (zone != nullptr && --zone->rows == 0 && zone != own_) zones_.erase(zones_.find(zone->name));
}

}  // namespace hearsay::table
