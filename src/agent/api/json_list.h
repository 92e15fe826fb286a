// Writes a JSON list item by item, for Exchange::respond_in_slices. Use it for every list that grows with the
// cluster or its data.
#pragma once

#include <algorithm>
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

#include "agent/api/reply.h"
#include "http/server.h"

namespace hearsay::agent {

// Returns the next item. Null: this one is left out. None: there are no more.
using NextItem = std::function<std::optional<boost::json::value>()>;

// The views of these items; `view` returns none for one that is left out.
template <class Item, class View>
NextItem views_of(std::shared_ptr<const std::vector<Item>> items, View view) {
  return [all = std::move(items), show = std::move(view),
          at = std::size_t{0}]() mutable -> std::optional<boost::json::value> {
    if (at == all->size()) return std::nullopt;
    return std::optional<boost::json::value>(std::in_place, api::to_json(show((*all)[at++])));
  };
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

// Writes a struct, with the items in place of its empty member `list`.
inline http::BodyWriter json_with_list(const api::Shape& shape, const void* answer, const void* list,
                                       NextItem items) {
  const auto field =
      std::ranges::find(shape.fields, list, [&](const api::Field& candidate) { return candidate.in(answer); });
  const std::string text = api::write_text(shape, answer);
  const std::size_t end = text.find("\"" + std::string(field->name) + "\":[]") + field->name.size() + 3;
  return json_list(std::move(items), text.substr(0, end), text.substr(end + 2));
}

// An answer whose `list` has the views of these items.
template <class Answer, class Row, class Item, class View>
Slices<Answer> sliced(const std::type_identity_t<Answer>& answer, std::vector<Row> Answer::* list,
                      std::shared_ptr<const std::vector<Item>> items, View view) {
  static_assert(std::is_convertible_v<decltype(view(items->front())), std::optional<Row>>);
  return {
      json_with_list(api::kShape<Answer>, &answer, &(answer.*list), views_of(std::move(items), std::move(view)))};
}

template <class Answer, class Row, class Item, class View>
Slices<Answer> sliced(const std::type_identity_t<Answer>& answer, std::vector<Row> Answer::* list,
                      std::vector<Item> items, View view) {
  return sliced(answer, list, std::make_shared<const std::vector<Item>>(std::move(items)), std::move(view));
}

}  // namespace hearsay::agent
