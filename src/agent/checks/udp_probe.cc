#include "agent/checks/udp_probe.h"

#include <boost/asio/ip/udp.hpp>
#include <string>
#include <utility>

#include "agent/checks/probe_tools.h"
#include "hearsay/address.h"

namespace hearsay::agent {
namespace {

class UdpAttempt final : public Attempt {
 public:
  UdpAttempt(boost::asio::io_context& loop, std::string target)
      : loop_(loop), target_(std::move(target)), socket_(loop) {}

  void start(Done done) override {
    done_ = std::move(done);
    const auto place = split_host_port(target_, 0);
    if (!place) return done_(result(Health::critical, "this is no host with a port, such as 10.0.0.1:53"));
    // Checks of local services continue while no name server answers.
    if (const auto ip = parse_address(place->host == "localhost" ? "127.0.0.1" : place->host, place->port))
      return send_to(*ip);
    ProbeTools::of(loop_).resolver().resolve(place->host, place->port,
                                             [this, alive = std::weak_ptr(alive_)](const Resolved& found) {
                                               if (alive.expired()) return;
                                               if (found.addresses.empty())
                                                 return done_(result(Health::critical, found.why));
                                               send_to(found.addresses.front());
                                             });
  }

  Probed out_of_time() const override {
    return socket_.is_open() ? result(Health::passing, "not refused")
                             : result(Health::critical, "no name server answers");
  }

 private:
  using SystemError = boost::system::error_code;

  void send_to(const Address& server) {
    SystemError error;
    const auto ip = boost::asio::ip::make_address(ip_to_string(server), error);
    // Only a connected socket learns of a refusal.
    if (!error) socket_.connect({ip, server.port}, error);
    if (!error) socket_.send(boost::asio::const_buffer(), 0, error);
    if (error) return done_(result(Health::critical, error.message()));
    socket_.async_receive(boost::asio::buffer(&answer_, 1), [this, alive = std::weak_ptr(alive_)](
                                                                const SystemError& refusal, std::size_t) {
      if (alive.expired()) return;
      done_(refusal ? result(Health::critical, refusal.message()) : result(Health::passing, "answered"));
    });
  }

  Probed result(Health health, const std::string& text) const { return {health, "UDP " + target_ + ": " + text}; }

  boost::asio::io_context& loop_;
  const std::string target_;
  char answer_ = 0;
  boost::asio::ip::udp::socket socket_;
  Done done_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // callbacks hold it weakly
};

}  // namespace

std::unique_ptr<Attempt> make_udp_attempt(boost::asio::io_context& loop, const CheckDefinition& check) {
  return std::make_unique<UdpAttempt>(loop, check.target);
}

}  // namespace hearsay::agent
