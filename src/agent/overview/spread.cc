#include "agent/overview/spread.h"

#include <algorithm>
#include <vector>

#include "api/json.h"
#include "api/text.h"
#include "base/hash.h"
#include "base/utf8.h"
#include "hearsay/events.h"
#include "hearsay/kv.h"
#include "hearsay/state.h"
#include "http/json.h"

namespace hearsay::agent::overview {
namespace {

namespace json = boost::json;

constexpr std::size_t kArrivalsMax = 256;
constexpr const char* kSpreadCure = "ask for /v1/spread?event=NAME, ?key=KEY or ?state=MEMBER";

std::uint64_t event_hash(const UserEvent& event) {
  base::Hasher hasher;
  hasher.add(std::uint64_t{event.time.value});
  hasher.add(std::string_view(event.name));
  hasher.add(std::string_view(event.payload));
  return hasher.value();
}

std::uint64_t key_hash(std::string_view key) {
  base::Hasher hasher;
  hasher.add(key);
  return hasher.value();
}

Result<Subject> event_subject(const Cluster& cluster, const std::string& name, std::optional<std::uint64_t> time) {
  const auto events = cluster.read(ReadEvents{});
  const auto found = std::find_if(events.rbegin(), events.rend(), [&](const UserEvent& event) {
    return event.name == name && (!time || event.time.value == *time);
  });
  if (found == events.rend()) {
    return fail(
        Errc::not_found,
        "this agent knows no event " + base::in_quotes(name) + (time ? " of time " + std::to_string(*time) : ""),
        "`hearsay timeline` shows recent events");
  }
  return Subject{
      "event", name, std::to_string(found->time.value), {{"ask", "event"}, {"hash", event_hash(*found)}}};
}

Result<Subject> key_subject(const Cluster& cluster, const std::string& key) {
  const auto entry = cluster.read(ReadKv{key});
  const auto past = entry ? std::vector<KvUpdate>() : cluster.read(ReadKvHistory{key});
  if (!entry && past.empty())
    return fail(Errc::not_found, "this agent knows no key " + base::in_quotes(key),
                "`hearsay kv list` shows the keys");
  const KvVersion version = entry ? entry->version : past.front().version;
  json::object question{{"ask", "key"}, {"key", key}, {"time", version.time}, {"deleted", !entry}};
  question["writer"] = http::clean_text(version.writer);
  return Subject{"key", key, to_string(version), std::move(question)};
}

Result<Subject> state_subject(const Cluster& cluster, const std::string& member) {
  const auto state = member.empty() ? std::nullopt : cluster.read(ReadState{member});
  if (!state) {
    return fail(Errc::not_found, "this agent knows nothing that " + base::in_quotes(member) + " has published",
                "`hearsay state` shows what members have published");
  }
  json::object question{{"ask", "state"}, {"generation", state->generation}, {"version", state->version}};
  question["member"] = http::clean_text(member);
  return Subject{"state", member, std::to_string(state->generation) + "." + std::to_string(state->version),
                 std::move(question)};
}

json::object holds(bool has, std::optional<Duration> age) {
  json::object out{{"has", has}};
  if (has && age) out["age_ms"] = ms_of(*age);
  return out;
}

json::object holds_state(const Cluster& cluster, const json::value& question) {
  const auto state = cluster.read(ReadState{text_in(field(question, "member"))});
  if (!state) return holds(false, {});
  const std::pair wanted(number_in(field(question, "generation")), number_in(field(question, "version")));
  const std::pair<std::uint64_t, std::uint64_t> held(state->generation, state->version);
  const auto last = std::ranges::find(state->items, state->version, &StateItem::version);
  if (held != wanted || last == state->items.end()) return holds(held >= wanted, {});
  return holds(true, last->age);
}

std::optional<Clock::time_point> arrival_of(const Heard& heard) {
  const json::value& age = field(heard.answer, "age_ms");
  if (field(heard.answer, "has") != true || age.is_null()) return std::nullopt;
  return heard.at - age_in(age);
}

// "a, b, c and 4 more lack it"
std::string lacking_text(const std::vector<std::string>& names) {
  constexpr std::size_t kNamed = 3;
  std::string out;
  for (std::size_t i = 0; i < std::min(names.size(), kNamed); ++i) out += (i == 0 ? "" : ", ") + names[i];
  if (names.size() > kNamed) out += " and " + std::to_string(names.size() - kNamed) + " more";
  return out + (names.size() == 1 ? " lacks it" : " lack it");
}

}  // namespace

void Arrivals::on_notice(const Notice& notice) {
  if (const auto* event = notice.as<UserEvent>()) add(event_hash(*event), notice.at.steady);
  if (const auto* changed = notice.as<KvChanged>()) {
    for (const std::string& key : changed->keys) add(key_hash(key), notice.at.steady);
  }
}

void Arrivals::add(std::uint64_t hash, Time at) {
  if (latest_.size() == kArrivalsMax) latest_.pop_back();
  latest_.emplace_front(hash, at);
}

std::optional<Time> Arrivals::find(std::uint64_t hash) const {
  const auto found = std::ranges::find_if(latest_, [hash](const auto& entry) { return entry.first == hash; });
  return found == latest_.end() ? std::nullopt : std::optional(found->second);
}

json::object Arrivals::answer(const Cluster& cluster, const json::value& question, Time now) const {
  const auto age_of = [&](std::uint64_t hash) {
    const auto at = find(hash);
    return at ? std::optional(now - *at) : std::nullopt;
  };
  const std::string kind = text_in(field(question, "ask"));
  if (kind == "state") return holds_state(cluster, question);
  if (kind == "event") {
    const std::uint64_t hash = number_in(field(question, "hash"));
    if (const auto age = age_of(hash)) return holds(true, age);
    const auto events = cluster.read(ReadEvents{});
    const auto found = std::ranges::find(events, hash, &event_hash);
    // This run has not handled it. An earlier one, or another agent on this machine, may have.
    if (found != events.end() && found->skipped) return {{"has", false}, {"skipped", true}};
    return holds(found != events.end(), {});
  }
  const std::string key = text_in(field(question, "key"));
  const auto entry = cluster.read(ReadKv{key});
  if (!entry) return holds(field(question, "deleted") == true, age_of(key_hash(key)));
  const std::pair wanted(number_in(field(question, "time")), text_in(field(question, "writer")));
  const std::pair held(entry->version.time, http::clean_text(entry->version.writer));
  return holds(held >= wanted, held == wanted ? age_of(key_hash(key)) : std::nullopt);
}

Result<Subject> find_subject(const Cluster& cluster, const api::SpreadQuery& request) {
  if (request.event.has_value() + request.key.has_value() + request.state.has_value() != 1)
    return fail(Errc::invalid_argument, "name one event, key or state", kSpreadCure);
  if (request.event) return event_subject(cluster, *request.event, request.time);
  if (request.time) return fail(Errc::invalid_argument, "only an event has a time", kSpreadCure);
  return request.key ? key_subject(cluster, *request.key) : state_subject(cluster, *request.state);
}

api::Spread spread_view(const Subject& subject, const Round& round, Duration interval) {
  auto first = Clock::time_point::max();
  for (const Heard& heard : round.heard) first = std::min(first, arrival_of(heard).value_or(first));
  std::size_t has = 0;
  std::size_t timed = 0;
  std::size_t silent = 0;
  std::size_t unable = 0;
  std::size_t skipped = 0;
  std::vector<std::string> lacking;
  std::int64_t took_ms = -1;
  std::vector<api::Holder> rows;
  for (const Heard& heard : round.heard) {
    if (heard.what == Heard::What::down) continue;
    const std::string name = http::clean_text(heard.member->name);
    api::Holder row{name, heard.member->zone};
    if (heard.what != Heard::What::answered) {
      ++(heard.what == Heard::What::silent ? silent : unable);
      row.answer = name_of(heard.what);
    } else if (field(heard.answer, "has") == true) {
      ++has;
      row.answer = "has";
    } else if (field(heard.answer, "skipped") == true) {
      ++skipped;
      row.answer = name_of(Heard::What::unable);
    } else {
      lacking.push_back(name);
      row.answer = "lacks";
    }
    if (const auto arrival = arrival_of(heard)) {
      ++timed;
      row.after_ms = ms_of(*arrival - first);
      took_ms = std::max(took_ms, ms_of(*arrival - first));
    }
    rows.push_back(std::move(row));
  }
  const std::string name = http::clean_text(subject.name);
  const bool is_deletion = field(subject.question, "deleted") == true;
  std::string line = std::to_string(has) + " of " + std::to_string(has + lacking.size() + silent) + " have " +
                     (subject.kind == "state" ? "the state of"
                      : is_deletion           ? "the deletion of"
                                              : subject.kind) +
                     " " + name;
  if (took_ms >= 0)
    line += (timed == has ? ", within " : ", " + std::to_string(timed) + " of them within ") +
            std::to_string(took_ms) + " ms";
  if (!lacking.empty()) line += "; " + lacking_text(lacking);
  if (silent > 0) line += "; " + std::to_string(silent) + " did not answer";
  if (unable > 0) line += "; " + std::to_string(unable) + " cannot say";
  if (skipped > 0) line += "; " + std::to_string(skipped) + " skipped it as older than their join";
  return {.kind = subject.kind,
          .name = name,
          .version = subject.version,
          .at = api::time_text(round.ended.wall),
          .interval_ms = ms_of(interval),
          .has = has,
          .lacks = lacking.size(),
          .silent = silent,
          .unable = unable + skipped,
          .took_ms = took_ms < 0 ? std::nullopt : std::optional(took_ms),
          .line = line,
          .members = std::move(rows)};
}

}  // namespace hearsay::agent::overview
