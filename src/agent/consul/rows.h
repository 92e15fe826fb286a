// Writes an answer that may be long: a list or a map, without the rows that ?filter rejects.
//
//   out.begin_list(Shape::node);
//   out.each(nodes, [&](const Member* node) { out.add(objects.node(*node)); });
//
// each() only notes the loop. It runs later, one item for each call of advance(), so that the agent can do other
// work in between. Its function may call each() again, as its last step.
#pragma once

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/consul/filter.h"
#include "agent/consul/shapes.h"
#include "http/message.h"

namespace hearsay::agent::consul {

// The JSON of a row in a list or map. With `depth`, it is indented as ?pretty wants it, and begins with a new line.
std::string row_text(const boost::json::value& row, unsigned depth);

class Rows {
 public:
  // The request must outlive this object.
  explicit Rows(const http::Request& request);

  // `shape`: of the objects that the filter looks at.
  void begin_list(Shape shape) { begin(shape, "[", "]"); }
  void begin_map(Shape shape) { begin(shape, "{", "}"); }
  // Makes the list or map the field `name` of another object. Call before begin_list() or begin_map().
  void put_into(boost::json::object outer, std::string_view name);

  template <class Item, class Write>
  void each(std::vector<Item> items, Write write) {
    loops_.emplace_back([all = std::move(items), write, next = std::size_t{0}]() mutable {
      if (next == all.size()) return false;
      write(all[next++]);
      return true;
    });
  }
  bool accepts(const boost::json::value& row) const { return !filter_ || filter_->accepts(row); }
  // Adds a row if the filter accepts it.
  void add(const boost::json::value& row);
  void add(std::string_view key, const boost::json::value& row);
  // Adds a row to a map without asking the filter.
  void add_accepted(std::string_view key, const boost::json::value& row);
  // Answers with this instead.
  void answer(http::Response whole);

  // Writes the next item. False: there is none.
  bool advance();
  http::Response take();
  std::size_t bytes() const { return bytes_; }
  std::uint64_t highest_index() const { return highest_index_; }  // of all objects in it

  std::uint64_t hash = 0;              // of the rows, whatever their order. An endpoint may add to it
  std::optional<std::uint64_t> index;  // set by an endpoint that has indexes of its own

 private:
  void begin(Shape shape, const char* open, const char* close);
  void append(const std::string& text, const boost::json::value& row);
  void note_indexes(const boost::json::value& value);

  const http::Request& request_;
  unsigned depth_;  // of the rows; 0: not indented
  std::optional<Filter> filter_;
  std::deque<std::function<bool()>> loops_;  // the innermost one last
  http::Response response_;
  bool is_whole_ = false;  // answer() was called
  std::string text_;       // not yet in `response_`
  std::string end_;
  bool is_empty_ = true;
  std::size_t bytes_ = 0;
  std::uint64_t highest_index_ = 0;
};

}  // namespace hearsay::agent::consul
