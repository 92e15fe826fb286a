#include "agent/log/log.h"

#include <sys/stat.h>
#include <unistd.h>

#include <boost/json/serialize.hpp>
#include <boost/json/string_view.hpp>
#include <cstdlib>
#include <format>
#include <optional>
#include <utility>
#include <variant>

#include "agent/handlers/notices.h"
#include "api/text.h"
#include "hearsay/files.h"
#include "hearsay/identity.h"
#include "hearsay/leader.h"
#include "hearsay/rollouts.h"
#include "hearsay/zones.h"
#include "http/json.h"

namespace hearsay::agent {
namespace {

bool is_terminal_with_colours(int fd) {
  const char* kind = std::getenv("TERM");
  const char* no_colour = std::getenv("NO_COLOR");
  return ::isatty(fd) != 0 && kind != nullptr && std::string_view(kind) != "dumb" &&
         (no_colour == nullptr || *no_colour == '\0');
}

std::string_view colour_of(LogLevel level) {
  switch (level) {
    case LogLevel::debug:
      return "\x1b[36m";
    case LogLevel::info:
      return "\x1b[32m";
    case LogLevel::warning:
      return "\x1b[33m\x1b[1m";
    case LogLevel::error:
      return "\x1b[31m\x1b[1m";
  }
  return "";
}

bool are_same_file(int a, int b) {
  struct stat first{};
  struct stat second{};
  return ::fstat(a, &first) == 0 && ::fstat(b, &second) == 0 && first.st_dev == second.st_dev &&
         first.st_ino == second.st_ino;
}

// systemd names the stream that it has connected to the journal. A shell in between may have redirected ours.
bool is_journal(int fd) {
  const char* stream = std::getenv("JOURNAL_STREAM");
  struct stat file{};
  return stream != nullptr && ::fstat(fd, &file) == 0 && stream == std::format("{}:{}", file.st_dev, file.st_ino);
}

// The journal takes syslog's priority from the start of a line, and adds the time itself.
std::string for_journal(std::string_view record, LogFormat format, LogLevel level) {
  if (format == LogFormat::text) record.remove_prefix(record.find(' ') + 1);
  return std::format("<{}>{}", syslog_severity_of(level), record);
}

// Colours the level in a text record.
std::string in_colour(std::string record, LogLevel level) {
  const std::size_t begin = record.find(' ') + 1;
  record.insert(record.find(' ', begin), "\x1b[0m");
  return record.insert(begin, colour_of(level));
}

LogLevel warning_if(bool needs_attention) { return needs_attention ? LogLevel::warning : LogLevel::info; }

// None: it is not about members, links or keys.
std::optional<LogLevel> level_of_membership(const Notice& notice) {
  if (const auto* change = std::get_if<MemberChange>(&notice.body))
    return warning_if(change->what == MemberChange::What::failed || change->what == MemberChange::What::suspected);
  if (const auto* link = std::get_if<LinkChange>(&notice.body))
    return warning_if(link->what == LinkChange::What::broken);
  if (const auto* catch_up = std::get_if<CatchUp>(&notice.body))
    return warning_if(catch_up->stage == CatchUp::Stage::given_up);
  if (std::holds_alternative<KeysChanged>(notice.body)) return LogLevel::info;
  // Every member answers a change of keys, so only the failures are worth a line each.
  if (const auto* answer = std::get_if<KeyAnswer>(&notice.body))
    return answer->result == KeyAnswer::Result::done ? LogLevel::debug : LogLevel::warning;
  if (std::holds_alternative<Defunct>(notice.body)) return LogLevel::error;
  return std::nullopt;
}

// The few reports of features that an operator should see. None: it is another notice.
std::optional<LogLevel> level_of_feature(const Notice& notice) {
  if (const auto* ended = notice.as<HandlerEnded>()) return warning_if(!ended->ended.well());
  if (notice.as<HandlerWarning>() != nullptr) return LogLevel::warning;
  if (notice.as<FileArrived>() != nullptr) return LogLevel::info;
  if (const auto* changed = notice.as<IdentityChanged>()) return warning_if(changed->identity.revoked);
  if (const auto* changed = notice.as<RolloutChanged>())
    return warning_if(changed->rollout.state == Rollout::State::halted);
  if (const auto* zone = notice.as<ZoneChanged>()) return warning_if(zone->cut_off);
  if (const auto* changed = notice.as<LeaderChanged>())
    return warning_if(!changed->leader.leads() || !changed->leader.rival.empty());
  return std::nullopt;
}

// Answers reach their caller anyway, and the other reports come with every write or event.
bool is_routine(const Notice& notice) {
  return std::holds_alternative<CommandDone>(notice.body) || std::holds_alternative<Explanation>(notice.body) ||
         std::holds_alternative<PartOfAnswer>(notice.body) || std::holds_alternative<ServiceReport>(notice.body);
}

}  // namespace

std::string format_record(LogFormat format, WallTime time, LogLevel level, std::string_view line) {
  if (format == LogFormat::json) {
    return std::format(R"({{"time":"{}","level":"{}","line":{}}})", api::time_text(time), name_of(level),
                       boost::json::serialize(boost::json::string_view(http::clean_text(line))));
  }
  return std::format("{} {:<7} {}", api::time_text(time), name_of(level), api::printable(line));
}

void LogFigures::fields(Fields& to) const {
  to.number("dropped_total", dropped, "lines of the log that were dropped, because nobody read it for too long");
}

std::string LogFigures::line() const { return std::to_string(dropped) + " lines of the log were dropped"; }

Log::Log(LogLevel level, LogFormat format)
    : format_(format),
      colour_(format == LogFormat::text && is_terminal_with_colours(STDERR_FILENO)),
      journal_(is_journal(STDERR_FILENO)),
      level_(level),
      errors_(STDERR_FILENO, [format, journal = journal_](std::uint64_t dropped) {
        const std::string lines = dropped == 1 ? "1 line is" : std::to_string(dropped) + " lines are";
        const std::string record =
            format_record(format, api::wall_now(), LogLevel::warning,
                          lines + " missing here: nobody read this log, or it could not be written");
        return (journal ? for_journal(record, format, LogLevel::warning) : record) + "\n";
      }) {}

void Log::set_listener(Listener listener) {
  const std::lock_guard lock(listener_mutex_);
  listener_ = std::move(listener);
}

void Log::write(LogLevel level, std::string_view line) {
  if (const std::lock_guard lock(listener_mutex_); listener_) listener_(level, line);
  if (level < level_) return;
  if (syslog_) syslog_->write(level, line);
  std::string record = format_record(format_, api::wall_now(), level, line);
  if (colour_) record = in_colour(std::move(record), level);
  if (journal_) record = for_journal(record, format_, level);
  errors_.write(std::move(record) + "\n");
}

void Log::print(std::string text) {
  if (are_same_file(STDOUT_FILENO, STDERR_FILENO)) return errors_.write(std::move(text));
  if (!output_) output_.emplace(STDOUT_FILENO, [](std::uint64_t) { return std::string(); });
  output_->write(std::move(text));
}

LogLevel level_of(const Notice& notice) {
  if (const auto level = level_of_membership(notice)) return *level;
  if (const auto level = level_of_feature(notice)) return *level;
  return is_routine(notice) ? LogLevel::debug : LogLevel::warning;
}

}  // namespace hearsay::agent
