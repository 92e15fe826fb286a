#include "agent/checks/grpc_probe.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <optional>
#include <utility>

#include "agent/checks/http2_session.h"
#include "agent/checks/tcp_probe.h"
#include "base/duration_text.h"
#include "http/client_stream.h"

namespace hearsay::agent {
namespace {

constexpr std::size_t kAnswerBytesMax = 4096;
constexpr std::size_t kFieldBytesMax = 500;

// HealthCheckRequest{service}, with the five bytes that gRPC puts before each message: not compressed, length.
std::string health_request(std::string_view service) {
  std::string message;
  if (!service.empty()) {
    message += '\x0a';  // field 1, bytes
    std::size_t left = service.size();
    for (; left >= 0x80; left >>= 7) message += static_cast<char>(0x80 | (left & 0x7f));
    message += static_cast<char>(left);
    message += service;
  }
  std::string out(1, '\0');
  for (const int shift : {24, 16, 8, 0}) out += static_cast<char>((message.size() >> shift) & 0xff);
  return out + message;
}

// The status of a HealthCheckResponse, which has no other field; none: this is no such message.
std::optional<unsigned> health_status(std::string_view answer) {
  if (answer.size() < 5 || answer[0] != 0) return std::nullopt;
  const std::string_view message = answer.substr(5);
  if (message.empty()) return 0;  // protobuf leaves out zeros
  if (message.size() != 2 || message[0] != 0x08) return std::nullopt;
  return static_cast<unsigned char>(message[1]);
}

const char* name_of_status(unsigned status) {
  static constexpr std::array kNames = {"UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"};
  return status < kNames.size() ? kNames[status] : "a status that nobody knows";
}

nghttp2_nv http2_field(std::string_view name, std::string_view value) {
  // nghttp2 copies both, and changes neither.
  const auto bytes = [](std::string_view text) {
    return const_cast<std::uint8_t*>(reinterpret_cast<const std::uint8_t*>(text.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

class GrpcAttempt final : public Attempt {
 public:
  GrpcAttempt(boost::asio::io_context& loop, const CheckDefinition& check) : loop_(loop), check_(check) {}

  void start(Done done) override {
    done_ = std::move(done);
    const std::size_t slash = std::min(check_.target.find('/'), check_.target.size());
    server_ = check_.target.substr(0, slash);
    if (slash < check_.target.size()) service_ = check_.target.substr(slash + 1);
    auto target = destination_of(check_, server_, "h2");
    if (!target) return finish(because("this is no host with a port, such as 10.0.0.1:50051"));
    stream_.emplace(loop_, *std::move(target), check_.timeout);
    stream_->open({[this] { ask(); }, [this](std::string_view bytes) { on_received(bytes); },
                   [this](const Result<void>& how) { finish(how ? result() : because(how.error().cause)); }});
  }

  Probed out_of_time() const override {
    return because((stream_ ? stream_->silence() : "no answer") + " within " + base::duration_text(check_.timeout));
  }

 private:
  std::string text(const std::string& result) const { return "gRPC " + check_.target + ": " + result; }
  Probed because(const std::string& error) const { return {Health::critical, text(error)}; }
  void finish(Probed found) {
    if (stream_) stream_->close();
    std::exchange(done_, nullptr)(std::move(found));
  }

  void ask() {
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_on_header_callback(
        callbacks, [](nghttp2_session*, const nghttp2_frame*, const std::uint8_t* name, std::size_t name_bytes,
                      const std::uint8_t* value, std::size_t value_bytes, std::uint8_t, void* self) {
          static_cast<GrpcAttempt*>(self)->on_field(as_text({name, name_bytes}), as_text({value, value_bytes}));
          return 0;
        });
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
        callbacks,
        [](nghttp2_session*, std::uint8_t, std::int32_t, const std::uint8_t* data, std::size_t bytes, void* self) {
          std::string& answer = static_cast<GrpcAttempt*>(self)->answer_;
          answer += as_text({data, bytes}).substr(0, kAnswerBytesMax - answer.size());
          return 0;
        });
    nghttp2_session_callbacks_set_on_stream_close_callback(
        callbacks, [](nghttp2_session*, std::int32_t, std::uint32_t, void* self) {
          static_cast<GrpcAttempt*>(self)->ended_ = true;
          return 0;
        });
    nghttp2_session* session = nullptr;
    nghttp2_session_client_new(&session, callbacks, this);
    nghttp2_session_callbacks_del(callbacks);
    session_.reset(session);

    request_ = health_request(service_);
    nghttp2_data_provider body{};
    body.read_callback = [](nghttp2_session*, std::int32_t, std::uint8_t* to, std::size_t room,
                            std::uint32_t* flags, nghttp2_data_source*, void* self) {
      std::string& left = static_cast<GrpcAttempt*>(self)->request_;
      const std::size_t bytes = std::min(room, left.size());
      std::memcpy(to, left.data(), bytes);
      left.erase(0, bytes);
      if (left.empty()) *flags |= NGHTTP2_DATA_FLAG_EOF;
      return static_cast<ssize_t>(bytes);
    };
    const std::array fields = {http2_field(":method", "POST"),
                               http2_field(":scheme", check_.tls ? "https" : "http"),
                               http2_field(":path", "/grpc.health.v1.Health/Check"),
                               http2_field(":authority", server_),
                               http2_field("content-type", "application/grpc"),
                               http2_field("te", "trailers"),
                               http2_field("user-agent", "hearsay")};
    nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, nullptr, 0);
    nghttp2_submit_request(session, nullptr, fields.data(), fields.size(), &body, nullptr);
    send_frames(session_, *stream_);
  }

  void on_received(std::string_view bytes) {
    const auto view = as_bytes(bytes);
    const bool broken = nghttp2_session_mem_recv(session_.get(), view.data(), view.size()) < 0;
    send_frames(session_, *stream_);
    if (broken || ended_ || nghttp2_session_want_read(session_.get()) == 0) finish(result());
  }

  void on_field(std::string_view name, std::string_view value) {
    if (name == ":status") http_status_ = value;
    if (name == "grpc-status") grpc_status_ = value;
    if (name == "grpc-message") grpc_message_ = value.substr(0, kFieldBytesMax);
  }

  Probed result() const {
    if (http_status_.empty()) return because("it does not speak HTTP/2");
    if (http_status_ != "200") return because("HTTP status " + http_status_);
    if (grpc_status_ == "5") return because("it does not know this service");
    if (grpc_status_ == "12") return because("it does not offer grpc.health.v1.Health");
    if (grpc_status_.empty()) return because("the answer is incomplete");
    if (grpc_status_ != "0") return because("gRPC status " + grpc_status_ + ": " + grpc_message_);
    const auto status = health_status(answer_);
    if (!status) return because("the answer is no HealthCheckResponse");
    return {*status == 1 ? Health::passing : Health::critical, text(name_of_status(*status))};
  }

  boost::asio::io_context& loop_;
  const CheckDefinition check_;
  std::string server_;
  std::string service_;  // empty: the whole server
  Done done_;
  std::optional<http::ClientStream> stream_;
  Http2Session session_;
  std::string request_;  // what is left to send
  std::string answer_;
  std::string http_status_;
  std::string grpc_status_;
  std::string grpc_message_;
  bool ended_ = false;
};

}  // namespace

std::unique_ptr<Attempt> make_grpc_attempt(boost::asio::io_context& loop, const CheckDefinition& check) {
  return std::make_unique<GrpcAttempt>(loop, check);
}

}  // namespace hearsay::agent
