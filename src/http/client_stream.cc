#include "http/client_stream.h"

#include <sys/socket.h>
#include <sys/un.h>

#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/asio/write.hpp>
#include <cerrno>
#include <chrono>
#include <utility>
#include <vector>

#include "base/ascii.h"
#include "runtime/net/resolver.h"

namespace hearsay::http {
namespace asio = boost::asio;

namespace {

// Of a name with more addresses, the first ones are tried.
constexpr std::size_t kAddressesTriedMax = 8;

// The threads that all streams of one loop share. It lives in the loop, as Asio's own services do.
class StreamThreads final : public asio::execution_context::service {
 public:
  static inline asio::execution_context::id id;
  explicit StreamThreads(asio::io_context& loop) : service(loop), loop_(loop) {
    resolver_.emplace(loop, true, true, counters_);
  }

  net::Resolver& resolver() { return *resolver_; }

  void read_authorities(std::function<void()> done) {
    if (!reader_) reader_.emplace(1);
    asio::post(*reader_, [this, then = std::move(done)] {
      read_system_authorities();
      asio::post(loop_, then);
    });
  }

 private:
  void shutdown() override {
    reader_.reset();
    resolver_.reset();
  }

  asio::io_context& loop_;
  SocketCounters counters_;
  std::optional<net::Resolver> resolver_;
  std::optional<asio::thread_pool> reader_;  // made at first use
};

}  // namespace

// The loop's handlers keep it alive. Other threads get only weak pointers, because they may outlive the loop.
struct ClientStream::Impl : std::enable_shared_from_this<ClientStream::Impl> {
  using Protocol = asio::generic::stream_protocol;
  using SystemError = boost::system::error_code;

  Impl(asio::io_context& on, Destination destination, Duration within)
      : loop(on),
        to(std::move(destination)),
        until(std::chrono::steady_clock::now() + within),
        socket(on),
        address_timeout(on) {}

  void begin();
  void resolve();
  void add_address(const std::string& ip);
  void connect_next();
  void on_connected(SystemError error);
  void on_open();
  void await_bytes();
  void on_readable();
  void decrypt(std::string_view bytes);
  void flush();
  void end(const Result<void>& how);
  void close();

  asio::io_context& loop;
  const Destination to;
  const std::chrono::steady_clock::time_point until;
  Callbacks callbacks;
  Stage stage = Stage::resolving;
  bool closed = false;
  std::vector<Protocol::endpoint> addresses;
  std::size_t tried = 0;
  std::string first_error;  // why connecting failed
  Protocol::socket socket;
  asio::steady_timer address_timeout;
  std::optional<TlsClient> tls;
  bool heard = false;  // the server has sent text through TLS
  std::string unsent;  // before encryption
  std::string sending;
};

void ClientStream::Impl::begin() {
  if (!to.tls) return resolve();
  if (to.tls->files.ca_file.empty() && !has_system_authorities() && stage != Stage::securing) {
    stage = Stage::securing;
    return asio::use_service<StreamThreads>(loop).read_authorities([weak = weak_from_this()] {
      if (const auto self = weak.lock(); self && !self->closed) self->begin();
    });
  }
  stage = Stage::resolving;
  auto begun = TlsClient::begin(*to.tls, to.host);
  if (!begun) return end(Failure(begun.error()));
  tls = *std::move(begun);
  resolve();
}

void ClientStream::Impl::resolve() {
  if (to.host.empty()) {
    if (to.path.size() >= sizeof(sockaddr_un::sun_path))
      return end(fail(Errc::invalid_argument, "the path of the Unix socket is too long: " + to.path));
    addresses.emplace_back(asio::local::stream_protocol::endpoint(to.path));
  } else if (("." + base::lower_case(to.host)).ends_with(".localhost")) {
    add_address("127.0.0.1");
    add_address("::1");
  } else {
    add_address(to.host);
  }
  if (!addresses.empty()) return connect_next();
  net::Resolver& resolver = asio::use_service<StreamThreads>(loop).resolver();
  resolver.resolve(to.host, to.port, [weak = weak_from_this()](const Resolved& found) {
    const auto self = weak.lock();
    if (!self || self->closed) return;
    for (const Address& address : found.addresses) self->add_address(ip_to_string(address));
    self->first_error = found.why;
    self->connect_next();
  });
}

// Does nothing if `ip` is a name.
void ClientStream::Impl::add_address(const std::string& ip) {
  SystemError error;
  const asio::ip::address address = asio::ip::make_address(ip, error);
  if (!error && addresses.size() < kAddressesTriedMax)
    addresses.emplace_back(asio::ip::tcp::endpoint(address, to.port));
}

void ClientStream::Impl::connect_next() {
  stage = Stage::connecting;
  if (tried == addresses.size()) return end(fail(Errc::unreachable, first_error));
  SystemError ignored;
  socket.close(ignored);
  const std::size_t left = addresses.size() - tried;
  const std::size_t mine = ++tried;
  if (left > 1) {
    address_timeout.expires_after((until - std::chrono::steady_clock::now()) / static_cast<std::int64_t>(left));
    address_timeout.async_wait([self = shared_from_this(), mine](const SystemError& cancelled) {
      SystemError none;
      if (!cancelled && self->stage == Stage::connecting && self->tried == mine) self->socket.close(none);
    });
  }
  socket.async_connect(addresses[mine - 1],
                       [self = shared_from_this()](const SystemError& error) { self->on_connected(error); });
}

void ClientStream::Impl::on_connected(SystemError error) {
  if (closed) return;
  address_timeout.cancel();
  if (error == asio::error::operation_aborted || (!error && !socket.is_open())) error = asio::error::timed_out;
  // If nobody listens on a local port, the system may choose it as our own, and connect us with ourselves.
  SystemError ignored;
  if (!error && socket.local_endpoint(ignored) == socket.remote_endpoint(ignored))
    error = asio::error::connection_refused;
  if (error) {
    if (first_error.empty()) first_error = error.message();
    return connect_next();
  }
  socket.set_option(asio::ip::tcp::no_delay(true), ignored);
  await_bytes();
  if (!tls) return on_open();
  stage = Stage::securing;
  decrypt({});
}

void ClientStream::Impl::on_open() {
  stage = Stage::open;
  flush();
  callbacks.opened();
}

void ClientStream::Impl::await_bytes() {
  socket.async_wait(Protocol::socket::wait_read, [self = shared_from_this()](const SystemError&) {
    if (!self->closed) self->on_readable();
  });
}

void ClientStream::Impl::on_readable() {
  char chunk[65536];
  const ssize_t got = ::recv(socket.native_handle(), chunk, sizeof chunk, MSG_DONTWAIT);
  const SystemError error(got < 0 ? errno : 0, boost::system::system_category());
  if (error == asio::error::would_block) return await_bytes();
  // When a server refuses our certificate, its reason may be lost with the connection.
  if (got <= 0 && tls && !heard) return end(Failure(tls->explain_end()));
  if (got < 0) return end(fail(Errc::unreachable, error.message()));
  if (got == 0) return end({});
  await_bytes();
  const std::string_view bytes(chunk, static_cast<std::size_t>(got));
  if (tls) return decrypt(bytes);
  callbacks.received(bytes);
}

void ClientStream::Impl::decrypt(std::string_view bytes) {
  const Result<void> put = tls->put(bytes);
  if (put && stage == Stage::securing && tls->is_open()) on_open();
  flush();
  if (const std::string text = tls->take_text(); !text.empty() && !closed) {
    heard = true;
    callbacks.received(text);
  }
  if (!put) return end(put);
  if (tls->has_ended()) end(heard ? Result<void>() : Failure(tls->explain_end()));
}

void ClientStream::Impl::flush() {
  if (closed || !sending.empty()) return;
  if (stage == Stage::open) sending.swap(unsent);
  if (tls) {
    if (!sending.empty()) tls->write(sending);
    sending = tls->take_output();
  }
  if (sending.empty()) return;
  asio::async_write(socket, asio::buffer(sending),
                    [self = shared_from_this()](const SystemError& error, std::size_t) {
                      if (error) return;
                      std::string().swap(self->sending);
                      self->flush();
                    });
}

void ClientStream::Impl::end(const Result<void>& how) {
  if (closed) return;
  close();
  callbacks.ended(how);
}

void ClientStream::Impl::close() {
  closed = true;
  address_timeout.cancel();
  SystemError ignored;
  socket.close(ignored);
}

ClientStream::ClientStream(asio::io_context& loop, Destination to, Duration within)
    : impl_(std::make_shared<Impl>(loop, std::move(to), within)) {}

ClientStream::~ClientStream() { impl_->close(); }

void ClientStream::open(Callbacks callbacks) {
  const auto impl = impl_;  // a callback may destroy this object
  impl->callbacks = std::move(callbacks);
  impl->begin();
}

void ClientStream::send(std::string_view bytes) {
  impl_->unsent += bytes;
  if (impl_->stage == Stage::open) impl_->flush();
}

void ClientStream::close() { impl_->close(); }

ClientStream::Stage ClientStream::stage() const { return impl_->stage; }

std::string ClientStream::silence() const {
  if (impl_->stage == Stage::resolving) return "no name server answers for " + impl_->to.host;
  return impl_->stage == Stage::securing ? "no answer in TLS" : "no answer";
}

}  // namespace hearsay::http
