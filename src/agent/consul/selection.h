// Which rows a request wants, and in which order: ?tag, ?node-meta, ?near and ?filter.
#pragma once

#include <algorithm>
#include <boost/json/array.hpp>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "agent/consul/endpoint.h"

namespace hearsay::agent::consul {

// Whether a node has everything that ?node-meta=KEY:VALUE wants. `node` may be null.
bool has_wanted_meta(const http::Request& request, const Member* node);

// The wanted instances of a service. catalog/service and health/service have the same in the same order, because
// Traefik pairs their rows by position.
std::vector<const FoundInstance*> select_instances(const Context& context, const Call& call,
                                                   const ServiceView& view);

// The places of members by their distance from ?near; empty: the order stays.
std::map<std::string, std::size_t> places_by_distance(const Context& context, const http::Request& request);
template <class Row, class NameOf>
void sort_by_distance(const Context& context, const http::Request& request, std::vector<Row>& rows,
                      NameOf name_of) {
  const auto places = places_by_distance(context, request);
  if (places.empty()) return;
  std::ranges::stable_sort(rows, {}, [&](const Row& row) {
    const auto place = places.find(name_of(row));
    return place == places.end() ? places.size() : place->second;
  });
}

// Answers with the rows that ?filter accepts.
http::Response list_answer(const http::Request& request, boost::json::array rows);
// The same for a map.
http::Response map_answer(const http::Request& request, boost::json::object rows);

}  // namespace hearsay::agent::consul
