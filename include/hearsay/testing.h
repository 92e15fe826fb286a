// A cluster for the tests of your own program. Its members are the real ones, without sockets and under virtual
// time: a minute takes milliseconds, and the same seed gives the same run.
//
//   VirtualCluster cluster({"ada", "bob", "cleo"});
//   MyLogic logic(cluster["ada"]);  // takes a Membership&, in production a Host
//   cluster.crash("cleo");
//   cluster.run_for(10s);
//   EXPECT_EQ(logic.owner_of("key"), "bob");
//
// For one thread. Callbacks run only in run_for, and may call everything below. An unknown member or an invalid
// configuration throws NoValue (result.h).
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/config.h"
#include "hearsay/membership.h"
#include "hearsay/time.h"

namespace hearsay {

class VirtualCluster {
 public:
  // Starts these members, and lets them meet. `config` is for all of them; each has its own name and address.
  explicit VirtualCluster(const std::vector<std::string>& names, const Config& config = {}, std::uint64_t seed = 1);
  ~VirtualCluster();
  VirtualCluster(const VirtualCluster&) = delete;
  VirtualCluster& operator=(const VirtualCluster&) = delete;

  // The membership of this member, for the program that you test. It lives as long as the cluster.
  Membership& operator[](std::string_view name);
  void run_for(Duration duration);

  // Ends the member's process, with its listeners and the callbacks of unfinished commands. Until it is started
  // again it knows no members, and its commands end with the error wrong_state.
  void crash(std::string_view name);
  // Starts a new member, or a crashed one with empty memory. It joins the others while time passes.
  void start(const std::string& name);
  // Starts a new member in this zone (zones.h). It keeps the zone when it is started again. If the whole zone is
  // separated from some members, so is the new one.
  void start_in(const std::string& zone, const std::string& name);
  // Separates these members from all others.
  void cut(const std::vector<std::string>& names);
  // Separates only these two groups from each other.
  void cut_between(const std::vector<std::string>& names, const std::vector<std::string>& others);
  // Ends all separations.
  void heal();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace hearsay
