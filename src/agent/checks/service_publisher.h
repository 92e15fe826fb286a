// Tells the cluster about the instances of this agent and the health of its member, when something has changed.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/cluster.h"
#include "agent/log.h"
#include "hearsay/catalogue.h"
#include "hearsay/state_values.h"

namespace hearsay::agent {

// Belongs to the loop's thread. The cluster and the log must outlive its answers.
class ServicePublisher : public std::enable_shared_from_this<ServicePublisher> {
 public:
  // `failed` is called when something was not accepted, so that the caller tries again in a while.
  ServicePublisher(Cluster& cluster, Log& log, std::function<void()> failed)
      : cluster_(cluster), log_(log), failed_(std::move(failed)) {}

  void publish(const std::vector<ServiceInstance>& instances);
  // Deregisters all instances for which this is false.
  void keep(const std::function<bool(const std::string& id)>& is_there);
  // Publishes the state key "health". If somebody else has set it, such as [state] in the configuration, it stays
  // as it is. Passing is published only after something worse.
  void publish_health(Health health);

 private:
  struct Told {
    ServiceInstance instance;
    std::uint64_t number = 0;
    bool was_refused = false;
  };
  void write_health();
  void log_refused(const std::string& what, const Error& error);

  Cluster& cluster_;
  Log& log_;
  std::function<void()> failed_;
  std::map<std::string, Told> told_;
  std::uint64_t numbers_ = 0;
  Health health_ = Health::passing;
  std::optional<Health> told_health_;  // none: the key is not ours
  bool writes_health_ = false;
  std::string logged_;
};

}  // namespace hearsay::agent
