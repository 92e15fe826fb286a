#include "agent/config/hcl.h"

#include <algorithm>
#include <boost/json/value.hpp>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "agent/text.h"
#include "runtime/disk/json.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

class HclParser {
 public:
  explicit HclParser(std::string_view text) : text_(text) {}

  // At depth 0 it ends with the text, and otherwise with a brace.
  Result<json::value> read_body(std::size_t depth) {
    const std::size_t begin = at_;
    json::object body;
    for (skip_blanks(); depth == 0 ? !rest().empty() : !take("}"); skip_blanks()) {
      if (rest().empty()) return refuse(begin, "this block is never closed", "add the missing }");
      if (auto read = read_entry(depth, body); !read) return Failure(read.error());
      skip_blanks();
      take(",");
    }
    return json::value(std::move(body));
  }

 private:
  std::string_view rest() const { return text_.substr(at_); }

  bool take(std::string_view token) {
    if (!rest().starts_with(token)) return false;
    at_ += token.size();
    return true;
  }

  std::string_view take_until(std::size_t end) {
    const std::string_view taken = rest().substr(0, end);
    at_ += taken.size();
    return taken;
  }

  std::string_view take_word() {
    return take_until(
        rest().find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-."));
  }

  std::string_view take_line() {
    const std::string_view line = take_until(rest().find('\n'));
    take("\n");
    return line.ends_with('\r') ? line.substr(0, line.size() - 1) : line;
  }

  // Stops at a comment that is never closed, so that refuse() names it.
  void skip_blanks() {
    for (;;) {
      take_until(rest().find_first_not_of(" \t\r\n"));
      if (take("#") || take("//")) {
        take_line();
      } else if (rest().starts_with("/*") && rest().find("*/", 2) != std::string_view::npos) {
        at_ += rest().find("*/", 2) + 2;
      } else {
        return;
      }
    }
  }

  Failure<Error> refuse(std::size_t where, const std::string& cause, const char* cure) const {
    const std::string line = "line " + std::to_string(std::ranges::count(text_.substr(0, where), '\n') + 1) + ": ";
    if (text_.substr(where).starts_with("/*"))
      return fail(Errc::invalid_argument, line + "this comment is never closed", "add the missing */");
    return fail(Errc::invalid_argument, line + cause, cure);
  }

  Result<void> read_entry(std::size_t depth, json::object& body) {
    const std::size_t begin = at_;
    const auto name = rest().starts_with('"') ? read_string() : json::value(take_word());
    if (!name) return Failure(name.error());
    const std::string key(std::string_view(name->get_string()));
    if (key.empty()) return refuse(begin, "a name was expected", "write NAME = VALUE, or NAME { ... }");
    skip_blanks();
    // `a "b" { ... }` is short for `a { b { ... } }`.
    if (rest().starts_with('"') && depth < disk::kJsonDepthMax) {
      json::value& outer = body[key];
      if (outer.is_null()) outer.emplace_object();
      if (outer.is_object()) return read_entry(depth + 1, outer.get_object());
    }
    if (!take("=") && !rest().starts_with('{'))
      return refuse(begin, "\"" + key + "\" is followed by neither = nor {", "write NAME = VALUE, or NAME { ... }");
    auto value = read_value(depth + 1);
    if (!value) return Failure(value.error());
    json::value& before = body[key];
    if (before.is_null()) {
      before = *std::move(value);
      return {};
    }
    if (!value->is_object() || !before.is_structured())
      return refuse(begin, "the key \"" + key + "\" appears a second time", "keep one of them");
    if (before.is_object()) before = json::array(1, before);
    before.get_array().push_back(*std::move(value));
    return {};
  }

  Result<json::value> read_value(std::size_t depth) {
    skip_blanks();
    const std::size_t begin = at_;
    if (depth > disk::kJsonDepthMax)
      return refuse(begin, "more than " + std::to_string(disk::kJsonDepthMax) + " levels are nested", "");
    if (take("{")) return read_body(depth);
    if (take("[")) return read_list(depth);
    if (take("<<")) return read_heredoc();
    if (rest().starts_with('"')) return read_string();
    const std::string_view word = take_word();
    if (word == "true" || word == "false") return json::value(word == "true");
    const auto number = to_number<std::int64_t>(word);
    if (!number) {
      return refuse(begin, "a string, a whole number, true, false, a list or a block was expected",
                    "put text in straight double quotes (\"); variables and functions are not supported");
    }
    if (word.size() > 1 && word.front() == '0')
      return refuse(begin, "Consul would read " + std::string(word) + " as an octal number",
                    "remove the leading zeros");
    return json::value(*number);
  }

  Result<json::value> read_list(std::size_t depth) {
    json::array list;
    for (skip_blanks(); !take("]"); skip_blanks()) {
      auto value = read_value(depth + 1);
      if (!value) return value;
      list.push_back(*std::move(value));
      skip_blanks();
      if (!take(",") && !rest().starts_with(']')) return refuse(at_, "a comma or ] was expected", "");
    }
    return json::value(std::move(list));
  }

  // Strings have the escapes of JSON.
  Result<json::value> read_string() {
    const std::size_t begin = at_;
    std::size_t end = 1;
    while (end < rest().size() && rest()[end] != '"' && rest()[end] != '\n') end += rest()[end] == '\\' ? 2U : 1U;
    if (end >= rest().size() || rest()[end] != '"')
      return refuse(begin, "this string is never closed", "add the missing \"");
    if (auto parsed = disk::parse_json(take_until(end + 1))) return parsed;
    return refuse(begin, "this string has a control character or an unknown escape",
                  R"(write \\ for a backslash, and \t for a tab)");
  }

  // With "<<-", all lines lose the indentation of the closing word, provided that they all have it.
  Result<json::value> read_heredoc() {
    const std::size_t begin = at_;
    const bool is_indented = take("-");
    const std::string_view word = take_word();
    if (word.empty() || !take_line().empty())
      return refuse(begin, "a word and a new line must follow <<", "write <<EOF");
    std::vector<std::string_view> lines;
    while (!rest().empty()) {
      const std::string_view line = take_line();
      const std::string_view indent = line.substr(0, line.find_first_not_of(" \t"));
      if (line.substr(indent.size()) != word) {
        lines.push_back(line);
        continue;
      }
      const bool strips =
          is_indented && std::ranges::all_of(lines, [&](auto one) { return one.starts_with(indent); });
      std::string text;
      for (const std::string_view one : lines) text.append(one.substr(strips ? indent.size() : 0)).push_back('\n');
      return json::value(text);
    }
    return refuse(begin, "this heredoc is never closed", "end it with its word, alone on a line");
  }

  std::string_view text_;
  std::size_t at_ = 0;
};

}  // namespace

Result<json::value> parse_hcl(std::string_view text) {
  if (disk::clean_text(text) != text || text.find('\0') != std::string_view::npos)
    return fail(Errc::invalid_argument, "the file is in another encoding, such as UTF-16", "save it as UTF-8");
  return HclParser(text).read_body(0);
}

}  // namespace hearsay::agent
