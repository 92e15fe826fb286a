// A value as a file, a variable, a flag or a program gives it, before its type is known.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "hearsay/member.h"
#include "hearsay/result.h"

namespace hearsay::settings {

struct Given;
using Texts = std::vector<std::string>;
// One table of a list such as [[admit]].
using Table = std::vector<Given>;
using Value = std::variant<std::string, std::int64_t, double, bool, Texts, Tags, std::vector<Table>>;

struct Given {
  std::string key;
  std::string where;  // "agent.toml:12", "HEARSAY_BIND" or "--bind"
  Value value;
  std::size_t tables_before = 0;  // of the same key in the same file, so that an error can name its table
};

struct ValueError {
  std::string cause;
  std::string cure;
  bool may_pass = false;  // it may go away while the machine boots
};
// None: the value was accepted.
using Read = std::optional<ValueError>;
Read to_value_error(const std::optional<Error>& error);
// `what` names a type, and may show after a comma how to write it: "a duration, such as \"500ms\"".
ValueError not_a(const Value& value, std::string_view what);

// Reads a list, a table or a list of tables that is written as in TOML or JSON: ["a", "b"], { role = "web" }. Words
// need no quotes. None: the text is anything else, or repeats a key.
std::optional<Value> parse_written(std::string_view text);
// Splits "a, b", "a;b", "a b" and ["a", "b"]. Only in the last form may entries contain separators.
Texts split_list(std::string_view text);

// As TOML.
std::string toml_text(std::string_view text);
std::string toml_list(const Texts& texts);
std::string toml_map(const Tags& texts);
std::string toml_number(double number);

}  // namespace hearsay::settings
