#include "agent/config/hcl.h"

#include <algorithm>
#include <boost/json/value.hpp>
#include <charconv>
#include <cstdint>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "agent/config/go_strings.h"
#include "runtime/disk/json.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

constexpr std::size_t kHclWarningsMax = 100;

class HclParser {
 public:
  HclParser(std::string_view text, HclDialect dialect, std::vector<std::string>* warnings)
      : text_(text), dialect_(dialect), warnings_(warnings) {}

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

  std::string line_of(std::size_t where) const {
    return "line " + std::to_string(std::ranges::count(text_.substr(0, where), '\n') + 1) + ": ";
  }

  void warn(std::size_t where, const std::string& text) {
    if (warnings_ != nullptr && warnings_->size() < kHclWarningsMax) warnings_->push_back(line_of(where) + text);
  }

  bool is_at_label() const {
    HclParser ahead = *this;
    if (ahead.take_word().empty()) return rest().starts_with('"');
    ahead.skip_blanks();
    return ahead.rest().starts_with('{');
  }

  Failure<Error> refuse(std::size_t where, const std::string& cause, const char* cure) const {
    const std::string line = line_of(where);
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
    if (dialect_ == HclDialect::consul && is_at_label() && depth < disk::kJsonDepthMax) {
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
    // As in Consul, blocks and lists add up, and any other value replaces the earlier one.
    if (!value->is_structured() || !before.is_structured()) {
      warn(begin, "the key \"" + key + "\" appears a second time; as in Consul, the last one counts");
      before = *std::move(value);
      return {};
    }
    if (before.is_object()) before = json::array(1, before);
    if (value->is_object()) *value = json::array(1, *value);
    for (json::value& item : value->get_array()) before.get_array().push_back(std::move(item));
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
    return read_number(word, begin);
  }

  Result<json::value> read_number(std::string_view word, std::size_t begin) {
    const bool is_hex = word.starts_with("0x") || word.starts_with("0X");
    const bool is_octal = !is_hex && word.size() > 1 && word.front() == '0';
    const char* const last = word.data() + word.size();
    // Other settings of Consul's agent, such as its rate limits, have fractions.
    if (double fraction = 0; word.contains('.') && std::from_chars(word.data(), last, fraction).ptr == last)
      return json::value(fraction);
    std::int64_t number = 0;
    const auto [end, error] = std::from_chars(word.data() + (is_hex ? 2 : 0), last, number,
                                              is_hex     ? 16
                                              : is_octal ? 8
                                                         : 10);
    if (is_octal && end != last)
      return refuse(begin, std::string(word) + " is not an octal number",
                    "remove the leading zeros, or put text in quotes");
    if (error != std::errc() || end != last) {
      return refuse(begin, "a string, a number, true, false, a list or a block was expected",
                    "put text in straight double quotes (\"); variables and functions are not supported");
    }
    if (is_octal)
      warn(begin,
           "as in Consul, " + std::string(word) + " is an octal number, and means " + std::to_string(number));
    return json::value(number);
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

  Result<json::value> read_string() {
    const std::size_t begin = at_;
    const HclString string = read_hcl_string(rest(), dialect_);
    if (string.bytes == 0) return refuse(begin, "this string is never closed", "add the missing \"");
    at_ += string.bytes;
    if (auto parsed = disk::parse_json(string.json)) return parsed;
    return refuse(begin, "this string has an unknown escape", R"(write \\ for a backslash)");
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
          is_indented && std::ranges::all_of(lines, [&](auto indented) { return indented.starts_with(indent); });
      std::string text;
      for (const std::string_view content : lines)
        text.append(content.substr(strips ? indent.size() : 0)).push_back('\n');
      return json::value(text);
    }
    return refuse(begin, "this heredoc is never closed", "end it with its word, alone on a line");
  }

  std::string_view text_;
  HclDialect dialect_;
  std::vector<std::string>* warnings_;  // may be null
  std::size_t at_ = 0;
};

}  // namespace

Result<json::value> parse_hcl(std::string_view text, std::vector<std::string>* warnings) {
  if (disk::clean_text(text) != text || text.contains('\0'))
    return fail(Errc::invalid_argument, "the file is in another encoding, such as UTF-16", "save it as UTF-8");
  // A file that a release could read keeps its meaning.
  std::vector<std::string> doubts;
  auto as_before = HclParser(text, HclDialect::release_0_4, &doubts).read_body(0);
  if (!as_before) return HclParser(text, HclDialect::consul, warnings).read_body(0);
  if (warnings != nullptr) warnings->insert(warnings->end(), doubts.begin(), doubts.end());
  return as_before;
}

}  // namespace hearsay::agent
