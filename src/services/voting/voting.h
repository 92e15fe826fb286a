// Elections by named voters (hearsay/voting.h). This connects a member's voter and candidate with the network and
// the disk, and declares a leadership to services/leader, which tells the other members.
//
// The table of members only says where a voter is. Whether it counts as failed changes nothing: it is still asked,
// and still counts for the size of the majority.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "hearsay/voting.h"
#include "services/service.h"
#include "services/voting/candidate.h"
#include "services/voting/voter.h"

namespace hearsay::services {

class Voting final : public Service {
 public:
  Voting(const Config& config, base::Rng rng) : self_(config.name), rng_(rng) {}

  void on_command(Context& context, CommandId id, const JoinElection& join);
  void on_command(Context& context, CommandId id, const LeaveElection& leave);
  void on_command(Context& context, CommandId id, const VoteKept& kept);
  std::vector<ElectionStatus> read(const ReadElections& all, Time now) const;

  void meet(ServiceRegistry& registry) override { registry_ = &registry; }
  bool on_message(Context& context, const Origin& origin, wire::HearsayType type, ByteView body) override;
  void on_outcome(Context& context, const component::Outcome& outcome) override;
  void on_time(Context& context) override;
  Time next_deadline() const override;
  void fill(NodeInfo& info) const override;
  void hash(component::HashArchive& archive) override;

 private:
  struct OwnElection {
    voting::Terms terms;
    std::string address;
    std::optional<voting::Voter> voter;
    std::optional<voting::Candidate> candidate;
    std::uint64_t writing = 0;   // the number of the KeepVote that is not answered yet
    std::uint64_t declared = 0;  // the epoch that services/leader was told; 0: none
    Time declared_until{};
    std::vector<std::string> strangers;  // voters that are no members
    Time touched{};                      // its last input

    template <class Archive>
    void fields(Archive& archive) {
      archive(terms, address, voter, candidate, writing, declared, declared_until, strangers, touched);
    }
  };

  std::optional<Error> validate_join(const JoinElection& join) const;
  std::uint64_t new_run(const Context& context);
  void hear(Time now, OwnElection* election, const wire::VoteRequest& request, voting::Post& post) const;
  static void hear(Time now, OwnElection& election, const wire::VoteAnswer& answer, voting::Post& post);
  // Does what the post says, and what follows from it.
  void settle(Context& context, OwnElection& election, voting::Post post);
  // Tells services/leader how long the candidate leads.
  void declare(Context& context, OwnElection& election, voting::Post& post);
  void resign(Context& context, OwnElection& election, Duration pause, voting::Post& post);
  void withdraw(Context& context, OwnElection& election);
  static void find_strangers(const Context& context, OwnElection& election);
  static std::vector<std::string> warnings_of(const OwnElection& election, Time now);

  std::string self_;
  base::Rng rng_;
  ServiceRegistry* registry_ = nullptr;
  std::map<std::string, OwnElection, std::less<>> elections_;
  std::uint64_t writes_ = 0;
  std::uint64_t won_ = 0;
  std::uint64_t unkept_ = 0;
};

}  // namespace hearsay::services
