// Consul's ?filter= expressions (its grammar is called bexpr), applied to the objects of an answer:
//
//   Service.Meta.env == "prod" and "v1" in Service.Tags and not (Node.Node matches "^db")
//
// Operators: == != in, not in, contains, not contains, matches, not matches, is empty, is not empty; and, or, not
// and parentheses. Values are quoted with " or `, or single words. A comparison of a field within a list
// (Checks.Status) holds if it holds for any entry.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/pattern.h"
#include "hearsay/result.h"

namespace hearsay::agent::consul {

inline constexpr std::size_t kFilterBytesMax = 4096;
inline constexpr unsigned kFilterDepthMax = 32;  // of parentheses and "not"

class Filter {
 public:
  // `example`: of the objects that it will look at (shapes.h); it must outlive the filter. Errors: invalid_argument
  // (the text is wrong, such objects have no such field, or the operator does not fit its type).
  static Result<Filter> parse(std::string_view text, const boost::json::value& example);

  bool accepts(const boost::json::value& object) const { return holds(root_, object); }

 private:
  friend class FilterParser;
  struct Term {
    enum class Kind : std::uint8_t { all, any, inverse, equals, contains, matches, empty };
    Kind kind = Kind::all;
    std::vector<Term> terms;         // all, any, inverse
    std::vector<std::string> field;  // the others
    std::string value;
    std::optional<base::Pattern> pattern;
    bool is_opposite = false;  // "!=", "not in", ...
  };
  static std::optional<Error> validate_term(const Term& term, const boost::json::value& example);
  bool holds(const Term& term, const boost::json::value& object) const;
  // `found` is what the first `depth` parts of the field name; null: it was left out because it is empty.
  static bool holds(const Term& term, std::size_t depth, const boost::json::value* found,
                    const boost::json::value& example);
  static Result<bool> compare(const Term& term, const boost::json::value& found);

  Term root_;
  const boost::json::value* example_ = nullptr;
};

}  // namespace hearsay::agent::consul
