// File descriptors, system addresses, and binding with errors that name the cure.
//
// Asio only waits for readiness. The system calls are made here, in udp and in stream, on descriptors that are
// created non-blocking and close-on-exec.
#pragma once

#include <sys/socket.h>

#include <string>
#include <utility>

#include "hearsay/address.h"
#include "hearsay/node.h"
#include "hearsay/result.h"

namespace hearsay::net {

// Owns a descriptor, and closes it once.
class Fd {
 public:
  Fd() = default;
  explicit Fd(int fd) : fd_(fd) {}
  ~Fd();
  Fd(Fd&& other) noexcept : fd_(other.release()) {}
  Fd& operator=(Fd&& other) noexcept {
    std::swap(fd_, other.fd_);
    return *this;
  }
  bool valid() const { return fd_ >= 0; }
  int get() const { return fd_; }
  int release() { return std::exchange(fd_, -1); }

 private:
  int fd_ = -1;
};

// An address for system calls. `bytes` is 0 if a socket of this family cannot reach it.
struct SystemAddress {
  sockaddr_storage storage{};
  socklen_t bytes = 0;
  const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&storage); }
  sockaddr* get() { return reinterpret_cast<sockaddr*>(&storage); }
};

// The family of the socket that is bound to an address. An IPv6 socket on :: also carries IPv4.
struct Family {
  bool v6 = false;
  std::uint32_t link_scope = 0;  // for link-local addresses without an interface

  static Family of(const Address& bind) { return {!bind.is_v4(), bind.scope}; }
  bool reaches_v4(const Address& bind) const { return !v6 || bind.is_unspecified(); }
};

bool is_link_local(const Address& address);
SystemAddress to_system(const Address& address, const Family& family);
Address from_system(const sockaddr_storage& storage);
// The local end of a socket; invalid if the system does not say.
Address local_address(int fd);

// Makes close() reset this connection: unsent bytes are dropped, and the peer learns of it at once.
void reset_on_close(int fd);

// The system's text for an error, such as "Connection refused".
std::string system_message(int error);

// Who reported a failure: our own system when we sent or connected, or the network some time later.
enum class Said { at_once, later };
// What such an error says about the peer.
NetFault classify_errno(int error, Said said);

// Both sockets of a node: non-blocking, and bound to the same port.
struct Bound {
  Fd udp;
  Fd listener;
  Address address;  // with the port that was bound
};
// Errors: io, with the address and the cure. Port 0: the system chooses a port that is free for both.
Result<Bound> bind_both(const Address& bind);
// The system keeps a new connection until its first byte comes, for three seconds at most. Otherwise a peer that is
// slow between connect and write looks like a silent one, and a flood of those takes its place.
void accept_with_first_byte(int listener);
// Whether the system queues the network's error messages (ICMP) for this socket.
void keep_messages(int fd, bool keep);
// Opens a socket as udp needs it, with destination addresses and a large buffer. Public for tests.
Result<Fd> open_udp(const Address& bind);
Result<Fd> open_listener(const Address& bind);

}  // namespace hearsay::net
