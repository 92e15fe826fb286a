#include "http/caller.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cstring>

#include "runtime/net/socket.h"

namespace hearsay::http {
namespace {

struct Question {
  nlmsghdr head{};
  inet_diag_req_v2 what{};
};

// Fills in one end of the connection for the question to the kernel.
void put_end(const sockaddr_storage& end, std::uint16_t& port, std::uint32_t (&address)[4]) {
  if (end.ss_family == AF_INET6) {
    const auto& v6 = reinterpret_cast<const sockaddr_in6&>(end);
    port = v6.sin6_port;
    std::memcpy(address, &v6.sin6_addr, sizeof v6.sin6_addr);
  } else {
    const auto& v4 = reinterpret_cast<const sockaddr_in&>(end);
    port = v4.sin_port;
    std::memcpy(address, &v4.sin_addr, sizeof v4.sin_addr);
  }
}

// Finds the socket on this machine with these ends, as seen from that socket.
std::optional<inet_diag_msg> find_socket(const sockaddr_storage& own, const sockaddr_storage& other) {
  const net::Fd diag(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_SOCK_DIAG));
  if (!diag.valid()) return std::nullopt;
  Question question;
  question.head.nlmsg_len = sizeof question;
  question.head.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  question.head.nlmsg_flags = NLM_F_REQUEST;
  question.what.sdiag_family = static_cast<std::uint8_t>(own.ss_family);
  question.what.sdiag_protocol = IPPROTO_TCP;
  question.what.idiag_states = ~0U;
  put_end(own, question.what.id.idiag_sport, question.what.id.idiag_src);
  put_end(other, question.what.id.idiag_dport, question.what.id.idiag_dst);
  if (own.ss_family == AF_INET6)
    question.what.id.idiag_if = reinterpret_cast<const sockaddr_in6&>(own).sin6_scope_id;
  question.what.id.idiag_cookie[0] = question.what.id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  if (::send(diag.get(), &question, sizeof question, 0) != sizeof question) return std::nullopt;
  // The kernel has answered when send() returns.
  std::array<char, 4096> answer{};
  const ssize_t got = ::recv(diag.get(), answer.data(), answer.size(), 0);
  nlmsghdr head{};
  inet_diag_msg found{};
  if (got < static_cast<ssize_t>(sizeof head + sizeof found)) return std::nullopt;
  std::memcpy(&head, answer.data(), sizeof head);
  std::memcpy(&found, answer.data() + sizeof head, sizeof found);
  if (head.nlmsg_type != SOCK_DIAG_BY_FAMILY) return std::nullopt;
  return found;
}

}  // namespace

std::optional<unsigned> user_behind(int socket) {
  sockaddr_storage here{};
  sockaddr_storage there{};
  socklen_t here_bytes = sizeof here;
  socklen_t there_bytes = sizeof there;
  if (::getsockname(socket, reinterpret_cast<sockaddr*>(&here), &here_bytes) != 0) return std::nullopt;
  if (here.ss_family == AF_UNIX) return ::geteuid();
  if (::getpeername(socket, reinterpret_cast<sockaddr*>(&there), &there_bytes) != 0) return std::nullopt;
  const auto found = find_socket(there, here);
  // If there is no such connection, the kernel returns the socket that listens on that port. And if the program has
  // closed its socket, the kernel reports root as the owner, and no inode.
  if (!found || found->idiag_state == TCP_LISTEN || found->idiag_inode == 0) return std::nullopt;
  return found->idiag_uid;
}

}  // namespace hearsay::http
