// Sends records to the syslog of this machine (/dev/log), in the format of the C library (RFC 3164 without a host
// name).
//
// It has its own thread, so a daemon that hangs holds back neither the agent nor its other log
// (agent/log/background_writer.h). While there is no daemon, records are dropped and counted.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "agent/log/background_writer.h"
#include "hearsay/host.h"

namespace hearsay::agent {

inline constexpr const char* kSyslogPath = "/dev/log";

// The number of "daemon", "LOCAL0" and their like; none: there is no such facility.
std::optional<int> syslog_facility_of(std::string_view name);
bool is_syslog_tag(std::string_view tag);
int syslog_severity_of(LogLevel level);

// From any thread.
class Syslog {
 public:
  Syslog(int facility, const std::string& tag);

  // Never blocks. Escapes control characters, and cuts lines at 8000 bytes.
  void write(LogLevel level, std::string_view line) { writer_.write(format_.record(level, line)); }
  std::uint64_t dropped() const { return writer_.dropped(); }

 private:
  struct Format {
    std::string record(LogLevel level, std::string_view line) const;
    int facility = 0;
    std::string sender;  // "hearsay[1234]"
  };
  const Format format_;
  BackgroundWriter writer_;
};

}  // namespace hearsay::agent
