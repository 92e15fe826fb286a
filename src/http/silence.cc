#include "http/silence.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace hearsay::http {
namespace {

constexpr int kAskAfterSeconds = 5;
constexpr int kAskEverySeconds = 3;
constexpr int kUnansweredMax = 3;
constexpr std::chrono::seconds kSilenceMax{10};
// Acknowledgements arrive sooner on all but the slowest links.
constexpr std::chrono::seconds kAnswerMax{2};

}  // namespace

std::optional<TcpActivity> signs_of(int socket) {
  tcp_info info{};
  socklen_t bytes = sizeof info;
  if (::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &bytes) != 0) return std::nullopt;
  return TcpActivity{std::chrono::milliseconds(info.tcpi_last_ack_recv),
                     std::chrono::milliseconds(info.tcpi_last_data_sent), info.tcpi_probes};
}

bool is_gone(const TcpActivity& signs) {
  if (signs.since_heard < kSilenceMax) return false;
  // A client that was heard after the last data has received it. One unanswered probe may still be on its way.
  return signs.probes > 1 || (signs.since_sent > kAnswerMax && signs.since_heard > signs.since_sent + kAnswerMax);
}

void ask_when_silent(int socket) {
  const auto set = [socket](int level, int option, int value) {
    ::setsockopt(socket, level, option, &value, sizeof value);
  };
  set(IPPROTO_TCP, TCP_KEEPIDLE, kAskAfterSeconds);
  set(IPPROTO_TCP, TCP_KEEPINTVL, kAskEverySeconds);
  set(IPPROTO_TCP, TCP_KEEPCNT, kUnansweredMax);
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
}

}  // namespace hearsay::http
