#include "agent/serf/rpc/streams.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <ctime>
#include <set>
#include <utility>

#include "agent/handlers/serf_script.h"
#include "api/text.h"
#include "hearsay/events.h"
#include "rpc/response.h"

namespace hearsay::agent::serf_rpc {
namespace {

constexpr std::size_t kStreamsPerClientMax = 64;
// Half of the queries that a node keeps open. So clients that never answer leave room for the handlers.
constexpr std::size_t kOpenQueriesMax = kQueriesMax / 2;
constexpr std::size_t kRecentLines = 512;  // as in Serf
constexpr std::size_t kMonitorLineBytesMax = 1024;
constexpr std::array<std::pair<std::string_view, LogLevel>, 5> kSerfLevels{{{"DEBUG", LogLevel::debug},
                                                                            {"INFO", LogLevel::info},
                                                                            {"WARN", LogLevel::warning},
                                                                            {"ERR", LogLevel::error},
                                                                            {"TRACE", LogLevel::debug}}};

// "2026/03/01 12:00:00 [INFO] agent: ..."
std::string serf_log_line(LogLevel level, WallTime time, std::string_view line) {
  const std::time_t seconds = time.time_since_epoch() / std::chrono::seconds(1);
  std::tm local{};
  ::localtime_r(&seconds, &local);
  std::array<char, 32> stamp{};
  const std::size_t size = std::strftime(stamp.data(), stamp.size(), "%Y/%m/%d %H:%M:%S", &local);
  const auto word = std::ranges::find_if(kSerfLevels, [&](const auto& entry) { return entry.second == level; });
  return std::string(stamp.data(), size) + " [" + std::string(word->first) +
         "] agent: " + api::printable(line.substr(0, kMonitorLineBytesMax));
}

}  // namespace

void Streams::run(const rpc::Client& client, std::uint64_t seq, const rpc::Stream& request) {
  auto filter = StreamFilter::read(request.filter);
  if (!filter) return client->respond("Invalid event filter");
  auto& streams = subscribers_[client].streams;
  if (streams.contains(seq)) return client->respond("Stream with given sequence exists");
  if (streams.size() >= kStreamsPerClientMax)
    return client->respond("this connection has " + std::to_string(streams.size()) + " streams already; stop one");
  streams.emplace(seq, *std::move(filter));
  take_queries();
  client->respond();
}

void Streams::run(const rpc::Client& client, std::uint64_t seq, const rpc::Monitor& request) {
  std::string word = request.level.substr(0, 40);
  for (char& c : word) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  const auto level = std::ranges::find_if(kSerfLevels, [&](const auto& entry) { return entry.first == word; });
  if (level == kSerfLevels.end()) return client->respond("Unknown log level: " + word);
  auto& monitor = subscribers_[client].monitor;
  if (monitor) return client->respond("Monitor already exists");
  monitor = Monitor{seq, level->second};
  client->respond();
  for (const LogLine& line : recent_) {
    if (line.level >= level->second) client->push(seq, rpc::encode_log_line(line.text));
  }
}

void Streams::run(const rpc::Client& client, std::uint64_t /*seq*/, const rpc::Stop& request) {
  if (const auto found = subscribers_.find(client); found != subscribers_.end()) {
    Subscriber& subscriber = found->second;
    subscriber.streams.erase(request.seq);
    if (subscriber.monitor && subscriber.monitor->seq == request.seq) subscriber.monitor.reset();
    if (subscriber.streams.empty() && !subscriber.monitor) subscribers_.erase(found);
    take_queries();
  }
  client->respond();
}

void Streams::run(const rpc::Client& client, std::uint64_t /*seq*/, const rpc::Respond& request) {
  const auto query = std::ranges::find(open_, request.id, &OpenQuery::id);
  if (query == open_.end() || query->until < Clock::now()) return client->respond("No pending queries matching ID");
  if (std::exchange(query->ticket->answered, true)) return client->respond("response already sent");
  cluster_.ask(AnswerQuery{query->ticket->number(), request.payload},
               [client, weak = std::weak_ptr(query->ticket)](const Result<AnswerQuery::Answer>& taken) {
                 if (taken) return client->respond();
                 if (const auto ticket = weak.lock(); ticket && taken.error().code == Errc::too_large)
                   ticket->answered = false;
                 client->respond(describe(taken.error()));
               });
}

std::optional<std::string> Streams::name_of_query(std::uint64_t id) const {
  const auto query = std::ranges::find(open_, id, &OpenQuery::id);
  return query == open_.end() ? std::nullopt : std::optional(query->name);
}

void Streams::on_closed(const rpc::Client& client) {
  if (subscribers_.erase(client) != 0) take_queries();
}

void Streams::take_queries() {
  std::set<std::string> names;
  for (const auto& [client, subscriber] : subscribers_) {
    for (const auto& [seq, filter] : subscriber.streams) filter.add_queries(names);
  }
  desk_.take(QueryDesk::Taker::serf_rpc, std::move(names));
}

bool Streams::push(std::string_view event, std::string_view name, const std::function<Bytes()>& encode) {
  Bytes record;
  for (const auto& [client, subscriber] : subscribers_) {
    for (const auto& [seq, filter] : subscriber.streams) {
      if (!filter.takes(event, name)) continue;
      if (record.empty()) record = encode();
      client->push(seq, record);
    }
  }
  return !record.empty();
}

void Streams::on_notice(const Notice& notice) {
  if (const auto* event = notice.as<UserEvent>()) {
    push("user", event->name, [&] { return rpc::encode_user_event(*event); });
  } else if (const auto* query = notice.as<QueryAsked>()) {
    on_query(*query);
  } else if (const auto* change = notice.as<MemberChange>()) {
    const std::string_view word = word_of(change->what);
    if (word.empty() || change->what == MemberChange::What::restarted) return;
    const std::string kind = "member-" + std::string(word);
    push(kind, {}, [&] { return rpc::encode_member_event(kind, change->member); });
  }
}

void Streams::on_query(const QueryAsked& query) {
  if (!push("query", query.name, [&] { return rpc::encode_query_event(++queries_, query); })) return;
  if (query.ticket == 0) return;
  std::erase_if(open_, [](const OpenQuery& open) { return open.ticket->answered || open.until < Clock::now(); });
  if (open_.size() >= kOpenQueriesMax) open_.pop_front();
  open_.push_back({queries_, desk_.ticket(query.ticket), Clock::now() + query.patience, query.name});
}

void Streams::on_log(LogLevel level, WallTime time, std::string_view line) {
  if (recent_.size() == kRecentLines) recent_.pop_front();
  recent_.push_back({level, serf_log_line(level, time, line)});
  for (const auto& [client, subscriber] : subscribers_) {
    if (subscriber.monitor && level >= subscriber.monitor->level)
      client->push(subscriber.monitor->seq, rpc::encode_log_line(recent_.back().text));
  }
}

}  // namespace hearsay::agent::serf_rpc
