// Checks whether members may enter the table (hearsay/admission.h).
//
// News of a refused member keeps arriving. Each refusal is counted, the latest names are kept with their reasons,
// and warnings are limited for each name and for all together.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "hearsay/admission.h"
#include "hearsay/counters.h"
#include "hearsay/time.h"
#include "membership/component/outbox.h"
#include "membership/component/source_budget.h"
#include "membership/table/claim.h"
#include "membership/table/member_table.h"

namespace hearsay::component {

inline constexpr std::size_t kRefusalsKept = 16;
inline constexpr unsigned kRefusalWarningsMax = 8;  // in one interval, for all names together
inline constexpr Duration kRefusalInterval = std::chrono::seconds(60);

// Addresses where nodes of other clusters answer (join/outsiders). Each is barred for ten minutes.
class Outsiders {
 public:
  static constexpr std::size_t kMax = 256;
  static constexpr Duration kBarred = std::chrono::minutes(10);
  static constexpr Duration kAskPause = std::chrono::minutes(1);

  // Whether to ask the node there for its cluster. False: it was asked within the last minute.
  bool may_ask(Time now, const Address& place) {
    const Entry* known = find(place);
    if (known != nullptr && now - known->asked < kAskPause) return false;
    keep({place, now, known == nullptr ? Time{} : known->barred});
    return true;
  }
  void bar(Time now, const Address& place) { keep({place, now, now}); }
  bool bars(Time now, const Address& place) const {
    const Entry* known = find(place);
    return known != nullptr && known->barred != Time{} && now - known->barred < kBarred;
  }
  // A node of our cluster runs on this machine now.
  void forgive(const Address& machine) {
    std::erase_if(entries_, [&](const Entry& entry) { return same_ip(entry.place, machine); });
  }

  template <class Archive>
  void fields(Archive& archive) {
    archive(entries_);
  }

 private:
  struct Entry {
    Address place;
    Time asked{};
    Time barred{};  // Time{}: it is not
    template <class Archive>
    void fields(Archive& archive) {
      archive(place, asked, barred);
    }
  };
  const Entry* find(const Address& place) const {
    const auto found =
        std::ranges::find_if(entries_, [&](const Entry& entry) { return same_place(entry.place, place); });
    return found == entries_.end() ? nullptr : &*found;
  }
  void keep(const Entry entry) {
    std::erase_if(entries_, [&](const Entry& known) { return same_place(known.place, entry.place); });
    if (entries_.size() == kMax) entries_.erase(entries_.begin());
    entries_.push_back(entry);
  }

  std::vector<Entry> entries_;
};

// Without encryption anybody can become a member, and invent others. So each member can introduce only so many
// newcomers at once, and then so many in a second. Further newcomers are asked themselves. Tables that this node
// has asked for are not limited.
inline constexpr unsigned kNewcomersBurst = 256;
inline constexpr unsigned kNewcomersRate = 16;

class Admission {
 public:
  SourceBudget newcomers{kNewcomersBurst, kNewcomersRate};
  Outsiders outsiders;

  // Why the claim is refused. None: it is admitted. Claims about this node, and those that repeat what the table
  // holds, are always admitted.
  std::optional<std::string> refuses(const AdmissionConfig& policy, const table::MemberTable& table,
                                     const table::AliveClaim& alive) const;
  // Records the refusal, and warns of it unless there was a warning lately.
  void refused(const Now& now, Outbox& out, const table::AliveClaim& alive, const Address& heard_from,
               std::string reason);
  // A node asked to join, and does not answer at the address that it claims.
  void unreached(const Now& now, Outbox& out, std::string_view name, const Address& claimed,
                 const Address& heard_from);
  // The latest first.
  std::vector<Refusal> latest() const;

  template <class Archive>
  void fields(Archive& archive) {
    archive(interval_since_, warnings_, newcomers, outsiders);
    for (Entry& entry : entries_) {
      archive(entry.refusal.name, entry.refusal.address, entry.refusal.reason, entry.refusal.last,
              entry.refusal.count, entry.warned);
    }
  }

 private:
  struct Entry {
    Refusal refusal;
    Time warned{};  // Time{}: not yet
  };
  std::vector<Entry> entries_;
  Time interval_since_{};
  unsigned warnings_ = 0;
};

}  // namespace hearsay::component
