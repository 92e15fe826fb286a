#include "agent/log/syslog.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <ctime>
#include <format>
#include <iterator>
#include <memory>
#include <utility>

#include "api/text.h"
#include "base/ascii.h"
#include "dns/name.h"
#include "runtime/net/socket.h"

namespace hearsay::agent {
namespace {

// rsyslog takes 8 KiB by default.
constexpr std::size_t kSyslogLineBytesMax = 8000;
constexpr std::size_t kSyslogTagBytesMax = 32;

constexpr std::pair<std::string_view, int> kSyslogFacilities[] = {
    {"kern", 0},      {"user", 1},    {"mail", 2},    {"daemon", 3},  {"auth", 4},
    {"syslog", 5},    {"lpr", 6},     {"news", 7},    {"uucp", 8},    {"cron", 9},
    {"authpriv", 10}, {"ftp", 11},    {"local0", 16}, {"local1", 17}, {"local2", 18},
    {"local3", 19},   {"local4", 20}, {"local5", 21}, {"local6", 22}, {"local7", 23}};

// The connection to the daemon. Its calls block.
class SyslogSocket {
 public:
  // The second attempt reaches a daemon that has restarted.
  bool send(std::string_view record) { return send_all(record) || (connect() && send_all(record)); }

 private:
  bool connect() {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    std::ranges::copy(std::string_view(kSyslogPath), std::begin(address.sun_path));
    for (const int type : {SOCK_DGRAM, SOCK_STREAM}) {
      fd_ = net::Fd(::socket(AF_UNIX, type | SOCK_CLOEXEC, 0));
      if (::connect(fd_.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) return true;
    }
    fd_ = net::Fd();
    return false;
  }

  bool send_all(std::string_view bytes) const {
    while (fd_.valid() && !bytes.empty()) {
      const ssize_t sent = ::send(fd_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (sent < 0 && errno == EINTR) continue;
      if (sent <= 0) return false;
      bytes.remove_prefix(static_cast<std::size_t>(sent));
    }
    return bytes.empty();
  }

  net::Fd fd_;
};

}  // namespace

std::optional<int> syslog_facility_of(std::string_view name) {
  const std::string wanted = base::lower_case(name);
  for (const auto& [known, number] : kSyslogFacilities) {
    if (known == wanted) return number;
  }
  return std::nullopt;
}

bool is_syslog_tag(std::string_view tag) { return tag.size() <= kSyslogTagBytesMax && dns::is_host_name(tag); }

int syslog_severity_of(LogLevel level) {
  return level == LogLevel::error ? 3 : level == LogLevel::warning ? 4 : level == LogLevel::info ? 6 : 7;
}

std::string Syslog::Format::record(LogLevel level, std::string_view line) const {
  const std::time_t now = std::time(nullptr);
  std::tm local{};
  ::localtime_r(&now, &local);
  char time[32];
  const std::size_t bytes = std::strftime(time, sizeof time, "%b %e %H:%M:%S", &local);
  return std::format("<{}>{} {}: {}\n", 8 * facility + syslog_severity_of(level), std::string_view(time, bytes),
                     sender, api::printable(line.substr(0, kSyslogLineBytesMax)));
}

Syslog::Syslog(int facility, const std::string& tag)
    : format_{facility, std::format("{}[{}]", tag, ::getpid())},
      writer_([socket = std::make_shared<SyslogSocket>()](std::string_view record) { return socket->send(record); },
              [format = format_](std::uint64_t dropped) {
                return format.record(LogLevel::warning,
                                     (dropped == 1 ? "1 line is" : std::format("{} lines are", dropped)) +
                                         " missing here: syslog was away, or too slow");
              }) {}

}  // namespace hearsay::agent
