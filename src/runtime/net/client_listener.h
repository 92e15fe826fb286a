// Accepts the clients of the agent's servers (HTTP, DNS and Serf's RPC), and hands each over as a socket of Asio.
#pragma once

#include <netinet/in.h>
#include <netinet/tcp.h>

#include <boost/asio/generic/stream_protocol.hpp>
#include <functional>

#include "runtime/net/tcp.h"

namespace hearsay::net {

class ClientListener final : AcceptHandler {
 public:
  using Socket = asio::generic::stream_protocol::socket;
  using OnClient = std::function<void(Socket socket, const Address& peer)>;
  using OnError = std::function<void(const std::string& why)>;

  // `fd` listens on a port or a Unix socket, and does not block. Clients come until this object is destroyed.
  ClientListener(asio::io_context& loop, Fd fd, SocketCounters& counters, OnClient on_client,
                 OnError on_error = nullptr)
      : loop_(loop), on_client_(std::move(on_client)), on_error_(std::move(on_error)) {
    socklen_t bytes = sizeof family_;
    ::getsockopt(fd.get(), SOL_SOCKET, SO_DOMAIN, &family_, &bytes);
    listener_ = std::make_shared<Listener>(loop, std::move(fd), static_cast<AcceptHandler&>(*this), counters);
    listener_->start();
  }
  ~ClientListener() override { listener_->close(); }
  ClientListener(const ClientListener&) = delete;
  ClientListener& operator=(const ClientListener&) = delete;

 private:
  void on_accept(Fd fd, const Address& /*local*/, const Address& peer) override {
    const int at_once = 1;
    if (family_ != AF_UNIX) ::setsockopt(fd.get(), IPPROTO_TCP, TCP_NODELAY, &at_once, sizeof at_once);
    Socket socket(loop_);
    boost::system::error_code error;
    socket.assign({family_, family_ == AF_UNIX ? 0 : int{IPPROTO_TCP}}, fd.get(), error);
    if (error) return;
    fd.release();
    on_client_(std::move(socket), peer);
  }
  void on_accept_error(const std::string& why) override {
    if (on_error_) on_error_(why);
  }

  asio::io_context& loop_;
  OnClient on_client_;
  OnError on_error_;
  int family_ = AF_INET;
  std::shared_ptr<Listener> listener_;
};

}  // namespace hearsay::net
