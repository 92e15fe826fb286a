#include "agent/checks/line.h"

#include <openssl/ssl.h>
#include <openssl/sslerr.h>
#include <openssl/x509v3.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/error.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <chrono>
#include <cstring>
#include <utility>
#include <vector>

#include "agent/checks/probe_tools.h"
#include "hearsay/address.h"

namespace hearsay::agent {
namespace asio = boost::asio;

namespace {

using Tcp = asio::ip::tcp;
using SystemError = boost::system::error_code;

// Of a name with more addresses, the first ones are tried.
constexpr std::size_t kAddressesMax = 8;

// The addresses of hosts that need no name server; none: it does.
std::vector<Address> addresses_at_hand(const std::string& host, std::uint16_t port) {
  std::vector<Address> found;
  if (host == "localhost" || host.ends_with(".localhost")) {
    found = {parse_address("127.0.0.1").value(), parse_address("::1").value()};
  } else if (const auto address = parse_address(host)) {
    found = {*address};
  }
  for (Address& address : found) address.port = port;
  return found;
}

Tcp::endpoint endpoint_of(const Address& address) {
  sockaddr_storage storage{};
  const std::size_t bytes = address.to_system(storage);
  Tcp::endpoint endpoint;
  std::memcpy(endpoint.data(), &storage, bytes);
  endpoint.resize(bytes);
  return endpoint;
}

std::string fault_in_tls(SSL* session, const SystemError& error) {
  if (const long verified = SSL_get_verify_result(session);
      verified != X509_V_OK && SSL_get_verify_mode(session) != SSL_VERIFY_NONE)
    return std::string("its certificate is not accepted: ") + X509_verify_cert_error_string(verified);
  if (error.category() != asio::error::get_ssl_category())
    return "it ends the connection when it is spoken to in TLS";
  if (ERR_GET_REASON(static_cast<unsigned long>(error.value())) == SSL_R_WRONG_VERSION_NUMBER)
    return "it does not speak TLS";
  return "TLS fails: " + error.message();
}

}  // namespace

// Handlers share it, because a TLS stream must outlive them.
struct Line::Impl : std::enable_shared_from_this<Line::Impl> {
  using Tls = asio::ssl::stream<Tcp::socket&>;
  enum class State : std::uint8_t { resolving, connecting, securing, open, closed };

  Impl(asio::io_context& on, LineTarget target, Duration within)
      : loop(on),
        to(std::move(target)),
        until(std::chrono::steady_clock::now() + within),
        socket(on),
        patience(on) {}

  void resolve();
  void connect_next(const std::string& last_fault);
  void on_connected(const SystemError& error);
  void begin_tls(ProbeTools::Trust with);
  void finish_opening(const std::string& fault);
  void push();
  void close();

  asio::io_context& loop;
  const LineTarget to;
  const std::chrono::steady_clock::time_point until;
  State state = State::resolving;
  std::vector<Address> addresses;
  std::size_t next = 0;  // the address to try
  Tcp::socket socket;
  asio::steady_timer patience;  // with one of several addresses
  ProbeTools::Trust trust;
  std::optional<Tls> tls;
  Opened opened;
  std::string waiting;  // to be sent
  std::string sending;
  std::array<char, 16384> received{};
};

void Line::Impl::resolve() {
  addresses = addresses_at_hand(to.host, to.port);
  if (!addresses.empty()) return connect_next({});
  ProbeTools::of(loop).resolver().resolve(to.host, to.port, [self = shared_from_this()](const Resolved& found) {
    if (self->state != State::resolving) return;
    self->addresses = found.addresses;
    if (self->addresses.size() > kAddressesMax) self->addresses.resize(kAddressesMax);
    self->connect_next(found.why);
  });
}

void Line::Impl::connect_next(const std::string& last_fault) {
  if (next == addresses.size()) return finish_opening(last_fault);
  state = State::connecting;
  SystemError ignored;
  socket.close(ignored);
  const std::size_t left = addresses.size() - next;
  const std::size_t mine = ++next;
  if (left > 1) {
    patience.expires_after((until - std::chrono::steady_clock::now()) / static_cast<std::int64_t>(left));
    patience.async_wait([self = shared_from_this(), mine](const SystemError& cancelled) {
      SystemError none;
      if (!cancelled && self->state == State::connecting && self->next == mine) self->socket.close(none);
    });
  }
  socket.async_connect(endpoint_of(addresses[mine - 1]),
                       [self = shared_from_this()](const SystemError& error) { self->on_connected(error); });
}

void Line::Impl::on_connected(const SystemError& error) {
  if (state != State::connecting) return;
  patience.cancel();
  if (error || !socket.is_open()) {
    const bool late = !error || error == asio::error::operation_aborted;
    return connect_next(late ? "no answer" : error.message());
  }
  // If nobody listens on a local port, the system may choose it as our own, and connect us with ourselves.
  SystemError ignored;
  if (socket.local_endpoint(ignored) == socket.remote_endpoint(ignored))
    return connect_next(SystemError(asio::error::connection_refused).message());
  socket.set_option(Tcp::no_delay(true), ignored);
  if (!to.tls) return finish_opening({});
  state = State::securing;
  ProbeTools::of(loop).with_trust([self = shared_from_this()](ProbeTools::Trust with) {
    if (self->state == State::securing) self->begin_tls(std::move(with));
  });
}

void Line::Impl::begin_tls(ProbeTools::Trust with) {
  if (!with) return finish_opening("there is no TLS on this machine");
  trust = std::move(with);
  tls.emplace(socket, *trust);
  SSL* const session = tls->native_handle();
  SSL_set_verify(session, to.tls->verify ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, nullptr);
  std::string name = to.tls->name.empty() ? to.host : to.tls->name;
  name.erase(std::min(name.find('%'), name.size()));  // the zone of an IPv6 address
  if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(session), name.c_str()) != 1) {
    if (SSL_set1_host(session, name.c_str()) != 1)
      return finish_opening("\"" + name + "\" is no name that a certificate can be for");
    SSL_ctrl(session, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, name.data());
  }
  if (const std::string& protocol = to.tls->protocol; !protocol.empty()) {
    std::vector<unsigned char> offer{static_cast<unsigned char>(protocol.size())};
    offer.insert(offer.end(), protocol.begin(), protocol.end());
    SSL_set_alpn_protos(session, offer.data(), static_cast<unsigned>(offer.size()));
  }
  tls->async_handshake(asio::ssl::stream_base::client, [self = shared_from_this()](const SystemError& error) {
    if (self->state != State::securing) return;
    self->finish_opening(error ? fault_in_tls(self->tls->native_handle(), error) : std::string());
  });
}

void Line::Impl::finish_opening(const std::string& fault) {
  state = State::open;
  if (!fault.empty()) close();
  const Opened done = std::exchange(opened, nullptr);
  done(fault);
}

void Line::Impl::push() {
  if (!sending.empty() || waiting.empty()) return;
  sending.swap(waiting);
  const auto on_sent = [self = shared_from_this()](const SystemError& error, std::size_t) {
    self->sending.clear();
    if (!error && self->state == State::open) self->push();
  };
  if (tls) {
    asio::async_write(*tls, asio::buffer(sending), on_sent);
  } else {
    asio::async_write(socket, asio::buffer(sending), on_sent);
  }
}

void Line::Impl::close() {
  state = State::closed;
  patience.cancel();
  SystemError ignored;
  socket.close(ignored);
}

Line::Line(asio::io_context& loop, LineTarget to, Duration within)
    : impl_(std::make_shared<Impl>(loop, std::move(to), within)) {}

Line::~Line() { impl_->close(); }

void Line::open(Opened done) {
  impl_->opened = std::move(done);
  impl_->resolve();
}

void Line::send(std::string_view bytes) {
  impl_->waiting += bytes;
  impl_->push();
}

void Line::receive(Received done) {
  auto on_received = [self = impl_, done = std::move(done)](const SystemError& error, std::size_t bytes) {
    if (self->state != Impl::State::open) return;
    const bool ended = error == asio::error::eof || error == asio::ssl::error::stream_truncated;
    done({self->received.data(), bytes}, !error || ended ? std::string() : error.message());
  };
  if (impl_->tls) {
    impl_->tls->async_read_some(asio::buffer(impl_->received), std::move(on_received));
  } else {
    impl_->socket.async_read_some(asio::buffer(impl_->received), std::move(on_received));
  }
}

std::string Line::silence() const {
  switch (impl_->state) {
    case Impl::State::resolving:
      return "no name server answers for " + impl_->to.host;
    case Impl::State::securing:
      return "no answer in TLS";
    default:
      return "no answer";
  }
}

}  // namespace hearsay::agent
