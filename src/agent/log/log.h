// The agent's log: one line per record on stderr, as text for people or as JSON for collectors. Logging never waits
// for a slow reader (agent/log/background_writer.h).
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "agent/config/config.h"
#include "agent/log/background_writer.h"
#include "agent/log/syslog.h"
#include "hearsay/notice.h"
#include "hearsay/service.h"
#include "hearsay/time.h"

namespace hearsay::agent {

// One record without its newline. Escapes control characters, because peers choose their names and tags, and must
// not forge records or control a terminal.
std::string format_record(LogFormat format, WallTime time, LogLevel level, std::string_view line);

struct LogFigures {
  static constexpr std::string_view kKind = "log";
  void fields(Fields& to) const;
  std::string line() const;

  std::uint64_t dropped = 0;
};

// From any thread. The destructor waits up to two seconds until all records are written.
class Log {
 public:
  Log(LogLevel level, LogFormat format);

  // Sends later records to syslog as well. REQUIRES: no other thread uses this log yet.
  void add_syslog(int facility, const std::string& tag) { syslog_.emplace(facility, tag); }
  void set_level(LogLevel level) { level_ = level; }
  void write(LogLevel level, std::string_view line);
  void debug(std::string_view line) { write(LogLevel::debug, line); }
  void info(std::string_view line) { write(LogLevel::info, line); }
  void warning(std::string_view line) { write(LogLevel::warning, line); }
  void error(std::string_view line) { write(LogLevel::error, line); }
  // Prints text for people unchanged to standard output. On a terminal, it comes before later log lines.
  void print(std::string text);

  // Also gets every record, whatever its level, on the thread that writes it. It must not log. Null: nobody.
  using Listener = std::function<void(LogLevel, std::string_view line)>;
  void set_listener(Listener listener);

  LogFigures figures() const { return {errors_.dropped() + (syslog_ ? syslog_->dropped() : 0)}; }

 private:
  const LogFormat format_;
  const bool colour_;
  const bool journal_;
  std::atomic<LogLevel> level_;
  std::mutex listener_mutex_;
  Listener listener_;
  BackgroundWriter errors_;
  std::optional<BackgroundWriter> output_;  // only if standard output is another file
  std::optional<Syslog> syslog_;
};

// The log level of a notice.
LogLevel level_of(const Notice& notice);

}  // namespace hearsay::agent
