#include "agent/checks/h2ping_probe.h"

#include <nghttp2/nghttp2.h>

#include <optional>
#include <utility>

#include "agent/checks/http2_session.h"
#include "agent/checks/tcp_probe.h"
#include "base/duration_text.h"
#include "http/client_stream.h"

namespace hearsay::agent {
namespace {

class PingAttempt final : public Attempt {
 public:
  PingAttempt(boost::asio::io_context& loop, const CheckDefinition& check) : loop_(loop), check_(check) {}

  void start(Done done) override {
    done_ = std::move(done);
    auto server = destination_of(check_, check_.target, "h2");
    if (!server) return finish(Health::critical, "this is no host with a port, such as 10.0.0.1:443");
    stream_.emplace(loop_, *std::move(server), check_.timeout);
    stream_->open({[this] { send_ping(); }, [this](std::string_view bytes) { on_received(bytes); },
                   [this](const Result<void>& how) {
                     finish(Health::critical, how ? "the server has closed the connection" : how.error().cause);
                   }});
  }

  Probed out_of_time() const override {
    return {Health::critical,
            text((stream_ ? stream_->silence() : "no answer") + " within " + base::duration_text(check_.timeout))};
  }

 private:
  std::string text(const std::string& result) const { return "HTTP/2 ping " + check_.target + ": " + result; }
  void finish(Health health, const std::string& result) {
    if (stream_) stream_->close();
    std::exchange(done_, nullptr)({health, text(result)});
  }

  void send_ping() {
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_on_frame_recv_callback(
        callbacks, [](nghttp2_session*, const nghttp2_frame* frame, void* self) {
          if (frame->hd.type == NGHTTP2_PING && (frame->hd.flags & NGHTTP2_FLAG_ACK) != 0)
            static_cast<PingAttempt*>(self)->is_answered_ = true;
          return 0;
        });
    nghttp2_session* session = nullptr;
    nghttp2_session_client_new(&session, callbacks, this);
    nghttp2_session_callbacks_del(callbacks);
    session_.reset(session);
    nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, nullptr, 0);
    nghttp2_submit_ping(session, NGHTTP2_FLAG_NONE, nullptr);
    send_frames(session_, *stream_);
  }

  void on_received(std::string_view bytes) {
    const bool is_broken = nghttp2_session_mem_recv(session_.get(), as_bytes(bytes).data(), bytes.size()) < 0;
    if (is_answered_) return finish(Health::passing, "success");
    send_frames(session_, *stream_);
    if (is_broken || nghttp2_session_want_read(session_.get()) == 0)
      finish(Health::critical, "it does not speak HTTP/2");
  }

  boost::asio::io_context& loop_;
  const CheckDefinition check_;
  Done done_;
  std::optional<http::ClientStream> stream_;
  Http2Session session_;
  bool is_answered_ = false;
};

}  // namespace

std::unique_ptr<Attempt> make_h2ping_attempt(boost::asio::io_context& loop, const CheckDefinition& check) {
  return std::make_unique<PingAttempt>(loop, check);
}

}  // namespace hearsay::agent
