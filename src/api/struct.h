// Declares a request or an answer, with each field in one row: its type, its name, what it means, and up to two
// rules of api/shape.h.
//
//   HEARSAY_STRUCT(ForceLeaveRequest, "A failed member that will not return.",
//     (Text, name, "Its name."),
//     (bool, prune, "Make all members forget it at once.", kOmitEmpty));
//
// The result is a plain struct, and its description kShape<ForceLeaveRequest>. A field that is a keyword of C++
// ends in an underscore, which JSON does not get. Field names are released: only add new ones.
#pragma once

#include <array>
#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <boost/preprocessor/seq/for_each.hpp>
#include <boost/preprocessor/variadic/to_seq.hpp>
#include <map>
#include <optional>
#include <string>
#include <type_traits>
#include <vector>

#include "api/shape.h"
#include "hearsay/time.h"

namespace hearsay::api {

// The types of fields, beside bool, double, other structs and, in parameters, Duration.
using Text = std::string;  // bytes that are not UTF-8 are written as U+FFFD
using Count = std::uint64_t;
using Int = std::int64_t;
template <class T>
using Optional = std::optional<T>;
template <class T>
using List = std::vector<T>;
template <class T>
using Map = std::map<std::string, T, std::less<>>;

// Fields that are not described here.
struct Object {
  static constexpr const char* kName = "";
  boost::json::object fields{};
};

// A request or an event without fields.
struct Nothing {};

// Answers that are not JSON.
struct Binary {
  static constexpr const char* kMediaType = "application/octet-stream";
};
struct PlainText {
  static constexpr const char* kMediaType = "text/plain";
};

template <class T>
inline constexpr auto kFieldsOf = T::template describe<T>();

template <class T>
constexpr Shape shape_of_struct() {
  if constexpr (std::is_base_of_v<Object, T>) {
    return {Shape::object, T::kName};
  } else if constexpr (std::is_empty_v<T>) {
    return {Shape::bytes, T::kMediaType};
  } else {
    return {Shape::record, T::kName, T::kHelp, kFieldsOf<T>};
  }
}

template <class Container, Shape::Kind kind>
void visit_items(const void* place, const Shape::Visit& visit) {
  const auto& all = *static_cast<const Container*>(place);
  if constexpr (kind == Shape::optional) {
    if (all) visit({}, &*all);
  } else if constexpr (kind == Shape::list) {
    for (const auto& item : all) visit({}, &item);
  } else {
    for (const auto& [key, item] : all) visit(key, &item);
  }
}

template <class Container, Shape::Kind kind>
void* add_item(void* place, [[maybe_unused]] std::string_view key) {
  auto& all = *static_cast<Container*>(place);
  if constexpr (kind == Shape::optional) {
    return &all.emplace();
  } else if constexpr (kind == Shape::list) {
    return &all.emplace_back();
  } else {
    return &all[std::string(key)];
  }
}

template <class Container, Shape::Kind kind>
constexpr Shape shape_of_container(const Shape* item) {
  return {kind, "", "", {}, item, &visit_items<Container, kind>, &add_item<Container, kind>};
}

// clang-format off
template <class T> inline constexpr Shape kShape = shape_of_struct<T>();
template <> inline constexpr Shape kShape<Text>{Shape::text};
template <> inline constexpr Shape kShape<bool>{Shape::flag};
template <> inline constexpr Shape kShape<Count>{Shape::count};
template <> inline constexpr Shape kShape<Int>{Shape::integer};
template <> inline constexpr Shape kShape<double>{Shape::real};
template <> inline constexpr Shape kShape<Duration>{Shape::duration};
template <> inline constexpr Shape kShape<Nothing>{Shape::record, "Empty", "An object without fields."};
template <class T> inline constexpr Shape kShape<Optional<T>> = shape_of_container<Optional<T>, Shape::optional>(&kShape<T>);
template <class T> inline constexpr Shape kShape<List<T>> = shape_of_container<List<T>, Shape::list>(&kShape<T>);
template <class T> inline constexpr Shape kShape<Map<T>> = shape_of_container<Map<T>, Shape::map>(&kShape<T>);
// clang-format on

template <class Owner, auto member>
void* locate_member(void* owner) {
  return &(static_cast<Owner*>(owner)->*member);
}

constexpr Field make_field(std::string_view name, const Shape* shape, void* (*locate)(void*), const char* help,
                           Rule a = {}, Rule b = {}) {
  if (name.back() == '_') name.remove_suffix(1);
  return {name,
          shape,
          locate,
          help,
          {a.flags | b.flags, *a.words != 0 ? a.words : b.words, a.least + b.least, a.most + b.most}};
}

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are types and names
#define HEARSAY_STRUCT_APPLY(unused, macro, row) macro row
#define HEARSAY_STRUCT_ROWS(macro, ...) \
  BOOST_PP_SEQ_FOR_EACH(HEARSAY_STRUCT_APPLY, macro, BOOST_PP_VARIADIC_TO_SEQ(__VA_ARGS__))
#define HEARSAY_STRUCT_MEMBER(type, name, ...) type name{};
#define HEARSAY_STRUCT_FIELD(type, name, ...) \
  make_field(#name, &kShape<decltype(Self::name)>, &locate_member<Self, &Self::name>, __VA_ARGS__),

// `describe` is a template, so that only sources that use the shape compile it.
#define HEARSAY_STRUCT(Name, help, ...)                                          \
  struct Name {                                                                  \
    HEARSAY_STRUCT_ROWS(HEARSAY_STRUCT_MEMBER, __VA_ARGS__)                      \
    static constexpr const char* kName = #Name;                                  \
    static constexpr const char* kHelp = help;                                   \
    template <class Self>                                                        \
    static constexpr auto describe() {                                           \
      return std::array{HEARSAY_STRUCT_ROWS(HEARSAY_STRUCT_FIELD, __VA_ARGS__)}; \
    }                                                                            \
  }
// NOLINTEND(bugprone-macro-parentheses)

}  // namespace hearsay::api
