// Cluster logic and its test. The members are real. Network and time are simulated, so the test takes milliseconds.
#include <hearsay/testing.h>

#include <cstdio>

using namespace hearsay;
using namespace std::chrono_literals;

// Of the living members, the one whose name sorts first leads. In production, pass a Host.
struct Election {
  explicit Election(Membership& membership) {
    membership.subscribe([this](const MemberList& members, const MemberChange*) {
      leader.clear();
      for (const Member& member : members) {
        if (member.status == Status::alive && (leader.empty() || member.name < leader)) leader = member.name;
      }
    });
  }
  std::string leader;
};

int main() {
  VirtualCluster cluster({"ada", "bob", "cleo"});
  const Election election(cluster["cleo"]);
  cluster.crash("ada");
  cluster.run_for(1min);
  std::printf("%s leads\n", election.leader.c_str());
  return election.leader == "bob" ? 0 : 1;
}
