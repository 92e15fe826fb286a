// Leaders as known to all nodes (hearsay/leader.h).
//
// For each name, a node keeps the newest entry that it has ever received. It does not matter which member sent it,
// or whether that member still exists. All entries of a name have a total order (wire::Lead), and the newer one
// replaces the older. So nodes that have received the same entries keep the same ones, and an old leader never
// comes back.
//
// New entries are gossiped. Comparisons find those that a rumor missed: every few seconds a node sends the hash of
// its entries to a random peer, and new or returned members get it at once. If the hashes differ, both nodes
// exchange all entries on a stream. Until a name has had a leader, nothing is sent.
//
// Beyond kLeaderNamesKept names, those are forgotten that have been without a leader for the longest time, and
// first those that had only one epoch. Of the others, the last 128 are never forgotten. Nodes exchange these times
// and keep the later one, so that all forget the same names.
//
// Within an epoch, the reporting member may change. If it fails, or its time is over, another member with the same
// report (`own_`) takes its place. After a restart, a member may receive an entry that its previous run sent, and
// that it no longer supports. Then it revokes the entry.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/rng.h"
#include "hearsay/leader.h"
#include "services/greetings.h"
#include "services/leader/questions.h"
#include "services/service.h"
#include "wire/leader.h"

namespace hearsay::services {

inline constexpr Duration kLeadersCompare = std::chrono::seconds(10);
// After a new entry, this many comparisons come sooner.
inline constexpr unsigned kEagerMax = 3;
inline constexpr Duration kEagerCompare = std::chrono::seconds(2);
inline constexpr Duration kLeadersExchangePause = std::chrono::seconds(1);
// Limit for exchanges that we have begun, with one per machine. So a member that never answers does not delay the
// others.
inline constexpr std::size_t kLeadersExchangesMax = 4;

class Leaders final : public Service {
 public:
  Leaders(const Config& config, base::Rng rng) : self_(config.name), rng_(rng) {}

  void on_command(Context& context, CommandId id, const TakeLead& lead);
  void on_command(Context& context, CommandId id, const StepDown& lead);
  std::optional<Leader> read(const ReadLeader& question, Time now) const { return find(question.name, now); }
  std::vector<Leader> read(const ReadLeaders& question, Time now) const;
  std::set<wire::KeyId> read(const ListLeaderAuthors& question, Time now) const;

  bool on_message(Context& context, const Origin& origin, wire::HearsayType type, ByteView body) override;
  void on_stream_end(Context& context, StreamId stream, const std::string& why) override;
  void compare_with(Context& context, MemberId peer) override;
  Copy copy_from(Context& context, MemberId peer) override;
  void forget_copy() override { last_copy_ = {}; }
  void on_zone_changed(Context& context) override;
  void on_identities_changed(Context& context) override;
  void on_outcome(Context& context, const component::Outcome& outcome) override;
  void on_time(Context& context) override;
  Time next_deadline() const override;
  void fill(NodeInfo& info) const override;
  void hash(component::HashArchive& archive) override;

 private:
  struct Known {
    std::uint64_t epoch = 0;
    bool resigned = false;
    std::uint32_t version = 0;
    wire::Lead::State state = wire::Lead::State::leads;
    std::string address;
    std::string member;
    bool present = false;  // whether that member is present, and may still lead
    std::string rival;
    std::string proof;
    std::uint64_t ended_ms = 0;  // since when it has no leader, by the wall clock; 0: it has one
    Leader told{};               // last reported to the application

    bool leads() const { return !resigned && state == wire::Lead::State::leads && present; }
    template <class Archive>
    void fields(Archive& archive) {
      archive(epoch, resigned, version, state, address, member, present, rival, ended_ms);
    }
  };
  using Line = std::map<std::string, Known, std::less<>>::value_type;
  // What this node's application has declared.
  struct Own {
    std::uint64_t epoch = 0;
    std::string address;
    Time until = kNever;
    template <class Archive>
    void fields(Archive& archive) {
      archive(epoch, address, until);
    }
  };

  // Why this declaration is refused; none: it is accepted.
  std::optional<Error> validate_lead(const Context& context, const TakeLead& lead) const;
  // Handles an entry from any node. `rumor`: others may not have received it. `ended_ms`: as the sender says.
  void take(Context& context, const wire::Lead& news, bool rumor, std::uint64_t ended_ms = 0);
  bool admit_name(Context& context, const wire::Lead& news, bool rumor, std::uint64_t ended_ms);
  void store_and_spread(Context& context, Line& line, const wire::Lead& news, bool others_may_lack_it);
  // Makes room for a new name. False: it would be the first to be forgotten, or no other may be.
  bool make_room(std::uint64_t epoch, std::uint64_t ended_ms);
  // False: the cluster has identities, and the entry is not signed by a member that may lead this name, or could.
  bool is_permitted(Context& context, const Origin& origin, wire::Lead news) const;
  static bool is_author_present(const Context& context, const Line& line);
  // Sends the next entry of this epoch in our own name.
  void say(Context& context, std::string_view name, wire::Lead next);
  // Compares the known entry with what our application has declared, and answers if they differ.
  void uphold(Context& context, const std::string& name);
  void lapse(Context& context);
  void tell_application(Context& context, Line& line);
  Leader leader_of(const Line& line, Time now) const;
  std::optional<Leader> find(std::string_view name, Time now) const;

  void set_present(Context& context, Line& line, bool present);
  void tell_hash(Context& context, MemberId peer);
  void compare(Context& context);
  void exchange(Context& context, MemberId peer);
  // False: we did not open this stream.
  bool end_exchange(StreamId stream, Copy result);
  // All entries as a message on a stream.
  Bytes lines() const;

  std::string self_;
  base::Rng rng_;
  std::map<std::string, Known, std::less<>> known_;
  std::map<std::string, Own, std::less<>> own_;
  std::uint64_t hash_ = 0;  // of all known entries, independent of their order of arrival
  std::uint64_t conflicts_ = 0;
  std::uint64_t compared_ms_ = 0;  // the wall clock at the last comparison
  Time tick_ = kNever;             // when to compare with a peer
  unsigned eager_ = 0;             // how many of the next comparisons come sooner
  Greetings greetings_;
  std::vector<std::pair<StreamId, Address>> exchanges_;  // with the peer's address
  LastCopy last_copy_;
  Address last_asked_;
  Time exchange_after_{};         // the earliest time to ask the same peer again
  std::vector<MemberId> picked_;  // reused buffer
};

}  // namespace hearsay::services
