#include "runtime/disk/json.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/stream_parser.hpp>
#include <boost/json/value.hpp>
#include <charconv>
#include <cmath>
#include <set>

#include "base/utf8.h"

namespace hearsay::disk {
namespace {

// The shortest text that gives the same number again, without an exponent where people would not write one.
std::string number_text(double value) {
  char text[32];
  const auto end = std::to_chars(text, text + sizeof text, value).ptr;
  return std::isfinite(value) ? std::string(text, end) : "null";
}

bool is_list_of_numbers(const boost::json::array& array) {
  return std::all_of(array.begin(), array.end(), [](const auto& entry) { return entry.is_number(); });
}

void write_pretty(const boost::json::value& value, std::size_t indent, std::string& out) {
  if (value.is_object() && !value.get_object().empty()) {
    out += "{";
    const char* separator = "\n";
    for (const auto& [key, entry] : value.get_object()) {
      out += separator;
      out.append(indent + 2, ' ');
      out += boost::json::serialize(boost::json::string_view(key)) + ": ";
      write_pretty(entry, indent + 2, out);
      separator = ",\n";
    }
    out += "\n";
    out.append(indent, ' ');
    out += "}";
  } else if (value.is_double()) {
    out += number_text(value.get_double());
  } else if (value.is_array() && is_list_of_numbers(value.get_array())) {
    out += "[";
    const char* separator = "";
    for (const auto& entry : value.get_array()) {
      out += separator;
      write_pretty(entry, 0, out);
      separator = ", ";
    }
    out += "]";
  } else if (value.is_array()) {
    out += "[";
    const char* separator = "\n";
    for (const auto& entry : value.get_array()) {
      out += separator;
      out.append(indent + 2, ' ');
      write_pretty(entry, indent + 2, out);
      separator = ",\n";
    }
    out += "\n";
    out.append(indent, ' ');
    out += "]";
  } else {
    out += boost::json::serialize(value);
  }
}

}  // namespace

Result<boost::json::value> parse_json(std::string_view text) {
  boost::json::parse_options options;
  options.max_depth = kJsonDepthMax;
  boost::json::stream_parser parser({}, options);
  boost::system::error_code error;
  const std::size_t used = parser.write_some(text.data(), text.size(), error);
  if (!error && used < text.size()) error = boost::json::error::extra_data;
  if (!error) parser.finish(error);
  if (!error) return parser.release();
  const std::string_view before = text.substr(0, used);
  const auto line = std::count(before.begin(), before.end(), '\n') + 1;
  const std::size_t line_start = before.rfind('\n') == std::string_view::npos ? 0 : before.rfind('\n') + 1;
  const auto refuse = [&](const std::string& what, const char* cure) {
    return fail(Errc::invalid_argument,
                "not valid JSON: " + what + " at line " + std::to_string(line) + ", column " +
                    std::to_string(used - line_start + 1),
                cure);
  };
  if (text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff") || text.substr(0, 2).contains('\0'))
    return refuse("UTF-16 instead of UTF-8", "save it as UTF-8");
  for (const std::string_view quote : {"\u201c", "\u201d", "\u201e", "\u2018", "\u2019", "'"}) {
    if (text.substr(used).starts_with(quote))
      return refuse("the wrong kind of quotes", "use straight double quotes (\")");
  }
  return refuse(error.message(), clean_text(text) == text ? "" : "save it as UTF-8");
}

std::vector<JsonKey> keys_in_json(std::string_view text) {
  std::vector<JsonKey> keys;
  std::vector<std::set<std::string_view>> open;  // the keys of each object or list that has begun
  std::size_t line = 1;
  std::string_view last;  // the latest text in quotes
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '\n') ++line;
    if (c == '{' || c == '[') open.emplace_back();
    if (c == '}' || c == ']') open.pop_back();
    if (c == ':') keys.push_back({last, line, open.size(), !open.back().insert(last).second});
    if (c != '"') continue;
    const std::size_t begin = ++at;
    while (text[at] != '"') at += text[at] == '\\' ? 2U : 1U;
    last = text.substr(begin, at - begin);
  }
  return keys;
}

std::string describe_repeated_key(std::string_view text) {
  for (const JsonKey& key : keys_in_json(text)) {
    if (!key.is_repeated) continue;
    return "the key \"" + std::string(key.name) + "\" appears a second time" +
           (key.line > 1 ? " in line " + std::to_string(key.line) : "");
  }
  return {};
}

std::string pretty(const boost::json::value& value) {
  std::string out;
  write_pretty(value, 0, out);
  return out;
}

}  // namespace hearsay::disk
