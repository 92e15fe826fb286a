// Checks of gRPC servers: a small one on 127.0.0.1, made of nghttp2's other half.
#include "agent/checks/grpc_probe.h"

#include <nghttp2/nghttp2.h>

#include <array>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>
#include <cstring>

#include "agent/checks/probe_test.h"

namespace hearsay::agent {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using testing::EndsWith;

nghttp2_nv field_of(std::string_view name, std::string_view value) {
  const auto bytes = [](std::string_view text) {
    return const_cast<std::uint8_t*>(reinterpret_cast<const std::uint8_t*>(text.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

// Answers one request with this message and this status.
class HealthServer {
 public:
  HealthServer(asio::io_context& loop, std::string message, std::string status)
      : acceptor_(loop, {asio::ip::make_address("127.0.0.1"), 0}),
        socket_(loop),
        message_(std::move(message)),
        status_(std::move(status)) {
    acceptor_.async_accept(socket_, [this](const boost::system::error_code& error) {
      if (!error) serve();
    });
  }
  ~HealthServer() { nghttp2_session_del(session_); }
  HealthServer(const HealthServer&) = delete;
  HealthServer& operator=(const HealthServer&) = delete;

  std::string at() const { return "127.0.0.1:" + std::to_string(acceptor_.local_endpoint().port()); }
  std::string path;
  std::string request;

 private:
  void serve() {
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_on_header_callback(
        callbacks, [](nghttp2_session*, const nghttp2_frame*, const std::uint8_t* name, std::size_t name_bytes,
                      const std::uint8_t* value, std::size_t value_bytes, std::uint8_t, void* self) {
          if (as_text({name, name_bytes}) == ":path")
            static_cast<HealthServer*>(self)->path = as_text({value, value_bytes});
          return 0;
        });
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
        callbacks,
        [](nghttp2_session*, std::uint8_t, std::int32_t, const std::uint8_t* data, std::size_t bytes, void* self) {
          static_cast<HealthServer*>(self)->request += as_text({data, bytes});
          return 0;
        });
    nghttp2_session_callbacks_set_on_frame_recv_callback(
        callbacks, [](nghttp2_session*, const nghttp2_frame* frame, void* self) {
          if (frame->hd.type == NGHTTP2_DATA && (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0)
            static_cast<HealthServer*>(self)->answer(frame->hd.stream_id);
          return 0;
        });
    nghttp2_session_server_new(&session_, callbacks, this);
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, nullptr, 0);
    receive();
  }

  void answer(std::int32_t stream) {
    const std::array head = {field_of(":status", "200"), field_of("content-type", "application/grpc")};
    nghttp2_data_provider body{};
    body.read_callback = [](nghttp2_session* session, std::int32_t id, std::uint8_t* to, std::size_t,
                            std::uint32_t* flags, nghttp2_data_source*, void* self) {
      const auto* server = static_cast<HealthServer*>(self);
      std::memcpy(to, server->message_.data(), server->message_.size());
      *flags |= NGHTTP2_DATA_FLAG_EOF | NGHTTP2_DATA_FLAG_NO_END_STREAM;
      const nghttp2_nv trailer = field_of("grpc-status", server->status_);
      nghttp2_submit_trailer(session, id, &trailer, 1);
      return static_cast<ssize_t>(server->message_.size());
    };
    nghttp2_submit_response(session_, stream, head.data(), head.size(), &body);
  }

  void receive() {
    const std::uint8_t* bytes = nullptr;
    std::string out;
    for (ssize_t count = 0; (count = nghttp2_session_mem_send(session_, &bytes)) > 0;)
      out += as_text({bytes, static_cast<std::size_t>(count)});
    asio::write(socket_, asio::buffer(out));
    socket_.async_read_some(asio::buffer(input_), [this](const boost::system::error_code& error, std::size_t got) {
      if (error || nghttp2_session_mem_recv(session_, input_.data(), got) < 0) return;
      receive();
    });
  }

  tcp::acceptor acceptor_;
  tcp::socket socket_;
  const std::string message_;
  const std::string status_;
  nghttp2_session* session_ = nullptr;
  std::array<std::uint8_t, 4096> input_{};
};

std::string message_of(const std::string& bytes) {
  return std::string(4, '\0') + static_cast<char>(bytes.size()) + bytes;
}

TEST(GrpcProbe, only_a_server_that_serves_passes) {
  const struct {
    std::string message, status;
    Health health;
    const char* output;
  } cases[] = {
      {message_of("\x08\x01"), "0", Health::passing, "SERVING"},
      {message_of("\x08\x02"), "0", Health::critical, "NOT_SERVING"},
      {message_of(""), "0", Health::critical, "UNKNOWN"},
      {message_of("\x08\x01"), "13", Health::critical, "gRPC status 13: "},
      {"", "5", Health::critical, "it does not know this service"},
      {"", "12", Health::critical, "it does not offer grpc.health.v1.Health"},
      {"nonsense", "0", Health::critical, "the answer is no HealthCheckResponse"},
  };
  for (const auto& row : cases) {
    asio::io_context loop;
    const HealthServer server(loop, row.message, row.status);
    const Probed found = probe_once(loop, check_of(CheckDefinition::Kind::grpc, server.at() + "/web"));
    EXPECT_EQ(found.health, row.health) << row.output;
    EXPECT_EQ(found.output, "gRPC " + server.at() + "/web: " + row.output);
    EXPECT_EQ(server.path, "/grpc.health.v1.Health/Check");
    EXPECT_EQ(server.request, message_of("\x0a\x03web"));
  }
}

TEST(GrpcProbe, a_server_of_another_kind_is_explained) {
  asio::io_context loop;
  tcp::acceptor acceptor(loop, {asio::ip::make_address("127.0.0.1"), 0});
  const std::string answer = "HTTP/1.1 400 Bad Request\r\n\r\n";
  tcp::socket socket(loop);
  acceptor.async_accept(socket,
                        [&](const boost::system::error_code&) { asio::write(socket, asio::buffer(answer)); });
  const std::string at = "127.0.0.1:" + std::to_string(acceptor.local_endpoint().port());
  const Probed found = probe_once(loop, check_of(CheckDefinition::Kind::grpc, at));
  EXPECT_EQ(found.health, Health::critical);
  EXPECT_THAT(found.output, EndsWith("it does not speak HTTP/2"));
  EXPECT_THAT(probe_once(loop, check_of(CheckDefinition::Kind::grpc, "web")).output,
              EndsWith("such as 10.0.0.1:50051"));
}

}  // namespace
}  // namespace hearsay::agent
