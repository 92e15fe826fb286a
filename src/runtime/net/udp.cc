#include "runtime/net/udp.h"

#include <linux/errqueue.h>
#include <netinet/in.h>

#include <array>
#include <boost/asio/post.hpp>
#include <cerrno>
#include <cstring>
#include <optional>
#include <vector>

#include "base/check.h"
#include "base/scratch.h"
#include "runtime/net/read_buffer.h"

namespace hearsay::net {
namespace {

constexpr std::size_t kControlBytes = CMSG_SPACE(sizeof(in6_pktinfo));
struct alignas(cmsghdr) Control {
  std::array<char, kControlBytes> bytes;
};

// Room for the error of a returned datagram, and the address that it was sent from.
constexpr std::size_t kReturnedBytes =
    CMSG_SPACE(sizeof(sock_extended_err) + sizeof(sockaddr_in6)) + CMSG_SPACE(sizeof(in6_pktinfo));

// The address of this machine that a datagram was sent to. Never a multicast address, because answers are sent from
// it. For a returned datagram, the address that it was sent from.
Address own_address_of(msghdr& header, bool came_back = false) {
  for (cmsghdr* part = CMSG_FIRSTHDR(&header); part != nullptr; part = CMSG_NXTHDR(&header, part)) {
    if (part->cmsg_level == IPPROTO_IP && part->cmsg_type == IP_PKTINFO) {
      in_pktinfo info;
      std::memcpy(&info, CMSG_DATA(part), sizeof info);
      return Address::from_ip(
          {reinterpret_cast<const std::uint8_t*>(came_back ? &info.ipi_addr : &info.ipi_spec_dst), 4}, 0);
    }
    if (part->cmsg_level == IPPROTO_IPV6 && part->cmsg_type == IPV6_PKTINFO) {
      in6_pktinfo info;
      std::memcpy(&info, CMSG_DATA(part), sizeof info);
      if (IN6_IS_ADDR_MULTICAST(&info.ipi6_addr)) return {};
      Address to = Address::from_ip({info.ipi6_addr.s6_addr, 16}, 0);
      if (!to.is_v4() && is_link_local(to)) to.scope = info.ipi6_ifindex;
      return to;
    }
  }
  return {};
}

// Why a datagram to this address was returned. None if our own system refused it, because send() reported that.
std::optional<NetFault> error_in(msghdr& header, const Address& to) {
  for (cmsghdr* part = CMSG_FIRSTHDR(&header); part != nullptr; part = CMSG_NXTHDR(&header, part)) {
    const bool v4 = part->cmsg_level == IPPROTO_IP && part->cmsg_type == IP_RECVERR;
    const bool v6 = part->cmsg_level == IPPROTO_IPV6 && part->cmsg_type == IPV6_RECVERR;
    if (!v4 && !v6) continue;
    sock_extended_err said;
    std::memcpy(&said, CMSG_DATA(part), sizeof said);
    if (said.ee_origin == SO_EE_ORIGIN_LOCAL) return std::nullopt;
    sockaddr_storage sayer{};
    std::memcpy(&sayer, CMSG_DATA(part) + sizeof said, v6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in));
    const NetFault error = classify_errno(static_cast<int>(said.ee_errno), Said::later);
    // If a firewall on the way refuses, that says nothing about the machine's processes.
    return error == NetFault::refused && !same_ip(from_system(sayer), to) ? NetFault::unreachable : error;
  }
  return std::nullopt;
}

mmsghdr header_of(iovec& bytes, void* address, socklen_t address_bytes) {
  mmsghdr header{};
  header.msg_hdr.msg_iov = &bytes;
  header.msg_hdr.msg_iovlen = 1;
  header.msg_hdr.msg_name = address;
  header.msg_hdr.msg_namelen = address_bytes;
  return header;
}

// Sets the source address of a datagram in `control`.
void set_source(msghdr& header, Control& control, const SystemAddress& source) {
  const bool v6 = source.storage.ss_family == AF_INET6;
  control.bytes.fill(0);
  header.msg_control = control.bytes.data();
  header.msg_controllen = v6 ? CMSG_SPACE(sizeof(in6_pktinfo)) : CMSG_SPACE(sizeof(in_pktinfo));
  cmsghdr* part = CMSG_FIRSTHDR(&header);
  if (v6) {
    in6_pktinfo info{};
    sockaddr_in6 address;
    std::memcpy(&address, &source.storage, sizeof address);
    info.ipi6_addr = address.sin6_addr;
    info.ipi6_ifindex = address.sin6_scope_id;
    part->cmsg_level = IPPROTO_IPV6;
    part->cmsg_type = IPV6_PKTINFO;
    part->cmsg_len = CMSG_LEN(sizeof info);
    std::memcpy(CMSG_DATA(part), &info, sizeof info);
  } else {
    in_pktinfo info{};
    sockaddr_in address;
    std::memcpy(&address, &source.storage, sizeof address);
    info.ipi_spec_dst = address.sin_addr;
    part->cmsg_level = IPPROTO_IP;
    part->cmsg_type = IP_PKTINFO;
    part->cmsg_len = CMSG_LEN(sizeof info);
    std::memcpy(CMSG_DATA(part), &info, sizeof info);
  }
}

}  // namespace

Udp::Udp(asio::io_context& loop, Fd fd, const Address& bind, DatagramHandler& handler, SocketCounters& counters,
         std::size_t datagram_bytes_max)
    : loop_(loop),
      socket_(loop, fd.release()),
      pause_(loop),
      family_(Family::of(bind)),
      handler_(&handler),
      counters_(counters),
      datagram_bytes_max_(datagram_bytes_max) {
  CHECK(kBatch * datagram_bytes_max <= ReadBuffer::kBytes);
}

Udp::~Udp() = default;

void Udp::start() { wait(); }

void Udp::close() {
  if (closed_) return;
  closed_ = true;
  transmit();  // sends a node's last messages
  boost::system::error_code ignored;
  socket_.close(ignored);
  pause_.cancel();
}

void Udp::wait() {
  if (closed_) return;
  socket_.async_wait(asio::posix::stream_descriptor::wait_read,
                     [self = shared_from_this()](const boost::system::error_code& error) {
                       if (self->closed_ || error == asio::error::operation_aborted) return;
                       const auto errors_before = self->counters_.receive_errors;
                       self->drain(kWakeMax);
                       if (error || self->counters_.receive_errors != errors_before) {
                         self->wait_after_error();
                       } else {
                         self->backoff_.reset();
                         self->wait();
                       }
                     });
}

void Udp::wait_after_error() {
  if (closed_) return;
  pause_.expires_after(backoff_.next());
  pause_.async_wait([self = shared_from_this()](const boost::system::error_code&) { self->wait(); });
}

std::size_t Udp::drain(std::size_t datagrams_max) {
  if (closed_ || will_flush_) return 0;
  will_flush_ = true;
  std::size_t taken = 0;
  while (taken < datagrams_max && receive_batch(taken)) {
  }
  // A returned datagram fails one call, and wakes the loop until it is read.
  if (std::exchange(call_failed_, false) || taken == 0) {
    for (std::size_t i = 0; i < kReturnedMax && hear_returned(); ++i) {
    }
  }
  will_flush_ = false;
  if (!queued_.empty()) flush();
  return taken;
}

// Handles one returned datagram. False: there is none, or the socket was closed meanwhile.
bool Udp::hear_returned() {
  sockaddr_storage to{};
  alignas(cmsghdr) std::array<char, kReturnedBytes> control;
  msghdr header{};
  header.msg_name = &to;
  header.msg_namelen = sizeof to;
  header.msg_control = control.data();
  header.msg_controllen = control.size();
  if (closed_ || ::recvmsg(socket_.native_handle(), &header, MSG_ERRQUEUE | MSG_DONTWAIT) < 0) return false;
  const Address receiver = from_system(to);
  if (const auto error = error_in(header, receiver)) {
    handler_->on_send_failed(own_address_of(header, true), receiver, *error);
  }
  return !closed_;
}

// False: nothing is left, or the socket was closed meanwhile.
bool Udp::receive_batch(std::size_t& taken) {
  if (closed_) return false;
  const ReadBuffer buffer;
  std::array<mmsghdr, kBatch> headers;
  std::array<iovec, kBatch> parts;
  std::array<sockaddr_storage, kBatch> senders;
  std::array<Control, kBatch> controls;
  for (std::size_t i = 0; i < kBatch; ++i) {
    parts[i] = {buffer.data() + i * datagram_bytes_max_, datagram_bytes_max_};
    headers[i] = header_of(parts[i], &senders[i], sizeof senders[i]);
    headers[i].msg_hdr.msg_control = controls[i].bytes.data();
    headers[i].msg_hdr.msg_controllen = kControlBytes;
  }
  int got = -1;
  for (int attempt = 0; got < 0; ++attempt) {
    if (attempt == kAttempts) {
      ++counters_.receive_errors;
      return false;
    }
    got = ::recvmmsg(socket_.native_handle(), headers.data(), kBatch, MSG_DONTWAIT, nullptr);
    if (got < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) return false;
    call_failed_ |= got < 0;
  }
  const auto count = static_cast<std::size_t>(got);
  taken += count;
  for (std::size_t i = 0; i < count && !closed_; ++i) {
    msghdr& header = headers[i].msg_hdr;
    if ((header.msg_flags & MSG_TRUNC) != 0) {
      ++counters_.datagrams_truncated;
      continue;
    }
    const auto* begin = buffer.data() + i * datagram_bytes_max_;
    handler_->on_datagram(own_address_of(header), from_system(senders[i]), {begin, headers[i].msg_len});
  }
  return count == kBatch && !closed_;
}

void Udp::send(const Address& from, const Address& to, ByteView bytes) {
  if (closed_) return;
  if (to_system(to, family_).bytes == 0 || bytes.size() > kDatagramBytesMax) {
    ++counters_.datagrams_unsent;
    refused_.push_back({from, to, NetFault::own});
    request_flush();
    return;
  }
  if (queued_.size() == kBatch) transmit();
  queued_.push_back({from, to, bytes.size()});
  queued_bytes_.insert(queued_bytes_.end(), bytes.begin(), bytes.end());
  if (!will_flush_) request_flush();
}

void Udp::request_flush() {
  if (flush_requested_ || closed_) return;
  flush_requested_ = true;
  asio::post(loop_, [self = shared_from_this()] {
    self->flush_requested_ = false;
    self->flush();
  });
}

void Udp::flush() {
  if (closed_) return;
  transmit();
  // Reporting a failure may cause more sends. They and their failures wait for the next turn of the loop.
  for (const Unsent& unsent : std::exchange(refused_, {})) {
    if (closed_) return;
    handler_->on_send_failed(unsent.from, unsent.to, unsent.error);
  }
}

void Udp::transmit() {
  std::array<mmsghdr, kBatch> headers;
  std::array<iovec, kBatch> parts;
  std::array<SystemAddress, kBatch> receivers;
  std::array<Control, kBatch> controls;
  std::uint8_t* next = queued_bytes_.data();
  for (std::size_t i = 0; i < queued_.size(); next += queued_[i++].bytes) {
    parts[i] = {next, queued_[i].bytes};
    receivers[i] = to_system(queued_[i].to, family_);
    headers[i] = header_of(parts[i], receivers[i].get(), receivers[i].bytes);
    if (queued_[i].from.valid()) set_source(headers[i].msg_hdr, controls[i], to_system(queued_[i].from, family_));
  }
  std::size_t sent = 0;
  int attempts = 0;  // for the first unsent datagram
  while (sent < queued_.size()) {
    const int done = ::sendmmsg(socket_.native_handle(), &headers[sent],
                                static_cast<unsigned>(queued_.size() - sent), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (done > 0) {
      sent += static_cast<std::size_t>(done);
      attempts = 0;
      continue;
    }
    const int error = errno;
    call_failed_ = true;
    if (error != EAGAIN && error != EWOULDBLOCK && ++attempts < kAttempts) continue;
    // The error belongs to the first unsent datagram. A full send buffer counts as loss, which the protocol
    // tolerates. A queue here would only delay its probes.
    ++counters_.datagrams_unsent;
    refused_.push_back({queued_[sent].from, queued_[sent].to, classify_errno(error, Said::at_once)});
    ++sent;
    attempts = 0;
  }
  queued_.clear();
  base::recycle(queued_bytes_);
  if (!refused_.empty()) request_flush();
}

}  // namespace hearsay::net
