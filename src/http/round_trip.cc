#include "http/round_trip.h"

#include <utility>

#include "base/ascii.h"

namespace hearsay::http {

std::string encode_request(std::string_view method, std::string_view target, const Fields& fields,
                           std::string_view body) {
  std::string out = std::string(method) + " " + std::string(target) + " HTTP/1.1\r\n";
  bool has_user_agent = false;
  for (const auto& [name, value] : fields) {
    const std::string key = base::lower_case(name);
    if (key == "connection" || key == "content-length" || key == "transfer-encoding") continue;
    has_user_agent = has_user_agent || key == "user-agent";
    out += name + ": " + value + "\r\n";
  }
  if (!has_user_agent) out += "User-Agent: hearsay\r\n";
  if (!body.empty() || method == "POST" || method == "PUT" || method == "PATCH")
    out += "Content-Length: " + std::to_string(body.size()) + "\r\n";
  out += "Connection: close\r\n\r\n";
  out += body;
  return out;
}

std::string host_field(std::string_view host, std::uint16_t port) {
  // An IPv6 zone (fe80::1%eth0) is valid only on this machine (RFC 6874).
  std::string name(host.substr(0, host.find('%')));
  if (name.contains(':')) name = "[" + name + "]";
  return port == 0 ? name : name + ":" + std::to_string(port);
}

RoundTrip::RoundTrip(boost::asio::io_context& loop, Destination to, Duration within, std::string_view request,
                     std::size_t body_bytes_max)
    : stream_(loop, std::move(to), within), response_(body_bytes_max, request.starts_with("HEAD ")) {
  stream_.send(request);
}

void RoundTrip::start(const std::function<void()>& progress) {
  const auto received = [this, progress](std::string_view bytes) {
    input_ += bytes;
    if (Result<void> put = response_.put(input_); !put || response_.done()) {
      outcome_.emplace(std::move(put));
      stream_.close();
    }
    input_.shrink_to_fit();
    progress();
  };
  const auto ended = [this, progress](const Result<void>& how) {
    outcome_.emplace(how ? response_.put_end() : how);
    progress();
  };
  stream_.open({[] {}, received, ended});
}

}  // namespace hearsay::http
