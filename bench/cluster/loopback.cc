// Nodes with real sockets, on one thread per core. Each has its own sockets on its own address of 127/8, so that
// the system refuses packets for a dead node. The loops run only within run_until(). Between its calls, the
// experiment may use all nodes.
#include <boost/asio/io_context.hpp>
#include <mutex>
#include <thread>
#include <vector>

#include "cluster/cluster.h"
#include "cluster/identities.h"
#include "runtime/net/identity_crypto.h"
#include "runtime/net/pool.h"

namespace hearsay::bench {
namespace {

// How late the experiment may notice an event. Notices carry the exact times.
constexpr auto kSlice = std::chrono::milliseconds(20);

class Loopback final : public Cluster {
 public:
  Loopback(std::uint64_t seed, unsigned threads, Trust trust, std::size_t nodes)
      : seed_(seed), trust_(trust), loops_(threads) {
    if (trust == Trust::identities) identities_ = make_identities(nodes);
  }

  void add(const std::string& invitation) override {
    const Index index = places_.size();
    Place& place = places_.emplace_back();
    place.pool = std::make_unique<net::Pool>(loops_[index % loops_.size()], LogSink{});
    place.address = place.pool->open(address_of(index)).value();
    place.pool->start();
    net::PooledNodeOptions options;
    options.config = config_of(index, address(0));
    options.config.advertise = place.address;
    options.seed = seed_ * 1'000'003 + index;
    if (trust_ == Trust::key) options.config.crypto.keys = {Bytes(32, 1)};
    if (trust_ == Trust::identities) options.identity = &net::openssl_identity();
    if (index < identities_.size()) options.saved_identity = std::move(identities_[index]);
    options.config.invitation = invitation;
    options.on_notice = [this, index](const Notice& notice) {
      if (notice.as<SaveIdentity>() != nullptr) command(index, Ask(CommandId{}, IdentitySaved{}));
      const std::lock_guard lock(notices_);
      on_notice(index, notice);
    };
    place.pooled = place.pool->add(std::move(options)).value();
  }
  std::string address(Index index) const override { return to_string(places_[index].address); }
  void command(Index index, const Command& command) override { places_[index].pooled->command(command); }
  void kill(Index index) override { places_[index].pool->close(); }
  NodeInfo info(Index index) const override { return places_[index].pooled->node().info(); }
  Time now() override { return places_.front().pool->now().steady; }

  void run_until(Time end, const std::function<bool()>& done) override {
    for (Time at = now(); at < end && !(done && done()); at = now()) {
      const Duration slice = done ? std::min<Duration>(kSlice, end - at) : end - at;
      std::vector<std::jthread> others;
      for (std::size_t i = 1; i < loops_.size(); ++i) {
        others.emplace_back([&loop = loops_[i], slice] { run(loop, slice); });
      }
      run(loops_.front(), slice);
    }
  }

 private:
  struct Place {
    std::unique_ptr<net::Pool> pool;
    std::shared_ptr<net::PooledNode> pooled;
    Address address;
  };

  static void run(boost::asio::io_context& loop, Duration slice) {
    if (loop.stopped()) loop.restart();
    loop.run_for(slice);
  }
  // All nodes use the port that the system chose for the first one.
  Address address_of(Index index) const {
    const auto part = [](Index number) { return static_cast<std::uint8_t>(number); };
    const std::array<std::uint8_t, 4> ip{127, part(1 + index / 50'000), part(index / 200 % 250),
                                         part(index % 200 + 1)};
    return Address::from_ip(ip, places_.front().address.port);
  }

  const std::uint64_t seed_;
  const Trust trust_;
  std::vector<Bytes> identities_;
  std::mutex notices_;
  std::vector<boost::asio::io_context> loops_;
  std::vector<Place> places_;
};

}  // namespace

Config config_of(Index index, const std::string& seed_address) {
  Config config = Config::of(Profile::lan);
  config.name = name_of(index);
  if (index != 0) config.contact.seeds = {seed_address};
  return config;
}

std::unique_ptr<Cluster> make_loopback(std::uint64_t seed, unsigned threads, Trust trust, std::size_t nodes) {
  return std::make_unique<Loopback>(seed, threads, trust, nodes);
}

}  // namespace hearsay::bench
