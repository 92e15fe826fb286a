#include "agent/overview/timeline.h"

#include <algorithm>
#include <format>
#include <limits>
#include <map>
#include <utility>

#include "agent/api/views.h"
#include "api/json.h"
#include "api/text.h"
#include "base/shorten.h"
#include "base/utf8.h"
#include "base/words.h"
#include "hearsay/catalogue.h"
#include "hearsay/events.h"
#include "hearsay/files.h"
#include "hearsay/kv.h"
#include "hearsay/leader.h"
#include "hearsay/rollouts.h"
#include "hearsay/zones.h"
#include "http/json.h"

namespace hearsay::agent::overview {
namespace {

constexpr std::size_t kMemberNoticeBytesMax = 128u << 10;
constexpr std::size_t kOtherNoticeBytesMax = 64u << 10;
constexpr std::size_t kKeptOverheadBytes = 64;
constexpr std::size_t kSamplesMax = std::chrono::hours(1) / kSampleInterval;

enum class Group : std::uint8_t { joins, verdicts, events, changes };
constexpr const char* kGroupNames[] = {"joins", "verdicts", "events", "changes"};

std::optional<Group> group_of(std::string_view kind) {
  constexpr std::pair<std::string_view, Group> kRemembered[] = {
      {"joined", Group::joins},       {"leaving", Group::joins},    {"left", Group::joins},
      {"restarted", Group::joins},    {"forgotten", Group::joins},  {"suspected", Group::verdicts},
      {"confirmed", Group::verdicts}, {"excused", Group::verdicts}, {"refuted", Group::verdicts},
      {"failed", Group::verdicts},    {"link", Group::verdicts},    {"zone", Group::verdicts},
      {"conflict", Group::verdicts},  {"warning", Group::verdicts}, {"event", Group::events},
      {"updated", Group::changes},    {"kv", Group::changes},       {"service", Group::changes},
      {"leader", Group::changes},     {"file", Group::changes},     {"keys", Group::changes},
      {"rollout", Group::changes}};
  for (const auto& [name, group] : kRemembered) {
    if (name == kind) return group;
  }
  return std::nullopt;
}

std::string shortened(std::string_view text) {
  const std::string_view kept = base::whole_characters(text, 300);
  return http::clean_text(kept) + (kept.size() < text.size() ? "..." : "");
}

void add_subject(const Notice& notice, std::optional<Status> before, api::TimelineNotice& out) {
  constexpr std::size_t kKeysNamed = 4;
  if (const auto* change = notice.as<MemberChange>()) {
    out.member = change->member.name;
    out.status = hearsay::name_of(change->member.status);
    out.before.emplace();
    if (before) *out.before = hearsay::name_of(*before);
    out.words = shortened(explain(change->evidence, change->member.address));
  } else if (const auto* link = notice.as<LinkChange>()) {
    out.member = link->link.member;
  } else if (const auto* conflict = notice.as<NameConflict>()) {
    out.member = conflict->name;
  } else if (const auto* event = notice.as<UserEvent>()) {
    out.name = event->name;
    out.time = event->time.value;
  } else if (const auto* kv = notice.as<KvChanged>()) {
    const auto named = static_cast<std::ptrdiff_t>(std::min(kv->keys.size(), kKeysNamed));
    out.keys = std::vector<std::string>(kv->keys.begin(), kv->keys.begin() + named);
  } else if (const auto* service = notice.as<ServiceChanged>()) {
    out.name = service->service;
  } else if (const auto* leader = notice.as<LeaderChanged>()) {
    out.name = leader->leader.name;
  } else if (const auto* arrived = notice.as<FileArrived>()) {
    out.name = arrived->file.name;
  } else if (const auto* zone = notice.as<ZoneChanged>()) {
    out.name = zone->zone;
    out.cut_off = zone->cut_off;
    if (zone->members > 0) out.since = api::time_text(zone->since);
  }
}

std::uint32_t narrowed(std::uint64_t value) {
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(value, std::numeric_limits<std::uint32_t>::max()));
}

}  // namespace

Timeline::Timeline(WallTime started)
    : started_(started),
      run_(std::format("{:x}-", ms_of(started.time_since_epoch()))),
      complete_since_(started),
      categories_{Category{kMemberNoticeBytesMax}, Category{kOtherNoticeBytesMax}} {}

std::optional<Timeline::Entry> Timeline::add(const Notice& notice, std::optional<Status> before) {
  const std::string_view kind = kind_of(notice);
  const auto group = group_of(kind);
  if (!group || notice.as<KeyAnswer>() != nullptr) return std::nullopt;
  // Rollouts have notices of their own.
  const auto* kv = notice.as<KvChanged>();
  if (kv != nullptr && kv->count == kv->keys.size() && std::ranges::all_of(kv->keys, is_rollout_key))
    return std::nullopt;
  const auto index = static_cast<std::size_t>(*group);
  ++counted_[index];
  const std::string id = id_of(++last_);
  api::TimelineNotice out{id, api::time_text(notice.at.wall), std::string(kind), kGroupNames[index],
                          shortened(describe(notice))};
  add_subject(notice, before, out);
  Entry entry{"notice", id, api::serialize(out)};
  Category& category = categories_[*group == Group::joins || *group == Group::verdicts ? 0 : 1];
  category.notices.push_back({last_, notice.at.wall, entry.json});
  category.bytes += entry.json.size() + kKeptOverheadBytes;
  while (category.bytes > category.bytes_max) forget_oldest(category);
  return entry;
}

void Timeline::forget_oldest(Category& category) {
  const Kept& oldest = category.notices.front();
  forgotten_ = std::max(forgotten_, oldest.number);
  complete_since_ = std::max(complete_since_, oldest.at);
  category.bytes -= oldest.json.size() + kKeptOverheadBytes;
  category.notices.pop_front();
}

Timeline::Entry Timeline::add_sample(const NodeInfo& info, WallTime at) {
  const Counters& counters = info.counters;
  const std::array<std::uint64_t, kTotals> totals{
      counters[Count::datagram_bytes_in] + counters[Count::stream_bytes_in],
      counters[Count::datagram_bytes_out] + counters[Count::stream_bytes_out], counters[Count::datagrams_in],
      counters[Count::datagrams_out], counters[Count::probes_failed]};
  const auto members = [&info](Status status) { return info.members[static_cast<std::size_t>(status)]; };
  const auto now = Clock::now();
  Sample sample{++last_, at, narrowed(static_cast<std::uint64_t>(ms_of(now - sampled_)))};
  sample.levels = {members(Status::alive), members(Status::suspect), members(Status::failed), info.local_health};
  for (std::size_t i = 0; i < kTotals; ++i) sample.increases[i] = narrowed(totals[i] - totals_[i]);
  sample.notices = std::exchange(counted_, {});
  totals_ = totals;
  sampled_ = now;
  samples_.push_back(sample);
  // Samples measure the hour, because the wall clock may be set.
  if (samples_.size() > kSamplesMax) {
    const std::uint64_t oldest = samples_.front().number;
    samples_.pop_front();
    forgotten_ = std::max(forgotten_, oldest);
    for (Category& category : categories_) {
      while (!category.notices.empty() && category.notices.front().number < oldest) forget_oldest(category);
    }
  }
  return entry_of(sample);
}

Timeline::Entry Timeline::entry_of(const Sample& sample) const {
  api::Sample out{id_of(sample.number), api::time_text(sample.at), sample.span_ms};
  std::tie(out.alive, out.suspect, out.failed, out.local_health) = std::tuple_cat(sample.levels);
  std::tie(out.bytes_in, out.bytes_out, out.packets_in, out.packets_out, out.probes_failed) =
      std::tuple_cat(sample.increases);
  std::tie(out.joins, out.verdicts, out.events, out.changes) = std::tuple_cat(sample.notices);
  return {"sample", id_of(sample.number), api::serialize(out)};
}

Timeline::Rest Timeline::after(std::string_view id) const {
  Rest rest;
  std::uint64_t seen = 0;
  if (!id.empty()) {
    const auto number =
        id.starts_with(run_) ? base::to_number<std::uint64_t>(id.substr(run_.size())) : std::nullopt;
    if (!number || *number > last_) {
      rest.gap = "restarted";
    } else {
      seen = *number;
      if (seen < forgotten_) rest.gap = "forgotten";
    }
  }
  std::map<std::uint64_t, Entry> in_order;
  for (const Category& category : categories_) {
    for (const Kept& kept : category.notices) {
      if (kept.number > seen) in_order.emplace(kept.number, Entry{"notice", id_of(kept.number), kept.json});
    }
  }
  for (const Sample& sample : samples_) {
    if (sample.number > seen) in_order.emplace(sample.number, entry_of(sample));
  }
  for (auto& [number, entry] : in_order) rest.entries.push_back(std::move(entry));
  return rest;
}

}  // namespace hearsay::agent::overview
