// For tests: blocking clients of a DNS server on this machine. Nothing is waited for longer than 10 seconds.
#pragma once

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/time.h>

#include "dns/answer_test.h"
#include "runtime/net/socket.h"

namespace hearsay::dns {

class TestClient {
 public:
  TestClient(Transport transport, const Address& server)
      : transport_(transport),
        fd_(::socket(server.is_v4() ? AF_INET : AF_INET6, transport == Transport::stream ? SOCK_STREAM : SOCK_DGRAM,
                     0)) {
    const timeval patience{10, 0};
    ::setsockopt(fd_.get(), SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    const auto to = net::to_system(server, net::Family::of(server));
    EXPECT_EQ(::connect(fd_.get(), to.get(), to.bytes), 0);
  }

  void send_raw(ByteView bytes) const {
    EXPECT_EQ(::send(fd_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL), static_cast<ssize_t>(bytes.size()));
  }
  void send(const Bytes& message) const { send_raw(transport_ == Transport::stream ? framed(message) : message); }
  // Empty: the server closed the connection.
  Bytes receive() const {
    Bytes message(kStreamBytesMax);
    if (transport_ == Transport::stream) {
      Bytes length(2);
      if (!read_all(length)) return {};
      message.resize(base::load_big<std::uint16_t>(length.data()));
      EXPECT_TRUE(read_all(message));
      return message;
    }
    const auto bytes = ::recv(fd_.get(), message.data(), message.size(), 0);
    EXPECT_GE(bytes, 0);
    message.resize(static_cast<std::size_t>(std::max<ssize_t>(bytes, 0)));
    return message;
  }
  AnswerText ask(const Bytes& message) const {
    send(message);
    return read_answer(receive());
  }
  int fd() const { return fd_.get(); }

  static Bytes framed(const Bytes& message) {
    Bytes out;
    base::ByteWriter writer(out);
    writer.u16(static_cast<std::uint16_t>(message.size()));
    writer.raw(ByteView(message));
    return out;
  }

 private:
  bool read_all(Bytes& out) const {
    return ::recv(fd_.get(), out.data(), out.size(), MSG_WAITALL) == static_cast<ssize_t>(out.size());
  }

  Transport transport_;
  net::Fd fd_;
};

}  // namespace hearsay::dns
