// /v1/ring: the owners of a key, and each member's share.
#include <algorithm>

#include "agent/api/all.h"
#include "hearsay/ring.h"

namespace hearsay::agent {
namespace {

// Limit for the ring's places times replicas.
constexpr std::size_t kOwnersCountedMax = 1u << 21;

Result<RingOptions> ring_options(const api::RingQuery& request) {
  RingOptions options;
  options.replicas = static_cast<std::uint32_t>(request.replicas.value_or(options.replicas));
  options.slots = static_cast<std::uint32_t>(request.slots.value_or(options.slots));
  options.tokens = static_cast<std::uint32_t>(request.tokens.value_or(options.tokens));
  options.zone_tag = request.zone_tag.value_or(options.zone_tag);
  options.rack_tag = request.rack_tag.value_or(options.rack_tag);
  for (const std::string& value : request.tag) {
    const std::size_t equals = value.find('=');
    if (equals == std::string::npos || equals == 0)
      return fail(Errc::invalid_argument, "a tag is not of the form key=value", "write for example tag=role=cache");
    options.tags[value.substr(0, equals)] = value.substr(equals + 1);
  }
  if (const auto error = fault_of(options)) return Failure(*error);
  return options;
}

class RingRoutes {
 public:
  explicit RingRoutes(Cluster& cluster) : cluster_(cluster) {}

  void owners(const api::RingQuery& request, const ReplyWith<api::Owners>& reply) {
    if (!request.key)
      return reply.reject("which key?", "ask for example for /v1/ring/owners?key=user:42&replicas=3");
    with_ring(request, reply, [this, key = *request.key, reply](const RingOptions& options) {
      const auto home = map_.home().owners(key);
      const auto now = map_.owners(key);
      if (now.empty()) {
        return reply.fail({Errc::not_found, "nobody has this key: no member that is up owns anything",
                           "`hearsay ring status` lists the members and their weights"});
      }
      const auto is_among = [](const auto& members, const auto& member) {
        return std::ranges::contains(members, member->name, [](const auto& listed) { return listed->name; });
      };
      // Each owner that is not a home owner replaces a home owner that has failed.
      auto absent = home.begin();
      api::Owners out{key, ring_hash(key)};
      for (const auto& owner : now) {
        out.owners.push_back({owner->name, to_string(owner->address), name_of(owner->status)});
        if (is_among(home, owner)) continue;
        absent =
            std::find_if(absent, home.end(), [&](const auto& home_member) { return !is_among(now, home_member); });
        if (absent != home.end()) out.owners.back().in_place_of = (*absent++)->name;
      }
      for (const auto& owner : home) out.home.push_back(owner->name);
      if (options.slots > 0) out.slot = slot_of(ring_hash(key), options.slots);
      reply.send(out);
    });
  }

  void status(const api::RingQuery& request, const ReplyWith<api::RingStatus>& reply) {
    with_ring(request, reply, [this, reply](const RingOptions& options) {
      // Other requests wait during the count.
      if (map_.places() * options.replicas > kOwnersCountedMax) {
        return reply.fail({Errc::too_large, "to count who has what of so large a ring takes too long",
                           "ask with fewer tokens or replicas"});
      }
      const auto now = map_.shares();
      api::RingStatus out;
      for (std::size_t i = 0; const RingShare& share : map_.home().shares()) {
        out.members.push_back({share.member->name, to_string(share.member->address), name_of(share.member->status),
                               share.weight, share.due, share.owns, now[i++].owns, share.note});
      }
      reply.send(out);
    });
  }

 private:
  // Calls `then` when `map_` is the ring of this request.
  void with_ring(const api::RingQuery& request, const AnyReply& reply,
                 const std::function<void(const RingOptions&)>& then) {
    const auto options = ring_options(request);
    if (!options) return reply.fail(options.error());
    cluster_.members([this, options, then](const auto& members, Now) {
      map_ = RingMap(MemberList(members), *options, map_);
      then(*options);
    });
  }

  Cluster& cluster_;
  RingMap map_;  // of the last question, because the next one is usually about the same ring
};

}  // namespace

void add_ring_routes(Router& router, Cluster& cluster) {
  auto& routes = router.own<RingRoutes>(cluster);
  router.serve(api::kGetOwners, &RingRoutes::owners, routes);
  router.serve(api::kGetRingStatus, &RingRoutes::status, routes);
}

}  // namespace hearsay::agent
