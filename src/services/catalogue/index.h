// All instances that a node knows, by member and by service, and the answers to questions about them.
//
// Each change of a service gives it a new version. Answers are built when somebody asks, and kept until the next
// change. Only the counts of each service are kept up to date, so a change costs the same in a service of any size.
//
// Most instances of a service differ only in their address and port. They share all other fields, their *template*.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "hearsay/catalogue.h"

namespace hearsay::catalogue {

// What the membership says about a member.
struct Standing {
  Address address;
  bool listed = true;  // it has not left
  bool is_up = true;   // false: none of its instances should get requests
  std::string zone{};
  MemberFacts facts{};
  Health health() const { return is_up ? facts.health : Health::critical; }
  bool operator==(const Standing&) const = default;
};

// How many services without instances are remembered, so that their versions go on.
inline constexpr std::size_t kEmptyServicesMax = 4096;

class Index {
 public:
  Index() = default;
  Index(const Index&) = delete;
  Index& operator=(const Index&) = delete;

  // The functions that change something take the wall time, from which versions are made.
  void set_standing(WallTime now, const std::string& member, const Standing& standing);
  // Adds or replaces an instance. Below, `id` is always the form that keys have (key_of_id).
  void put(WallTime now, const std::string& member, ServiceInstance instance);
  void remove(WallTime now, const std::string& member, const std::string& id);
  void forget(WallTime now, const std::string& member);

  std::optional<ServiceInstance> find(std::string_view member, std::string_view id) const;
  bool has_instances(std::string_view member) const {
    const auto entry = members_.find(member);
    return entry != members_.end() && !entry->second.instances.empty();
  }

  // The instances of this member with ServiceInstance::listens, also if it has left.
  std::vector<std::string> listening_ids(std::string_view member) const;

  MemberFacts facts_of(std::string_view member) const {
    const auto entry = members_.find(member);
    return entry == members_.end() ? MemberFacts{} : entry->second.standing.facts;
  }
  std::uint64_t version() const { return version_; }

  std::shared_ptr<const ServiceView> view(const std::string& service) const;
  std::vector<FoundInstance> instances_of(std::string_view member) const;
  ServiceList list() const;
  // Without the number of changes.
  CatalogueFigures figures() const;
  ServiceChanged summary(const std::string& service) const;

  // The services that have changed since the last call, and whether an instance went out of service.
  struct Changes {
    std::set<std::string> services;
    bool lost = false;
  };
  Changes take_changes() { return std::exchange(changes_, {}); }

  template <class Archive>
  void fields(Archive& archive) {
    archive(members_, services_, version_, list_version_);
  }

 private:
  struct Held {
    std::shared_ptr<const ServiceInstance> common;  // its template
    std::string address;
    std::uint16_t port = 0;
    std::uint64_t created = 0;
    std::uint64_t changed = 0;
    mutable std::string place{};  // as in ServiceChanged::healthy; empty: not made since the last change
    ServiceInstance instance() const;
    template <class Archive>
    void fields(Archive& archive) {
      archive(common->service, port, common->health, created, changed);
    }
  };
  struct MemberEntry {
    Standing standing;
    std::map<std::string, Held, std::less<>> instances;  // by id
    template <class Archive>
    void fields(Archive& archive) {
      Health health = standing.health();
      archive(standing.address, standing.listed, health, instances);
    }
  };
  // These point into members_.
  struct Listed {
    const std::pair<const std::string, MemberEntry>* member = nullptr;
    const std::pair<const std::string, Held>* instance = nullptr;
    bool operator<(const Listed& other) const {
      return member == other.member ? instance->first < other.instance->first : member->first < other.member->first;
    }
  };
  using Counts = std::array<std::uint32_t, 3>;  // by Health
  struct Service {
    std::uint64_t version = 0;
    std::vector<std::weak_ptr<const ServiceInstance>> templates;  // the latest ones
    std::set<Listed> instances;                                   // by member and id
    Counts counts{};                                              // of the instances whose member is listed
    std::uint32_t with_epoch = 0;                                 // of those; they may hide each other
    mutable std::shared_ptr<const ServiceView> view;              // null: not built since the last change
    mutable std::optional<ServiceSummary> summary;                // the same
    template <class Archive>
    void fields(Archive& archive) {
      archive(version);
    }
  };
  static std::shared_ptr<const ServiceInstance> template_for(Service& service, ServiceInstance instance);
  std::uint64_t next_version(WallTime now);
  const ServiceSummary& summary_of(const std::string& key, const Service& service) const;
  // As its first instance spells it.
  std::string name_of(const std::string& key, const Service& service) const;
  // The service has changed. `listed`: the list of services may have changed, too.
  void touch(WallTime now, const std::string& service, bool listed);
  // Call with false before an instance or the standing of its member changes, and with true afterwards.
  void count(const MemberEntry& entry, const Held& held, bool is_present);
  Counts counts_of(const Service& service) const;
  static FoundInstance found(const std::string& member, const MemberEntry& entry, const Held& held);
  // Calls the function for each instance that is not hidden by the leave of its member, or by another
  // member's instance with the same id and an epoch, until it returns false.
  template <class F>
  void each_of(const Service& service, F f) const;

  std::map<std::string, MemberEntry, std::less<>> members_;
  std::map<std::string, Service, std::less<>> services_;  // by service_key()
  std::size_t empty_ = 0;                                 // services without instances
  std::uint64_t version_ = 0;
  std::uint64_t list_version_ = 0;
  Changes changes_;
};

}  // namespace hearsay::catalogue
