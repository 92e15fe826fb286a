#include "membership/heartbeat/opinions.h"

#include <algorithm>
#include <utility>

namespace hearsay::heartbeat {

using component::Context;

bool Opinions::is_about(const table::Row& subject, const Row& row) {
  const Incarnation held{subject.incarnation};
  if (row.generation == held) return true;
  return row.settled ? row.generation > held : !table::is_up(subject.verdict);
}

bool Opinions::is_fresh(const Context& context, HeartbeatTable& heartbeats, const Row& row) {
  const auto& members = context.members;
  if (!members.contains(row.observer) || !members.contains(row.subject)) return false;
  if (!table::is_up(members.row(row.observer).verdict)) return false;
  if (!is_about(members.row(row.subject), row)) return false;
  const std::uint64_t now =
      members.is_self(row.observer) ? heartbeats.heartbeat() : heartbeats.at(row.observer).heartbeat;
  return now <= row.heartbeat + kOpinionLife;
}

bool Opinions::counts(const Context& context, HeartbeatTable& heartbeats, const Row& row) {
  return is_fresh(context, heartbeats, row) && heartbeats.at(row.subject).last <= row.heard;
}

void Opinions::put(Context& context, const Row& row) {
  const auto key = [](const Row& opinion) { return std::pair(opinion.subject, opinion.observer); };
  const auto place = std::ranges::lower_bound(rows_, key(row), {}, key);
  if (place != rows_.end() && key(*place) == key(row)) {
    if (row.generation > place->generation || row.heartbeat > place->heartbeat) *place = row;
  } else if (rows_.size() >= kOpinionsMax) {
    context.counters.add(Count::dropped_opinions);
  } else {
    rows_.insert(place, row);
  }
}

void Opinions::say_own(Context& context, HeartbeatTable& heartbeats) {
  for (const MemberId id : context.members.order()) {
    const auto& row = context.members.row(id);
    const bool settled = !table::is_up(row.verdict);
    Incarnation life{row.incarnation};
    if (settled) {
      const auto open = open_life(context, heartbeats, id);
      if (!open) continue;
      life = std::max(life, *open);
    } else if (row.verdict != table::Verdict::suspect) {
      continue;
    }
    put(context, {context.members.self(), id, life, heartbeats.heartbeat(), settled, context.now.steady});
  }
}

void Opinions::hear(Context& context, HeartbeatTable& heartbeats, const wire::Heartbeat& message) {
  for (const auto& told : message.opinions) {
    const Row row{context.members.find(told.observer),
                  context.members.find(told.subject),
                  told.generation,
                  told.heartbeat,
                  told.settled,
                  context.now.steady};
    if (!row.observer.valid() || !row.subject.valid() || context.members.is_self(row.observer)) continue;
    // A row with a heartbeat of the future would never become old.
    const bool future = told.heartbeat > heartbeats.at(row.observer).heartbeat + kOpinionLife;
    if (!future && counts(context, heartbeats, row)) put(context, row);
  }
}

void Opinions::tell(const Context& context, HeartbeatTable& heartbeats, std::size_t room_bytes,
                    wire::Heartbeat& message) {
  for (std::size_t looked = 0; looked < rows_.size() && message.opinions.size() < kOpinionsTold; ++looked) {
    if (next_ >= rows_.size()) next_ = 0;
    const Row& row = rows_[next_];
    if (counts(context, heartbeats, row)) {
      const wire::Opinion opinion{context.members.name(row.observer), context.members.name(row.subject),
                                  row.generation, row.heartbeat, row.settled};
      const std::size_t bytes = encoded_bytes(opinion);
      if (bytes > room_bytes) return;
      room_bytes -= bytes;
      message.opinions.push_back(opinion);
    }
    ++next_;
  }
}

std::vector<std::string> Opinions::suspecting(const Context& context, HeartbeatTable& heartbeats,
                                              MemberId subject) const {
  std::vector<std::string> names;
  auto at = std::ranges::lower_bound(rows_, subject, {}, [](const Row& row) { return row.subject; });
  for (; at != rows_.end() && at->subject == subject; ++at) {
    if (at->observer != subject && counts(context, heartbeats, *at))
      names.emplace_back(context.members.name(at->observer));
  }
  return names;
}

std::optional<Incarnation> Opinions::open_life(const Context& context, HeartbeatTable& heartbeats,
                                               MemberId subject) const {
  std::optional<Incarnation> latest;
  auto at = std::ranges::lower_bound(rows_, subject, {}, [](const Row& row) { return row.subject; });
  for (; at != rows_.end() && at->subject == subject; ++at) {
    if (!at->settled && !context.members.is_self(at->observer) && counts(context, heartbeats, *at))
      latest = std::max(latest.value_or(at->generation), at->generation);
  }
  return latest;
}

void Opinions::forget_old(const Context& context, HeartbeatTable& heartbeats) {
  // Rows that their subject has refuted stay. Otherwise they would count again when another peer repeats them.
  std::erase_if(rows_, [&](const Row& row) { return !is_fresh(context, heartbeats, row); });
}

}  // namespace hearsay::heartbeat
