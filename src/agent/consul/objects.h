// Members and services as Consul shows them in JSON. Clients depend on each name, and on lists that are never null.
#pragma once

#include <boost/json/object.hpp>
#include <boost/json/string.hpp>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "agent/checks/local_services.h"
#include "agent/consul/indexes.h"
#include "hearsay/catalogue.h"
#include "hearsay/coordinates.h"
#include "hearsay/member.h"

namespace hearsay::agent::consul {

// A UUID made from a text: always the same for the same one.
std::string uuid_of(std::string_view text);
// Different for each member. Traefik tells the instances of a service apart by this ID and their own.
std::string node_id(std::string_view member);

// Valid UTF-8.
boost::json::string text_of(std::string_view text);

// All members at one moment. Those that left are not in Consul's catalogue.
class Nodes {
 public:
  using Members = std::shared_ptr<const std::vector<Member>>;
  Nodes() = default;
  explicit Nodes(Members members);
  const Members& members() const { return members_; }
  const std::vector<const Member*>& listed() const { return listed_; }  // by name
  const Member* find(std::string_view name) const;                      // null: it is not listed

 private:
  Members members_;
  std::vector<const Member*> listed_;
};

struct CheckView {
  std::string node;
  std::string id;
  std::string name;
  Health health = Health::passing;
  std::string notes{};
  std::string output{};
  std::string kind{};
  const ServiceInstance* instance = nullptr;  // null: it is a check of the node
  std::uint64_t created = 0;
  std::uint64_t changed = 0;
};

class Objects {
 public:
  Objects(std::string datacenter, const Indexes& indexes) : datacenter_(std::move(datacenter)), indexes_(indexes) {}

  boost::json::object node(const Member& member) const;
  boost::json::object service(const ServiceInstance& instance, std::uint64_t created, std::uint64_t changed) const;
  boost::json::object check(const CheckView& check) const;
  // Whether the member is alive, as Consul's check "serfHealth".
  boost::json::object node_check(const std::string& member, Health health) const;
  boost::json::object check(const std::string& node, const CheckStatus& status,
                            const ServiceInstance* instance) const;
  boost::json::object member(const Member& member) const;

  // The checks of an instance, without those of its node.
  boost::json::array checks(const FoundInstance& instance) const;
  // `node`: of the instance; null if its member is not known any more.
  boost::json::object health_row(const FoundInstance& instance, const Member* node) const;
  boost::json::object catalogue_row(const FoundInstance& instance, const Member* node) const;

  const std::string& datacenter() const { return datacenter_; }

 private:
  boost::json::object node(const FoundInstance& instance, const Member* node) const;

  const std::string datacenter_;
  const Indexes& indexes_;
};

boost::json::object coordinate_view(const Coordinate& coordinate);
boost::json::array tags_view_of(const ServiceInstance& instance);

}  // namespace hearsay::agent::consul
