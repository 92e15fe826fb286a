// Writes a JSON list item by item, for Exchange::respond_in_slices. Use it for every list that grows with the
// cluster or its data.
#pragma once

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "http/server.h"

namespace hearsay::agent {

// Returns the next item. Null: this one is left out. None: there are no more.
using NextItem = std::function<std::optional<boost::json::value>()>;

// The views of these items; `view` returns null for one that is left out.
template <class Item, class View>
NextItem views_of(std::shared_ptr<const std::vector<Item>> items, View view) {
  return [all = std::move(items), show = std::move(view),
          at = std::size_t{0}]() mutable -> std::optional<boost::json::value> {
    if (at == all->size()) return std::nullopt;
    return std::optional<boost::json::value>(std::in_place, show((*all)[at++]));
  };
}

template <class Item, class View>
NextItem views_of(std::vector<Item> items, View view) {
  return views_of(std::make_shared<const std::vector<Item>>(std::move(items)), std::move(view));
}

// Writes `[...]` between two texts.
inline http::BodyWriter json_list(NextItem items, std::string before = "", std::string after = "") {
  return [next = std::move(items), head = std::move(before) + "[", tail = "]" + std::move(after) + "\n",
          is_first = true](std::string& body) mutable {
    body += std::exchange(head, {});
    const auto item = next();
    if (!item) {
      body += tail;
      return false;
    }
    if (item->is_null()) return true;
    if (!std::exchange(is_first, false)) body += ',';
    body += boost::json::serialize(*item);
    return true;
  };
}

// Writes an object with the fields of `before`, the list as the field `name`, and the fields of `after`.
inline http::BodyWriter json_with_list(const boost::json::object& before, std::string_view name, NextItem items,
                                       const boost::json::object& after = {}) {
  std::string head = boost::json::serialize(before);
  head.pop_back();
  head += (before.empty() ? "\"" : ",\"") + std::string(name) + "\":";
  std::string tail = boost::json::serialize(after).substr(1);
  return json_list(std::move(items), std::move(head), after.empty() ? tail : "," + tail);
}

}  // namespace hearsay::agent
