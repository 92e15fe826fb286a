// Streams the instances of one service, or of all, and then every change. Sends an event "change" for each
// instance, and "current" whenever the reader has all of them as they were at one moment.
//
// Remembers what the reader has, and compares that with the catalogue when the reader can take more. So a slow
// reader misses only states that are over.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "agent/api/service_news.h"
#include "agent/member/cluster.h"
#include "api/types/services.h"
#include "hearsay/catalogue.h"
#include "http/server.h"

namespace hearsay::agent {

class ServiceStream : public std::enable_shared_from_this<ServiceStream> {
 public:
  // `wanted`: the service ("": all), the worst health, and the tags.
  static void start(const Cluster& cluster, ServiceNews& news, FindInstances wanted,
                    const std::shared_ptr<http::Exchange>& reply);
  ~ServiceStream();
  ServiceStream(const ServiceStream&) = delete;
  ServiceStream& operator=(const ServiceStream&) = delete;

 private:
  // What the reader knows of an instance.
  struct Sent {
    std::uint64_t changed = 0;
    Health member_health = Health::passing;
    Address member_address;
    bool operator==(const Sent&) const = default;
  };
  using Place = std::pair<std::string, std::string>;  // member and id

  ServiceStream(const Cluster& cluster, FindInstances wanted) : cluster_(cluster), wanted_(std::move(wanted)) {}
  // Sends as much as the reader can take.
  void send_more();
  // False: there is more of this service than the reader can take now.
  bool send_changes(const std::string& service);
  void send(const api::InstanceChange& change);

  const Cluster& cluster_;
  const FindInstances wanted_;
  std::function<void()> end_;
  std::shared_ptr<http::EventStream> stream_;
  std::set<std::string> changed_;  // services to compare
  std::map<std::string, std::map<Place, Sent>> sent_;
  bool current_ = false;
  bool is_due_ = false;    // send_more() waits for its turn
  std::size_t ahead_ = 0;  // bytes that the reader has not yet read
};

}  // namespace hearsay::agent
