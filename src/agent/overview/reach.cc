#include "agent/overview/reach.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <cmath>
#include <map>
#include <set>
#include <utility>

#include "agent/api/views.h"
#include "api/json.h"
#include "api/text.h"
#include "base/utf8.h"
#include "hearsay/kv.h"
#include "http/json.h"

namespace hearsay::agent::overview {
namespace {

namespace json = boost::json;

// For the lists of a report. The rest of a packet is for the other fields, and for the sender's name.
constexpr std::size_t kListBytesMax = 600;
constexpr std::size_t kReportItemsMax = kListBytesMax / 4;
constexpr std::size_t kBrokenLinesMax = 2000;

// An agent gets at most 50 answers a second, however many people look.
Duration survey_interval(std::size_t asked) {
  return std::max<Duration>(std::chrono::seconds(3),
                            std::chrono::milliseconds(20) * static_cast<std::int64_t>(asked));
}

json::value packed(const std::optional<Coordinate>& coordinate) {
  if (!coordinate) return nullptr;
  const auto us = [](double seconds) { return static_cast<std::int64_t>(std::llround(seconds * 1e6)); };
  json::array out{us(coordinate->height), us(coordinate->adjustment)};
  for (const double component : coordinate->position) out.emplace_back(us(component));
  return out;
}

std::optional<api::Coordinate> coordinate_view(const json::value& sent) {
  const auto all = api::from_json<std::vector<std::int64_t>>(sent);
  if (all.size() != Coordinate::kDimensions + 2 || !std::ranges::all_of(list_in(sent), &json::value::is_int64))
    return std::nullopt;
  return api::Coordinate{{all.begin() + 2, all.end()}, all[0], all[1]};
}

std::vector<std::string> names_in(const json::value& sent) {
  std::vector<std::string> out;
  for (const json::value& name : list_in(sent)) {
    if (name.is_string() && out.size() < kReportItemsMax) out.push_back(text_in(name));
  }
  return out;
}

api::Surveyed row_view(const Heard& heard) {
  api::Surveyed out{heard.member->name, heard.member->zone, hearsay::name_of(heard.member->status),
                    name_of(heard.what)};
  if (heard.what != Heard::What::answered) return out;
  const json::value& sent = heard.answer;
  out.report = {number_in(field(sent, "knows")),      number_in(field(sent, "health")),
                text_in(field(sent, "store")),        names_in(field(sent, "suspects")),
                names_in(field(sent, "failed")),      field(sent, "more") == true,
                coordinate_view(field(sent, "place"))};
  return out;
}

struct LinkReport {
  std::vector<std::string> by;
  Duration age{};
};
using LinkReports = std::map<std::pair<std::string, std::string>, LinkReport>;  // by sender and receiver

// Both ends may report a line. Lines to members that are down are no news.
LinkReports gather_link_reports(const Round& round) {
  std::set<std::string> up;
  for (const Member& member : *round.members) {
    if (is_up(member)) up.insert(http::clean_text(member.name));
  }
  LinkReports all;
  for (const Heard& heard : round.heard) {
    const std::string self = http::clean_text(heard.member->name);
    const json::array& links = list_in(field(heard.answer, "links"));
    for (std::size_t i = 0; i < std::min(links.size(), kReportItemsMax); ++i) {
      const std::string other = text_in(item(links[i], 0));
      if (!up.contains(other)) continue;
      LinkReport& report = all[item(links[i], 1) == true ? std::pair(self, other) : std::pair(other, self)];
      report.by.push_back(self);
      report.age = std::max(report.age, age_in(item(links[i], 2)));
    }
  }
  return all;
}

void add_lines(const Round& round, Survey& survey, api::Reach& out) {
  const LinkReports reports = gather_link_reports(round);
  for (const auto& [ends, report] : reports) {
    const bool one_way = !reports.contains({ends.second, ends.first});
    survey.lines.push_back({ends.first, ends.second, one_way});
    if (out.lines.size() == kBrokenLinesMax) continue;
    out.lines.push_back({ends.first, ends.second, one_way, report.by, api::time_text(round.ended.wall - report.age),
                         ends.first + " -> " + ends.second + " loses packets" +
                             (one_way ? "; nobody says so of the way back" : ", and so does the way back")});
  }
  out.more_lines = reports.size() > kBrokenLinesMax;
}

// An agent that starts anew is not told of members that are down.
std::vector<std::string> failed_elsewhere(const Round& round) {
  std::set<std::string> names;
  for (const Heard& heard : round.heard) {
    for (const std::string& name : names_in(field(heard.answer, "failed"))) names.insert(name);
  }
  for (const Member& member : *round.members) names.erase(http::clean_text(member.name));
  return {names.begin(), names.end()};
}

void add_stores(const Round& round, std::optional<EqualStores>& equal, Survey& survey, api::Reach& out) {
  const auto store_of = [](const Heard& heard) { return text_in(field(heard.answer, "store")); };
  std::map<std::string, std::size_t> votes;
  for (const Heard& heard : round.heard) {
    // Our own store wins a tie.
    if (heard.what == Heard::What::answered) votes[store_of(heard)] += heard.member->is_self ? 3U : 2U;
  }
  const auto common = std::ranges::max_element(votes, {}, [](const auto& vote) { return vote.second; });
  for (const Heard& heard : round.heard) {
    if (heard.what == Heard::What::answered && store_of(heard) != common->first)
      survey.differing.push_back(http::clean_text(heard.member->name));
  }
  if (votes.size() != 1) {
    equal.reset();
  } else if (!equal || equal->hash != common->first) {
    equal = EqualStores{common->first, round.ended.wall};
  }
  out.stores = {equal.has_value(), equal ? std::optional(api::time_text(equal->since)) : std::nullopt,
                survey.differing};
}

}  // namespace

json::object make_report(const NodeInfo& info, const std::vector<Member>& members,
                         const std::optional<Coordinate>& coordinate, Now now) {
  std::size_t bytes = 0;
  const auto add = [&bytes](json::array& list, json::value value) {
    if (bytes <= kListBytesMax) bytes += json::serialize(value).size() + 1;
    if (bytes <= kListBytesMax) list.push_back(std::move(value));
  };
  json::array links;
  for (const Link& link : info.links) {
    add(links, json::array{http::clean_text(link.member), link.fault == Link::Fault::outgoing,
                           ms_of(now.steady - link.since)});
  }
  const auto with_status = [&](Status status) {
    json::array list;
    for (const Member& member : members) {
      if (member.status == status) add(list, json::value(http::clean_text(member.name)));
    }
    return list;
  };
  json::object out;
  out["links"] = std::move(links);
  out["suspects"] = with_status(Status::suspect);
  out["failed"] = with_status(Status::failed);
  out["more"] = bytes > kListBytesMax;
  const auto count = [&info](Status status) { return info.members[static_cast<std::size_t>(status)]; };
  out["knows"] = count(Status::alive) + count(Status::suspect) + count(Status::leaving);
  out["health"] = info.local_health;
  out["store"] = std::to_string(info.of<KvFigures>().hash);
  out["place"] = packed(coordinate);
  return out;
}

Survey make_survey(const Round& round, std::optional<EqualStores>& equal) {
  Survey survey;
  api::Reach out;
  for (const Heard& heard : round.heard) {
    const std::string name = http::clean_text(heard.member->name);
    if (heard.member->is_self) out.seen_by = name;
    if (heard.what == Heard::What::answered) ++survey.answered;
    if (heard.what == Heard::What::silent) survey.silent.push_back(name);
    if (heard.what == Heard::What::unable) survey.unable.push_back(name);
    if (heard.member->status != Status::left) out.members.push_back(row_view(heard));
  }
  survey.failed_elsewhere = failed_elsewhere(round);
  survey.interval = survey_interval(survey.answered + survey.silent.size() + survey.unable.size());
  out.at = api::time_text(round.ended.wall);
  out.interval_ms = ms_of(survey.interval);
  out.answered = survey.answered;
  out.silent = survey.silent.size();
  out.unable = survey.unable.size();
  add_lines(round, survey, out);
  add_stores(round, equal, survey, out);
  survey.body = api::serialize(out) + "\n";
  return survey;
}

}  // namespace hearsay::agent::overview
