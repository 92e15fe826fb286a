// The table of all known members, changed by apply(Claim) -> Outcome.
//
// Invariants: Only apply() changes parts 1 to 3 of a row. A row's incarnation never goes back while the row
// exists, unless a member that left, or has been dead for long, returns at another address. Our own row changes
// only by our own claims. A refused, stale or conflicting claim changes nothing.
#pragma once

#include <array>
#include <boost/container/small_vector.hpp>
#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "base/interner.h"
#include "hearsay/config.h"
#include "hearsay/member.h"
#include "hearsay/time.h"
#include "membership/table/claim.h"
#include "membership/table/precedence.h"
#include "membership/table/prunes.h"
#include "membership/table/row.h"
#include "membership/table/signed_leave.h"
#include "membership/table/zone_table.h"

namespace hearsay::table {

inline constexpr std::size_t kAccusersMax = 16;

// How this node has come into its cluster.
struct Arrival {
  Time joined_at = kNever;     // when a peer first answered its join
  bool is_with_seed = false;   // a seed has turned out to be this node itself, or a member that has joined it
  std::size_t missed = 0;      // members from before its restart that are not in the table yet (join/former)
  std::size_t open_joins = 0;  // those of the application that have neither succeeded nor failed yet
  // The members that were up when its last run ended, even if it misses them no more.
  std::set<std::string> saved_peers;
  WallTime started{};
  // The last node that has probed this one by name or sent it heartbeats, but was not in the table.
  std::string unknown_prober;
  Time probed_at{};

  void note_unknown_prober(std::string_view name, Time now) {
    unknown_prober = name;
    probed_at = now;
  }
};

class MemberTable {
 public:
  // `ours` are the versions that we advertise. Claims about members that cannot speak with us are refused.
  MemberTable(base::Interner& interner, const Config& config, const Versions& ours);
  ~MemberTable();
  MemberTable(const MemberTable&) = delete;
  MemberTable& operator=(const MemberTable&) = delete;

  // Applies the settings that may change while the node runs: limits.members_max, swim.gossip_to_the_dead,
  // swim.probe_interval, crash.
  void configure(const Config& config);

  // Signed facts are longer than memberlist allows.
  void allow_longer_meta(std::size_t by) { meta_bytes_max_ = kMetaBytesMax + by; }
  // Allocates memory for exactly this many rows.
  void reserve(std::size_t rows);

  // The only way to change the table. O(1), but O(N) for ForgetClaim.
  Outcome apply(Now now, const Claim& claim);

  // Returns true if apply() would find this claim of another node stale, and nobody would react to it: the member
  // is up, and its row says the same, at this or a higher incarnation. Most gossip is like that.
  bool is_echo(const AliveClaim& alive) const;

  // The member itself said that it is in our cluster.
  void heard_cluster(MemberId id) {
    if (contains(id)) rows_[id.index].named_cluster = true;
  }
  // The member itself gave a sign of life: an ack, a ping or a stream. Not for relayed news.
  void heard_from(MemberId id, Time at);
  void probe_failed(MemberId id);
  // The member's machine says that nobody listens on its port.
  void refused(MemberId id);
  // The member publishes services, so that doubts about it matter to their clients (DoubtClaim).
  void serves(MemberId id, bool serves) {
    if (serves) {
      serving_.insert(id.index);
    } else {
      serving_.erase(id.index);
    }
  }
  bool is_serving(MemberId id) const { return serving_.contains(id.index); }
  // The member itself showed that it runs hearsay. Forgotten when its incarnation or address changes.
  void heard_extension(MemberId id, bool tells_evidence, bool keeps_state, bool answers_queries = true);
  // The member could have shown it and did not. Forgotten likewise, except for the effect on Member::life.
  void heard_no_extension(MemberId id);

  MemberId find(std::string_view name) const;
  MemberId self() const { return self_; }
  bool contains(MemberId id) const {
    return id.index < rows_.size() && rows_[id.index].used && rows_[id.index].reuse == id.reuse;
  }
  // REQUIRES: contains(id)
  const Row& row(MemberId id) const {
    CHECK(contains(id));
    return rows_[id.index];
  }
  const Row& self_row() const { return row(self_); }
  // Prefetches the row because it will be needed soon. Any id is allowed.
  void expect(MemberId id) const {
    if (id.index < rows_.size()) __builtin_prefetch(&rows_[id.index]);
  }

  std::string_view name(MemberId id) const { return interner_->text(row(id).name); }
  ByteView addr(MemberId id) const { return interner_->view(row(id).addr); }
  ByteView meta(MemberId id) const { return interner_->view(row(id).meta); }
  // True if a member is, or was last, at this address. Port 0 stands for any port. O(1).
  bool is_known_address(const Address& address) const;
  // Calls visit(MemberId) for each member at this address. O(1), but O(N) if several are there.
  template <class Visit>
  void for_each_at(const Address& place, Visit visit) const {
    if (!is_known_address(place)) return;
    if (const MemberId only = only_at(place); only.valid()) return void(visit(only));
    for (const MemberId id : order_) {
      if (same_place(address(id), place)) visit(id);
    }
  }
  // True if another member has, or had last, the same address and port. O(1).
  bool shares_place(MemberId id) const;
  Address address(MemberId id) const { return Address::from_ip(addr(id), row(id).port); }
  bool is_self(MemberId id) const { return id == self_; }
  const Versions& our_versions() const { return ours_; }
  // How long a suspect has before it fails, when the reason of its silence is known. Counted from the beginning of
  // the suspicion. Time{}: no reason is known, or it is no suspect.
  Time excused_until(MemberId id) const;
  // The same, or a reason was reported lately and nobody suspects the member yet.
  bool is_excused(Time now, MemberId id) const;
  // It was found paused, and has given no sign of life since.
  bool is_paused(Time now, MemberId id) const;
  // With heartbeats: the same, however long ago that was.
  bool has_stood_still(MemberId id) const;
  // It has said that its present run ends. That outlasts its excuse.
  bool has_said_farewell(MemberId id) const;
  // In the heartbeat protocol, that is a sign of life, if the counter is from after the excuse. `sent_after`: it is
  // no older than this. The excuse stays.
  void counter_rose(MemberId id, Time sent_after);
  void end_excuse(MemberId id) { excuses_.erase(id.index); }
  // The last facts of a forgotten member. REQUIRES: one call for each accepted ForgetClaim.
  Member take_forgotten(std::string_view name);
  // The accusers of a suspect, the first one first; empty for other members.
  std::vector<std::string> accusers(MemberId id) const;

  // All rows, sorted by name, so that nodes that know the same send the same bytes.
  std::span<const MemberId> order() const { return order_; }
  std::uint32_t size() const { return static_cast<std::uint32_t>(order_.size()); }
  std::uint32_t count(Status status) const { return counts_[static_cast<std::size_t>(status)]; }
  // Members whose verdict is alive or suspect, this node included.
  std::uint32_t up() const { return up_; }
  // Those of them that are near (zone_table.h).
  std::uint32_t near_up() const { return near_up_; }
  // Those of these that this node has heard directly. The others may have been invented.
  std::uint32_t heard() const { return heard_ + (self_row().last_contact == Time{} ? 1u : 0u); }

  const Prunes& prunes() const { return prunes_; }
  Prunes& prunes() { return prunes_; }
  const SignedLeaves& signed_leaves() const { return signed_leaves_; }
  SignedLeaves& signed_leaves() { return signed_leaves_; }
  const Arrival& arrival() const { return arrival_; }
  Arrival& arrival() { return arrival_; }

  const ZoneTable& zones() const { return zones_; }
  ZoneTable& zones() { return zones_; }
  // The members that this node probes and gossips with, and itself: all of them, unless it has a zone.
  std::span<const MemberId> nearby() const { return zones_.is_on() ? zones_.nearby() : order(); }
  bool is_far(MemberId id) const { return zones_.is_far(id); }
  // It is up as last known, and its zone is cut off or only this node's last run knew it.
  bool is_unreachable(MemberId id) const {
    return is_far(id) && (zones_.of(id)->cut_off_since || row(id).incarnation == 0) && is_up(row(id).verdict);
  }
  // The caller reads these from the member's tags, because it knows how meta is encoded.
  void set_zone(MemberId id, const std::string& zone, bool gateway, const std::optional<Address>& outside);
  void set_cut_off(std::string_view zone, std::optional<Time> since);

  // How apply() would judge another address for this member.
  AddressRuling ruling(Time now, MemberId id, ByteView addr, std::uint16_t port) const;

  // A hash of what all nodes should agree on: name and incarnation of every member that is up. It does not depend
  // on the order in which they were learned. O(1).
  std::uint64_t view_hash() const { return view_hash_; }

  // A copy for the application. The caller adds the tags, because it knows how meta is encoded.
  Member describe(MemberId id) const;
  // Grows with every accepted claim, even if only an incarnation or an intent time changes.
  std::uint64_t version() const { return version_; }

  template <class Archive>
  void fields(Archive& archive) {
    for (const MemberId id : order_) {
      Row& row = rows_[id.index];
      std::string text(interner_->text(row.name));
      Bytes addr_bytes = to_bytes(interner_->view(row.addr));
      Bytes meta_bytes = to_bytes(interner_->view(row.meta));
      archive(text, addr_bytes, meta_bytes, row.incarnation, row.port, row.versions, row.verdict, row.intent,
              row.failed_probes, row.reuse, row.intent_time, row.verdict_since, row.status_since, row.last_contact);
      bool speaks_hearsay = row.speaks_hearsay;
      bool tells_evidence = row.tells_evidence;
      bool keeps_state = row.keeps_state;
      std::vector<std::string> accused_by = accusers(id);
      bool is_plain = row.is_plain;
      bool refuses = row.refuses;
      Time excused = excused_until(id);
      archive(speaks_hearsay, tells_evidence, keeps_state, is_plain, refuses, accused_by, excused);
    }
    archive(arrival_.joined_at, arrival_.is_with_seed);
  }

 private:
  Outcome apply(Now now, const Claim& claim, const AliveClaim& alive);
  Outcome apply(Now now, const Claim& claim, const SuspectClaim& suspect);
  Outcome apply(Now now, const Claim& claim, const DeadClaim& dead);
  Outcome apply(Now now, const Claim& claim, const IntentClaim& intent);
  Outcome apply(Now now, const Claim& claim, const ExcuseClaim& excuse);
  Outcome apply(Now now, const Claim& claim, const DoubtClaim& doubt);
  Outcome apply(Now now, const Claim& claim, const NewLifeClaim& life);
  Outcome apply(Now now, const Claim& claim, const ForgetClaim& forget);

  // The steps for an AliveClaim.
  bool is_well_formed(const Claim& claim, const AliveClaim& alive) const;
  Outcome apply_to_unknown(Now now, const Claim& claim, const AliveClaim& alive);
  AddressRuling judge_claimed_address(Time now, const Claim& claim, const AliveClaim& alive, MemberId id) const;
  std::optional<Outcome::Kind> maybe_reject(const AliveClaim& alive, Row& row, AddressRuling address,
                                            bool same_facts);
  Outcome accept_alive(Now now, const Claim& claim, const AliveClaim& alive, MemberId known, AddressRuling address,
                       bool same_facts);
  Outcome appear(Now now, const Claim& claim, const AliveClaim& alive);

  Outcome outcome(Outcome::Kind kind, const Claim& claim, MemberId id) const;
  // Refuses the claim because of its incarnation.
  Outcome absurd(const Claim& claim, MemberId id) const;
  // Fills in the row's state after an accepted claim.
  void finish(Outcome& result) const;
  // The position of the name in order_, or where it would be inserted.
  std::vector<MemberId>::const_iterator place_of(std::string_view name) const;
  MemberId make_row(std::string_view name);
  void store_facts(Row& row, const AliveClaim& alive);
  void set_standing(Now now, MemberId id, Verdict verdict, Intent intent);
  // Forgets the accusers and the excuse.
  void drop_accusers(MemberId id);
  void begin_life(MemberId id) { lives_[id.index] = ++latest_life_; }
  std::optional<std::uint32_t> life_of(MemberId id) const;
  // Counts a row that is up or heard. Take it out before the row changes, and put it back afterwards.
  void count_up(MemberId id, bool present);
  // The row's part of the view hash. Subtract it before the row changes, and add it afterwards.
  std::uint64_t view_share(const Row& row) const;
  void count_address(const Row& row, bool present);
  // Invalid unless exactly one member has this address and port.
  MemberId only_at(const Address& address) const;

  base::Interner* interner_;
  std::string self_name_;
  Family family_;
  Versions ours_;
  std::uint32_t members_max_ = 0;
  std::size_t meta_bytes_max_ = kMetaBytesMax;
  Duration reclaim_after_{};
  Duration probe_interval_{};
  Duration pause_max_{};
  bool hears_of_lives_ = true;

  ZoneTable zones_;
  Prunes prunes_;
  SignedLeaves signed_leaves_;
  Arrival arrival_;
  std::vector<Row> rows_;
  std::vector<std::uint32_t> free_;
  std::vector<MemberId> order_;
  // By the handle of the name: the row's index plus one; 0: no row. Handles are dense, so this is smaller than a
  // hash table and needs one memory access less.
  std::vector<std::uint32_t> by_name_;
  using Accusers = boost::container::small_vector<base::Interner::Handle, 4>;
  boost::unordered_flat_map<std::uint32_t, Accusers> accusers_;  // by row, while suspect
  std::multimap<std::string, Member, std::less<>> forgotten_;    // until their outcomes are reported
  struct HeldExcuse {
    Time heard{};  // latest
    bool restarts = false;
    bool counter_rose = false;
  };
  boost::unordered_flat_map<std::uint32_t, HeldExcuse> excuses_;  // by row, while it is up
  boost::unordered_flat_map<std::uint32_t, Time> doubted_;        // by row: the latest doubt
  boost::unordered_flat_set<std::uint32_t> serving_;
  // For people only (Member::life). By row; members without an entry are in their first life, the number 1.
  boost::unordered_flat_map<std::uint32_t, std::uint32_t> lives_;
  std::uint32_t latest_life_ = 1;
  // The key is small, because a node in a large cluster holds many: the handle of the normalized IP address, and
  // the port.
  static std::uint64_t place(base::Interner::Handle ip, std::uint16_t port) {
    return std::uint64_t{ip} << 16 | port;
  }
  struct Rows {
    std::uint32_t count = 0;
    std::uint32_t indexes = 0;  // combined by exclusive or, which leaves the index of a single row
  };
  boost::unordered_flat_map<std::uint64_t, Rows> addresses_;
  std::vector<std::uint32_t> rows_at_ip_;  // how many, by the handle of the normalized IP address
  MemberId self_;
  std::array<std::uint32_t, 5> counts_{};
  std::uint32_t up_ = 0;
  std::uint32_t near_up_ = 0;
  std::uint32_t heard_ = 0;
  std::uint64_t version_ = 1;
  std::uint64_t view_hash_ = 0;
};

}  // namespace hearsay::table
