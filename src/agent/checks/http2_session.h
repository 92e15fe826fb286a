// Connects a session of nghttp2 to a stream, for the checks that speak HTTP/2.
#pragma once

#include <nghttp2/nghttp2.h>

#include <memory>

#include "hearsay/bytes.h"
#include "http/client_stream.h"

namespace hearsay::agent {

struct EndHttp2Session {
  void operator()(nghttp2_session* session) const { nghttp2_session_del(session); }
};
using Http2Session = std::unique_ptr<nghttp2_session, EndHttp2Session>;

// Sends the frames that the session has queued.
inline void send_frames(const Http2Session& session, http::ClientStream& stream) {
  const std::uint8_t* bytes = nullptr;
  for (ssize_t count = 0; (count = nghttp2_session_mem_send(session.get(), &bytes)) > 0;)
    stream.send(as_text({bytes, static_cast<std::size_t>(count)}));
}

}  // namespace hearsay::agent
