#include "agent/handlers/handlers.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "base/glob.h"
#include "base/types/zone_tags.h"
#include "hearsay/events.h"
#include "hearsay/kv.h"
#include "hearsay/leader.h"
#include "hearsay/queries.h"

namespace hearsay::agent {
namespace {

using Clock = std::chrono::steady_clock;

// For the waiting news of one handler.
constexpr std::size_t kWaitingBytesMax = std::size_t{16} << 20;
constexpr std::chrono::seconds kWarningPause{10};
constexpr std::chrono::seconds kStopMercy{1};

bool fits(const std::vector<std::string>& patterns, std::string_view text) {
  return std::ranges::any_of(patterns, [&](const auto& pattern) { return base::matches(pattern, text); });
}

bool wants(const Handler& handler, Handler::Of of, std::string_view name, std::string_view from) {
  return handler.of == of && fits(handler.names, name) && (handler.from.empty() || fits(handler.from, from));
}

// "*" means only the changes that Serf has, so that Serf's scripts get nothing unexpected.
bool wants_member(const Handler& handler, std::string_view word, std::string_view name) {
  if (word == "restarted" && !std::ranges::contains(handler.names, word)) return false;
  return wants(handler, Handler::Of::member, word, name);
}

// A pattern does not name an event. So a program that logs all events delays no other.
std::string queue_of(const Handler& handler, const std::string& about) {
  if (!handler.queue.empty()) return "queue " + handler.queue;
  const auto is_named = [&](const std::string& name) { return about == "event " + name; };
  return handler.of == Handler::Of::event && std::ranges::any_of(handler.names, is_named) ? about : "";
}

}  // namespace

void Handlers::configure(const AgentConfig& config, const std::vector<Leader>& leaders) {
  Tags tags = config.node.tags;
  if (!config.node.zone.empty()) tags[kZoneTag] = config.node.zone;
  self_ = self_environment(config.node.name, tags);
  running_max_ = config.handlers_max;
  waiting_max_ = config.handlers_waiting_max;
  ++heard_;
  std::vector<std::shared_ptr<Lane>> before = std::exchange(lanes_, {});
  for (const Handler& handler : config.handlers) {
    const auto same = std::ranges::find_if(before, [&](const auto& lane) { return lane->handler == handler; });
    if (same != before.end()) {
      lanes_.push_back(std::move(*same));
      before.erase(same);
    } else {
      lanes_.push_back(std::make_shared<Lane>(Lane{handler, {}, 0, 0, {}}));
      for (const Leader& leader : leaders) push(*lanes_.back(), leader);
    }
  }
  for (const auto& lane : before) count_dropped(*lane, std::exchange(lane->waiting, {}).size());
  take_queries();
  run_what_can();
}

void Handlers::take_queries() {
  std::set<std::string> names;
  for (const auto& lane : lanes_) {
    if (lane->handler.of != Handler::Of::query) continue;
    for (const std::string& name : lane->handler.names)
      names.insert(name.find_first_of("*?") == std::string::npos ? name : "*");
  }
  desk_.take(QueryDesk::Taker::handlers, std::move(names));
}

void Handlers::on_notice(const Notice& notice) {
  if (stopping_ || lanes_.empty()) return;
  ++heard_;
  if (const auto* event = notice.as<UserEvent>()) {
    for (const auto& lane : lanes_) {
      if (!wants(lane->handler, Handler::Of::event, event->name, {})) continue;
      News news{"event " + event->name.substr(0, kEventNameBytesMax),
                environment_of(*event),
                input_of(event->payload),
                {},
                event->coalesce,
                {}};
      push(*lane, std::move(news));
    }
  } else if (const auto* query = notice.as<QueryAsked>(); query != nullptr && query->ticket != 0) {
    const auto ticket = desk_.ticket(query->ticket);
    for (const auto& lane : lanes_) {
      if (!wants(lane->handler, Handler::Of::query, query->name, query->from)) continue;
      News news{"query " + query->name.substr(0, kQueryNameBytesMax),
                environment_of(*query),
                input_of(query->payload),
                {},
                false,
                ticket};
      news.until = Clock::now() + query->patience;
      push(*lane, std::move(news));
    }
  } else if (const auto* changed = notice.as<LeaderChanged>()) {
    for (const auto& lane : lanes_) push(*lane, changed->leader);
  } else if (const auto* zone = notice.as<ZoneChanged>()) {
    for (const auto& lane : lanes_) {
      if (wants(lane->handler, Handler::Of::zone, zone->zone, {}))
        push(*lane, News{"zone " + zone->zone, environment_of(*zone), input_of(zone->line()), {}, true, {}});
    }
  } else if (const auto* staged = notice.as<RolloutChanged>()) {
    const Rollout& now = staged->rollout;
    for (const auto& lane : lanes_) {
      if (wants(lane->handler, Handler::Of::rollout, now.prefix, {}))
        push(*lane, News{"rollout " + now.prefix, environment_of(now), input_of(staged->line()), {}, true, {}});
    }
  } else if (const auto* keys = notice.as<KvChanged>()) {
    for (const auto& lane : lanes_) push(*lane, *keys);
  } else if (const auto* change = notice.as<MemberChange>()) {
    const std::string_view word = word_of(change->what);
    for (const auto& lane : lanes_) {
      if (!word.empty() && wants_member(lane->handler, word, change->member.name))
        push(*lane, word, change->member);
    }
  } else {
    return;
  }
  run_what_can();
  for (const auto& lane : lanes_) drop_over_bound(*lane);
}

void Handlers::push(Lane& lane, News news) const {
  // Of events that allow it (coalesce), only the last one with a name is kept.
  if (news.coalesce)
    std::erase_if(lane.waiting, [&](const News& old) { return old.coalesce && old.about == news.about; });
  news.queue = queue_of(lane.handler, news.about);
  news.number = heard_;
  lane.waiting.push_back(std::move(news));
}

void Handlers::push(Lane& lane, const Leader& leader) const {
  if (!wants(lane.handler, Handler::Of::leader, leader.name, leader.member)) return;
  push(lane, News{"leader " + leader.name, environment_of(leader), {}, {}, true, {}});  // only the last one counts
}

// "app/" means all keys below it. Changes during a run are collected for the next one.
void Handlers::push(Lane& lane, const KvChanged& changed) const {
  constexpr std::size_t kNamedMax = 1000;
  if (lane.handler.of != Handler::Of::kv) return;
  std::vector<std::string> keys;
  std::ranges::copy_if(changed.keys, std::back_inserter(keys), [&](const std::string& key) {
    return std::ranges::any_of(lane.handler.names, [&](const std::string& name) {
      return base::matches(name.ends_with('/') ? name + "*" : name, key);
    });
  });
  // If more keys have changed than are listed, one of ours may be among them.
  if (keys.empty() && changed.count <= changed.keys.size()) return;
  if (lane.waiting.empty()) push(lane, News{"kv", {{"SERF_EVENT", "kv"}}, {}, {}, false, {}});
  auto& named = lane.waiting.front().members;
  for (const std::string& key : keys) {
    if (named.size() < kNamedMax) named[key] = key + "\n";
  }
}

void Handlers::push(Lane& lane, std::string_view word, const Member& member) const {
  const std::string about = "member " + std::string(word);
  const bool is_queued = !lane.handler.queue.empty();
  for (News& news : lane.waiting) {
    const auto line = news.members.find(member.name);
    if (line == news.members.end()) continue;
    if (word == "update" && (news.about == "member join" || (news.about == about && !is_queued))) {
      line->second = line_of(member);
      return;
    }
    if ((word != "update" && word != "restarted") || (news.about == about && is_queued)) news.members.erase(line);
  }
  std::erase_if(lane.waiting, [](const News& news) { return news.members.empty(); });
  News* same = news_to_join(lane, about);
  if (same == nullptr) {
    push(lane, News{about, environment_of_members(word), {}, {}, false, {}});
    same = &lane.waiting.back();
  }
  same->members[member.name] = line_of(member);
}

Handlers::News* Handlers::news_to_join(Lane& lane, const std::string& about) const {
  if (lane.handler.queue.empty()) {
    const auto same = std::ranges::find(lane.waiting, about, &News::about);
    return same == lane.waiting.end() ? nullptr : &*same;
  }
  if (lane.waiting.empty() || lane.waiting.back().about != about) return nullptr;
  News& last = lane.waiting.back();
  const bool has_later = std::ranges::any_of(lanes_, [&](const auto& other) {
    return other->handler.queue == lane.handler.queue && !other->waiting.empty() &&
           other->waiting.back().number > last.number;
  });
  return has_later ? nullptr : &last;
}

// Drops the oldest.
void Handlers::drop_over_bound(Lane& lane) {
  if (lane.handler.of == Handler::Of::member) return;
  std::size_t kept = 0;
  std::size_t bytes = 0;
  for (; kept < std::min(lane.waiting.size(), waiting_max_); ++kept) {
    bytes += lane.waiting[lane.waiting.size() - 1 - kept].input.size();
    if (bytes > kWaitingBytesMax) break;
  }
  const std::size_t over = lane.waiting.size() - kept;
  lane.waiting.erase(lane.waiting.begin(), lane.waiting.begin() + static_cast<std::ptrdiff_t>(over));
  count_dropped(lane, over);
}

void Handlers::count_dropped(Lane& lane, std::size_t count) {
  if (count == 0) return;
  lane.dropped += count;
  figures_.dropped += count;
  if (Clock::now() < lane.warned + kWarningPause) return;
  lane.warned = Clock::now();
  tell_(HandlerWarning{lane.handler.run.front(), "missed updates (" + std::to_string(lane.dropped) +
                                                     " so far): more comes than it can handle in time"});
}

bool Handlers::is_first_in_queue(const Lane& lane) const {
  const News& next = lane.waiting.front();
  if (next.queue.empty()) return true;
  if (busy_queues_.contains(next.queue)) return false;
  bool stands_above = true;  // in the configuration
  for (const auto& other : lanes_) {
    if (other.get() == &lane) stands_above = false;
    if (other->handler.queue != lane.handler.queue) continue;
    for (const News& news : other->waiting) {
      if (news.number > next.number || (news.number == next.number && !stands_above)) break;
      if (news.queue == next.queue) return false;
    }
  }
  return true;
}

bool Handlers::can_run(const Lane& lane) const {
  const bool side_by_side = lane.handler.of == Handler::Of::query;
  return !lane.waiting.empty() && lane.running < (side_by_side ? std::max<std::size_t>(1, running_max_ / 4) : 1) &&
         is_first_in_queue(lane);
}

void Handlers::run_what_can() {
  std::size_t idle = 0;  // successive lanes with nothing to run
  while (!stopping_ && idle < lanes_.size() && running_.size() < running_max_) {
    const auto lane = lanes_[turn_++ % lanes_.size()];
    idle = can_run(*lane) ? 0 : idle + 1;
    if (idle == 0) run_next(lane);
  }
}

void Handlers::run_next(const std::shared_ptr<Lane>& lane) {
  News news = std::move(lane->waiting.front());
  lane->waiting.pop_front();
  if (news.until < Clock::now()) return count_dropped(*lane, 1);
  for (const auto& [name, line] : news.members) news.input += line;
  if (!news.members.empty()) {
    news.about += ": " + news.members.begin()->first;
    if (news.members.size() > 1) news.about += " and " + std::to_string(news.members.size() - 1) + " more";
  }
  news.members.clear();
  Job job{lane->handler.run, std::move(news.environment), std::move(news.input), lane->handler.timeout};
  job.keeps_children = lane->handler.keeps_children;
  job.environment.insert(self_.begin(), self_.end());
  job.environment.insert(environment_.begin(), environment_.end());
  const std::uint64_t number = ++started_;
  ++lane->running;
  if (!news.queue.empty()) busy_queues_.insert(news.queue);
  running_[number] = Program::start(loop_, starter_, std::move(job), [this, lane, number, news](Ended ended) {
    running_.erase(number);
    --lane->running;
    busy_queues_.erase(news.queue);
    on_end(lane->handler, news, std::move(ended));
  });
}

void Handlers::on_end(const Handler& handler, const News& news, Ended ended) {
  const std::string& program = handler.run.front();
  ++figures_.ended;
  figures_.failures += ended.well() ? 0u : 1u;
  figures_.late += ended.late ? 1u : 0u;
  figures_.took += ended.took;
  std::string output = std::exchange(ended.output, {});
  tell_(HandlerEnded{program, news.about, ended, shell_line_of(handler)});
  if (news.ticket && !news.ticket->answered && ended.well() && !output.empty())
    answer(program, news.ticket, std::move(output), ended.more_output);
  if (stopped_ && running_.empty()) return std::exchange(stopped_, nullptr)();
  run_what_can();
}

void Handlers::answer(const std::string& program, const std::shared_ptr<QueryTicket>& ticket, std::string output,
                      bool has_more) {
  const auto warn = [program](const Handlers& self, const std::string& why) {
    self.tell_(HandlerWarning{program, "gave an answer that nobody gets: " + why});
  };
  if (has_more) return warn(*this, "it is longer than " + std::to_string(kOutputBytesMax) + " bytes; answer less");
  ticket->answered = true;
  const std::uint64_t number = ticket->number();
  const auto on_taken = [warn, number, weak = weak_from_this(),
                         others = std::weak_ptr(ticket)](const Result<AnswerQuery::Answer>& taken) {
    const auto self = weak.lock();
    if (taken || !self) return;
    const Error& error = taken.error();
    warn(*self, error.cause + "; " + error.cure);
    if (error.code != Errc::too_large) return;
    // Another handler may still answer. If there is none, we report that no answer will come.
    if (const auto again = others.lock()) {
      again->answered = false;
    } else {
      self->cluster_.ask(AnswerQuery{number, std::nullopt});
    }
  };
  cluster_.ask(AnswerQuery{number, std::move(output)}, on_taken);
}

void Handlers::stop(Duration patience, std::function<void()> done) {
  stopping_ = true;
  for (const auto& lane : lanes_) count_dropped(*lane, std::exchange(lane->waiting, {}).size());
  if (running_.empty()) return done();
  stopped_ = std::move(done);
  for (const auto& [number, program] : running_) program->hurry(patience, kStopMercy);
}

std::vector<SavedNews> Handlers::take_waiting() {
  std::multimap<std::uint64_t, SavedNews> by_number;
  for (const auto& lane : lanes_) {
    if (lane->handler.of == Handler::Of::query || lane->handler.of == Handler::Of::leader) continue;
    const std::string handler = identity_of(lane->handler);
    for (News& news : std::exchange(lane->waiting, {})) {
      by_number.emplace(news.number, SavedNews{handler, std::move(news.about), std::move(news.environment),
                                               std::move(news.input), std::move(news.members)});
    }
  }
  std::vector<SavedNews> taken;
  for (auto& [number, news] : by_number) taken.push_back(std::move(news));
  return taken;
}

void Handlers::restore(std::vector<SavedNews> saved) {
  std::map<std::string, Lane*> by_identity;
  for (const auto& lane : lanes_) by_identity.emplace(identity_of(lane->handler), lane.get());
  for (SavedNews& news : saved) {
    const auto lane = by_identity.find(news.handler);
    if (lane == by_identity.end()) continue;
    ++heard_;
    push(*lane->second, News{std::move(news.about),
                             std::move(news.environment),
                             std::move(news.input),
                             std::move(news.lines),
                             false,
                             {}});
  }
  run_what_can();
  for (const auto& lane : lanes_) drop_over_bound(*lane);
}

HandlerFigures Handlers::figures() const {
  HandlerFigures figures = figures_;
  figures.running = running_.size();
  for (const auto& lane : lanes_) figures.waiting += lane->waiting.size();
  return figures;
}

}  // namespace hearsay::agent
