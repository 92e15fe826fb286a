#include "runtime/host/own_address.h"

#include <algorithm>
#include <tuple>

#include "runtime/net/interfaces.h"

namespace hearsay::host {
namespace {

std::ptrdiff_t peers_reached(const Address& from, const std::vector<Address>& sources) {
  return std::ranges::count_if(sources, [&](const Address& source) { return same_ip(source, from); });
}

// How good an address is for reaching this node; higher is better.
int worth(const Address& address, const std::vector<Address>& sources) {
  return (peers_reached(address, sources) > 0 ? 2 : 0) + (address.is_v4() ? 1 : 0);
}

}  // namespace

Address pick_own(const Address& bound, const LocalAddresses& local) {
  const auto rank = [&](const Address& address) {
    return std::tuple(worth(address, local.sources), peers_reached(address, local.sources));
  };
  std::vector<Address> best;
  for (const Address& address : local.addresses) {
    if (peers_reached(address, local.sources) == 0 || (bound.is_v4() && !address.is_v4())) continue;
    if (!best.empty() && rank(address) > rank(best[0])) best.clear();
    if (best.empty() || rank(address) == rank(best[0])) best.push_back(address);
  }
  return net::pick_found(bound, best.empty() ? local.addresses : best);
}

Address BetterAddress::look(const Address& bound, const Address& present, const LocalAddresses& local) {
  if (++calm_ >= kCalm) wanted_ = kLooks;
  const Address best = pick_own(bound, local);
  const bool better = best.valid() && !best.is_loopback() && !same_ip(best, present) &&
                      worth(best, local.sources) > worth(present, local.sources);
  seen_ = better && same_ip(best, candidate_) ? seen_ + 1 : better ? 1 : 0;
  candidate_ = best;
  if (seen_ < wanted_) return {};
  seen_ = 0;
  calm_ = 0;
  wanted_ = std::min(2 * wanted_, kLooksMax);
  return best;
}

}  // namespace hearsay::host
