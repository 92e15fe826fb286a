// With whom a member exchanges the pieces of a file.
//
// The members of a zone stand in a ring, ordered by a hash of their names and the file. Neighbours are those at a
// few distances that grow geometrically, in both directions. All compute the same ring, so nobody has many more
// neighbours than others. The first member of each zone imports the file: it also has neighbours in the origin's
// zone, and the others get the file from it.
//
// A member that lags or gets nothing looks for further peers: first in its zone, then outside. The later it stands
// in the ring, the longer it waits before it leaves the zone, so that a slow line is not used by all at once.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/rng.h"
#include "hearsay/time.h"

namespace hearsay::services::files {

// A member that is up, and has the file or fetches it.
struct Peer {
  std::string name;
  std::string zone{};
  bool holds = false;  // it has published that it has the whole file
  bool operator==(const Peer&) const = default;
};

// Who this member is, and where the file comes from.
struct Place {
  std::uint64_t file = 0;  // any hash of the file
  std::string self;
  std::string zone{};
  std::string origin{};
  std::string origin_zone{};
};

// The distances between neighbours in a ring of this size.
std::vector<std::size_t> neighbour_distances(std::size_t members);

class Neighbours {
 public:
  Neighbours(Place place, base::Rng rng) : place_(std::move(place)), rng_(rng) {}

  // All peers but this member.
  void set_peers(std::vector<Peer> peers);
  // Null: it is no peer.
  const Peer* find(const std::string& name) const;
  bool is_far(const std::string& name) const;

  // Whom to connect to now, and which of the further peers to give up for it.
  struct Changes {
    std::vector<std::string> dial;
    std::optional<std::string> drop;
  };
  // `linked`: peers with a connection. `quiet`: for how long this member has got nothing; none: it has the file.
  // `lags`: a neighbour is far ahead of it.
  Changes next(Time now, const std::set<std::string>& linked, std::optional<Duration> quiet, bool lags);
  // Whether pieces may be fetched from other zones.
  bool may_cross() const { return imports_ || crosses_; }
  // Whether next() would ever name somebody to a member that has the file.
  bool exports() const;

  // The connection is made, or has failed or ended. The next attempt waits, and longer each time.
  void on_connected(const std::string& name) { dialling_.erase(name); }
  void on_lost(Time now, const std::string& name);
  void on_piece_from(const std::string& name);
  void ban(Time until, const std::string& name) { banned_[name] = until; }
  bool is_banned(Time now, const std::string& name) const;

 private:
  struct Retry {
    Time at{};
    Duration pause{};
  };
  // The names of a zone, in the order of its ring.
  std::vector<std::string> ring_of(const std::string& zone) const;
  void plan();
  void plan_far();
  // True: this member imports the file from any zone that has it.
  bool plan_without_origin();
  bool may_dial(Time now, const std::set<std::string>& linked, const std::string& name) const;
  std::optional<std::string> pick_further(Time now, const std::set<std::string>& linked, bool starves);

  Place place_;
  base::Rng rng_;
  std::vector<Peer> peers_;  // by name
  std::vector<std::string> near_;
  std::vector<std::string> far_;
  std::size_t rank_ = 0;
  bool imports_ = false;
  bool crosses_ = false;
  std::deque<std::string> further_;
  Time next_further_{};
  std::set<std::string> dialling_;
  std::map<std::string, Retry> retries_;
  std::map<std::string, Time> banned_;
};

}  // namespace hearsay::services::files
