#include "settings/value.h"

#include <algorithm>
#include <charconv>
#include <set>

#include "base/words.h"
#include "hearsay/address.h"

namespace hearsay::settings {
namespace {

class WrittenParser {
 public:
  explicit WrittenParser(std::string_view text) : rest_(text) {}

  std::optional<Value> parse() {
    Value value;
    if (take('{')) {
      value = map();
    } else if (take('[')) {
      value = list(true);
    } else {
      return std::nullopt;
    }
    if (!is_valid_ || !base::trim(rest_).empty()) return std::nullopt;
    return value;
  }

 private:
  bool take(char sign) {
    rest_ = base::trim(rest_);
    if (!rest_.starts_with(sign)) return false;
    rest_.remove_prefix(1);
    return true;
  }

  std::string_view take_bytes(std::size_t count) {
    const std::string_view taken = rest_.substr(0, count);
    rest_.remove_prefix(taken.size());
    require(!taken.empty());
    return taken;
  }

  void require(bool holds) { is_valid_ = is_valid_ && holds; }

  // After a backslash.
  std::string escaped() {
    const std::string_view letter = take_bytes(1);
    const std::size_t simple = std::string_view("\"'\\/bfnrt").find(letter);
    if (simple != std::string_view::npos) return {"\"'\\/\b\f\n\r\t"[simple]};
    const std::string_view hex = take_bytes(4);
    unsigned code = 0;
    require(letter == "u" && std::from_chars(hex.begin(), hex.end(), code, 16).ptr == hex.end());
    require(code < 0xd800 || code > 0xdfff);
    const auto byte = [code](unsigned mark, int shift) { return static_cast<char>(mark | (code >> shift & 0x3f)); };
    if (code < 0x80) return {static_cast<char>(code)};
    if (code < 0x800) return {byte(0xc0, 6), byte(0x80, 0)};
    return {byte(0xe0, 12), byte(0x80, 6), byte(0x80, 0)};
  }

  std::string word(std::string_view ends = ",[]{}\"' \t\r\n") {
    const std::string_view quote = take('"') ? "\"" : take('\'') ? "'" : "";
    if (quote.empty()) {
      const std::string_view bare = take_bytes(rest_.find_first_of(ends));
      require(bare != "null");
      return std::string(bare);
    }
    std::string out;
    for (std::string_view next = take_bytes(1); is_valid_ && next != quote; next = take_bytes(1))
      out += next == "\\" && quote == "\"" ? escaped() : std::string(next);
    return out;
  }

  Table table(bool may_have_lists) {
    Table entries;
    std::set<std::string> keys;
    while (is_valid_ && !take('}')) {
      const std::string key = word("=:,} \t");
      require(keys.insert(key).second && (take('=') || take(':')));
      entries.push_back({key, "", may_have_lists && take('[') ? list(false) : Value(word())});
      require(take(',') || rest_.starts_with('}'));
    }
    return entries;
  }

  Tags map() {
    Tags texts;
    for (const Given& entry : table(false)) texts[entry.key] = std::get<std::string>(entry.value);
    return texts;
  }

  Value list(bool may_have_tables) {
    Texts texts;
    std::vector<Table> tables;
    for (; is_valid_ && !take(']'); take(',')) {
      if (may_have_tables && take('{')) {
        tables.push_back(table(true));
      } else {
        texts.push_back(word());
      }
    }
    require(texts.empty() || tables.empty());
    if (tables.empty()) return texts;
    return tables;
  }

  std::string_view rest_;
  bool is_valid_ = true;
};

std::string value_text(const Value& value) {
  if (const auto* text = std::get_if<std::string>(&value)) return "\"" + *text + "\"";
  if (const auto* number = std::get_if<std::int64_t>(&value)) return std::to_string(*number);
  if (const auto* number = std::get_if<double>(&value)) return toml_number(*number);
  if (const auto* flag = std::get_if<bool>(&value)) return *flag ? "true" : "false";
  return std::holds_alternative<Tags>(value) ? "a table" : "a list";
}

}  // namespace

Read to_value_error(const std::optional<Error>& error) {
  if (!error) return std::nullopt;
  return ValueError{error->cause, error->cure};
}

ValueError not_a(const Value& value, std::string_view what) {
  return {value_text(value) + " is not " + std::string(what.substr(0, what.find(','))),
          "write " + std::string(what)};
}

std::optional<Value> parse_written(std::string_view text) { return WrittenParser(text).parse(); }

Texts split_list(std::string_view text) {
  // An address may be in brackets, too: [::1].
  const auto written = parse_address(text) ? std::nullopt : parse_written(text);
  if (written && std::holds_alternative<Texts>(*written)) return std::get<Texts>(*written);
  return base::split_at(text, ",; \t\r\n");
}

std::string toml_text(std::string_view text) {
  static constexpr char kHex[] = "0123456789ABCDEF";
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') out.push_back('\\');
    const auto byte = static_cast<unsigned char>(c);
    if (byte < ' ' || byte == 0x7f) {
      out += "\\u00";
      out.push_back(kHex[byte >> 4]);
      out.push_back(kHex[byte & 15]);
    } else {
      out.push_back(c);
    }
  }
  return out + "\"";
}

std::string toml_list(const Texts& texts) {
  std::string out;
  for (const std::string& text : texts) out += (out.empty() ? "" : ", ") + toml_text(text);
  return "[" + out + "]";
}

std::string toml_map(const Tags& texts) {
  std::string out;
  for (const auto& [key, value] : texts)
    out += (out.empty() ? "" : ", ") + toml_text(key) + " = " + toml_text(value);
  return out.empty() ? "{}" : "{ " + out + " }";
}

std::string toml_number(double number) {
  char digits[32];
  const std::string out(digits, std::to_chars(digits, std::end(digits), number).ptr);
  return out.find_first_of(".en") == std::string::npos ? out + ".0" : out;
}

}  // namespace hearsay::settings
