// Members and services as Consul shows them in JSON. Clients depend on each name, and on lists that are never null.
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/string.hpp>
#include <string>
#include <string_view>

#include "agent/checks/local_services.h"
#include "agent/consul/indexes.h"
#include "agent/consul/node_list.h"
#include "hearsay/catalogue.h"
#include "hearsay/coordinates.h"
#include "hearsay/member.h"

namespace hearsay::agent::consul {

// The version of Consul whose API this resembles most. Some clients read it as a number.
inline constexpr std::string_view kLikeConsul = "1.11.0";

// A UUID made from a text: always the same for the same one.
std::string uuid_of(std::string_view text);
// Different for each member. Traefik tells the instances of a service apart by this ID and their own.
std::string node_id(std::string_view member);

// Valid UTF-8.
boost::json::string text_of(std::string_view text);

class Objects {
 public:
  // `self`: the name of this member.
  Objects(const Services& cluster, Indexes& indexes, std::string self)
      : cluster_(cluster), indexes_(indexes), self_(std::move(self)) {}

  // ---- of the catalogue ----
  boost::json::object node(const Member& member) const;
  boost::json::object service(const FoundInstance& instance) const;
  // "serfHealth", which says whether the member is alive, and then its own checks.
  boost::json::array node_checks(const std::string& member, bool is_up) const;
  // The checks of an instance, without those of its node.
  boost::json::array checks(const FoundInstance& instance) const;
  // `node`: of the instance; null if its member is not known any more.
  boost::json::object health_row(const FoundInstance& instance, const Member* node) const;
  boost::json::object catalogue_row(const FoundInstance& instance, const Member* node) const;

  // ---- of this agent ----
  std::string own_datacenter(const Nodes& nodes) const;
  boost::json::object own_service(const ServiceInstance& instance, const Nodes& nodes) const;
  // `instance`: null for a check of the whole member.
  boost::json::object own_check(const CheckStatus& status, const ServiceInstance* instance) const;
  boost::json::object member(const Member& member) const;

 private:
  boost::json::object node(const FoundInstance& instance, const Member* node) const;

  const Services& cluster_;
  Indexes& indexes_;
  const std::string self_;
};

boost::json::object coordinate_view(const Coordinate& coordinate);

}  // namespace hearsay::agent::consul
