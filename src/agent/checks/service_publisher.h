// Tells the cluster about the instances of this agent and the health of its member, when something has changed.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "agent/log/log.h"
#include "agent/member/cluster.h"
#include "hearsay/catalogue.h"
#include "hearsay/state_values.h"

namespace hearsay::agent {

// The id "" stands for the whole member, of which only the checks and the health are published. The latter is the
// state key "health". If somebody else has set that key, such as [state] in the configuration, it stays as it is.
// Passing is published only after something worse.
//
// Belongs to the loop's thread. The cluster and the log must outlive its answers.
class ServicePublisher : public std::enable_shared_from_this<ServicePublisher> {
 public:
  using Done = std::function<void(const Result<void>&)>;

  // `failed` is called when publish() did not succeed, so that the caller tries again in a while.
  ServicePublisher(Cluster& cluster, Log& log, std::function<void(const std::string& id)> failed)
      : cluster_(cluster), log_(log), failed_(std::move(failed)) {
    told_.try_emplace("");
  }

  void publish(const ServiceInstance& whole);
  // The same, but the caller learns the result, and an error is not logged. REQUIRES: nothing else is published
  // with this id until `done` is called.
  void try_to_publish(const ServiceInstance& instance, Done done);
  void withdraw(const std::string& id);

 private:
  struct SentInstance {
    ServiceInstance instance;
    std::uint64_t number = 0;
    bool is_tentative = false;  // it comes from try_to_publish(), and may never enter the table
    bool was_refused = false;
  };
  ServiceInstance as_sent(ServiceInstance instance) const;
  // False: there are none.
  bool leave_out_notes();
  void send(const ServiceInstance& instance, Done done, bool is_tentative = false);
  void deregister(const std::string& id);
  void write_health();
  void log_refused(const std::string& what, const Error& error);

  Cluster& cluster_;
  Log& log_;
  std::function<void(const std::string& id)> failed_;
  std::map<std::string, SentInstance> told_;
  std::uint64_t numbers_ = 0;
  Health health_ = Health::passing;
  std::optional<Health> told_health_;  // none: the key is not ours
  bool leaves_out_notes_ = false;
  bool writes_health_ = false;
  Done health_done_;  // null: nobody waits for it
  std::string logged_;
};

}  // namespace hearsay::agent
