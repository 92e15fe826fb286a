#include "agent/overview/summary.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <utility>

#include "agent/api/views.h"
#include "api/json.h"
#include "base/utf8.h"
#include "hearsay/identity.h"
#include "hearsay/keys.h"
#include "hearsay/rollouts.h"
#include "http/json.h"

namespace hearsay::agent::overview {
namespace {

using Names = std::vector<std::string>;

class Sentence {
 public:
  enum class Level : std::uint8_t { good, warn, bad };

  void add(const char* kind, Level level, std::size_t count, const std::string& text, Names members = {}) {
    members.resize(std::min(members.size(), kNamesMax));
    parts_.push_back({kind, word_of(level), count, text, std::move(members)});
    line_ += (line_.empty() ? "" : ", ") + text;
    level_ = std::max(level_, level);
  }
  // "2 failed"; nothing without members.
  void add_count(const char* kind, Level level, const Names& members, const std::string& text) {
    if (!members.empty()) add(kind, level, members.size(), std::to_string(members.size()) + " " + text, members);
  }
  api::Summary view(const std::string& seen_by) const { return {seen_by, word_of(level_), line_, parts_}; }

 private:
  static constexpr std::size_t kNamesMax = 16;
  static const char* word_of(Level level) {
    return level == Level::good ? "good" : level == Level::warn ? "warn" : "bad";
  }

  std::vector<api::SummaryPart> parts_;
  std::string line_;
  Level level_ = Level::good;
};

void add_broken_lines(const Survey& survey, bool one_way, Sentence& sentence) {
  std::set<std::string> ends;
  std::size_t count = 0;
  for (const BrokenLine& line : survey.lines) {
    if (line.one_way != one_way || (!one_way && line.from > line.to)) continue;
    ends.insert({line.from, line.to});
    ++count;
  }
  if (count == 0) return;
  sentence.add(one_way ? "one_way" : "two_way", Sentence::Level::warn, count,
               std::to_string(count) + (count == 1 ? " line" : " lines") +
                   (one_way ? " broken one way" : " broken both ways"),
               {ends.begin(), ends.end()});
}

// `alive` is sorted. The sentence has said of all others why they do not answer.
void add_survey(const Survey& survey, const Names& alive, Sentence& sentence) {
  const auto still_alive = [&alive](const Names& names) {
    Names out;
    std::ranges::copy_if(names, std::back_inserter(out),
                         [&alive](const std::string& name) { return std::ranges::binary_search(alive, name); });
    return out;
  };
  sentence.add_count("failed_elsewhere", Sentence::Level::bad, survey.failed_elsewhere,
                     "failed that only others know");
  add_broken_lines(survey, true, sentence);
  add_broken_lines(survey, false, sentence);
  if (survey.differing.empty() && survey.answered > 0) {
    sentence.add("stores", Sentence::Level::good, 0,
                 survey.silent.empty() ? "all stores equal" : "stores equal where known");
  }
  sentence.add_count("stores", Sentence::Level::warn, survey.differing,
                     survey.differing.size() == 1 ? "store differs" : "stores differ");
  sentence.add_count("silent", Sentence::Level::warn, still_alive(survey.silent), "did not answer");
  sentence.add_count("unable", Sentence::Level::good, still_alive(survey.unable), "cannot say");
}

void add_own_findings(const OwnFindings& own, const std::string& self, Sentence& sentence) {
  using Level = Sentence::Level;
  const bool shut_out = own.info.of<IdentityFigures>().shut_out;
  if (own.info.cut_off || shut_out)
    sentence.add("cut_off", Level::bad, 1,
                 shut_out ? "this agent is revoked or not admitted" : "this agent may be cut off", {self});
  const auto add = [&](const char* kind, Level level, std::size_t count, const char* noun, const char* text) {
    if (count > 0) sentence.add(kind, level, count, std::to_string(count) + noun + (count == 1 ? "" : "s") + text);
  };
  const auto is_down = [](const ServiceSummary& service) { return service.passing + service.warning == 0; };
  add("services", Level::bad, static_cast<std::size_t>(std::ranges::count_if(own.services, is_down)), " service",
      " without a healthy instance");
  RolloutFigures rollouts = own.info.of<RolloutFigures>();
  rollouts.blocked -= rollouts.blocked_by[Rollout::Cause::incomplete];  // that is about this agent, not a rollout
  add("rollouts_halted", Level::bad, rollouts.halted, " rollout", " halted");
  add("rollouts_blocked", Level::warn, rollouts.blocked, " rollout", " blocked");
  if (own.info.of<KeyFigures>().rotation_unfinished)
    sentence.add("keys", Level::warn, 1, "key rotation unfinished");
}

}  // namespace

std::optional<Status> Incidents::apply(const MemberChange& change) {
  const std::string name = http::clean_text(change.member.name);
  const auto known = members_.find(name);
  std::optional<Status> before;
  if (known != members_.end()) {
    before = known->second.status;
  } else if (change.what != MemberChange::What::joined) {
    before = Status::alive;
  }
  if (change.member.status == Status::alive || change.what == MemberChange::What::forgotten) {
    members_.erase(name);
    return before;
  }
  Incident& incident = members_[name];
  incident.status = change.member.status;
  if (incident.status != Status::suspect) {
    incident.accusers.clear();
  } else if (change.what == MemberChange::What::suspected || change.what == MemberChange::What::confirmed) {
    if (!change.evidence.accuser.empty()) incident.accusers.insert(change.evidence.accuser);
    incident.accusers.insert(change.evidence.confirmers.begin(), change.evidence.confirmers.end());
  }
  return before;
}

std::size_t Incidents::accusers_of(const Names& suspects) const {
  std::set<std::string> all;
  for (const std::string& name : suspects) {
    if (const auto found = members_.find(name); found != members_.end())
      all.insert(found->second.accusers.begin(), found->second.accusers.end());
  }
  return all.size();
}

api::Summary summary_view(const std::vector<Member>& members, const Incidents& incidents, const OwnFindings& own) {
  using Level = Sentence::Level;
  std::map<Status, Names> with;
  Names unreachable;
  std::string self;
  for (const Member& member : members) {
    const std::string name = http::clean_text(member.name);
    if (member.is_self) self = name;
    (member.unreachable_since ? unreachable : with[member.status]).push_back(name);
  }
  Names& alive = with[Status::alive];
  std::ranges::sort(alive);
  const std::size_t all = members.size() - with[Status::left].size();
  const std::size_t accusers = incidents.accusers_of(with[Status::suspect]);

  Sentence sentence;
  sentence.add("alive", alive.size() == all ? Level::good : Level::warn, alive.size(),
               std::to_string(alive.size()) + " of " + std::to_string(all) + " alive");
  sentence.add_count("suspect", Level::warn, with[Status::suspect],
                     accusers == 0 ? "suspected" : "suspected by " + std::to_string(accusers));
  sentence.add_count("failed", Level::bad, with[Status::failed], "failed");
  sentence.add_count("leaving", Level::good, with[Status::leaving], "leaving");
  sentence.add_count("unreachable", Level::bad, unreachable, "unreachable");
  add_own_findings(own, self, sentence);
  if (own.survey != nullptr) add_survey(*own.survey, alive, sentence);
  return sentence.view(self);
}

}  // namespace hearsay::agent::overview
