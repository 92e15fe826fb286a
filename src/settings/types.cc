#include "settings/types.h"

#include "base/duration_text.h"
#include "base/size_text.h"
#include "base/words.h"

namespace hearsay::settings {
namespace {

// What it would be on a command line, without what a shell or an editor has left around it.
std::string typed(const Value& value) {
  if (const auto* word = std::get_if<std::string>(&value)) return std::string(base::unquote(*word));
  if (const auto* whole = std::get_if<std::int64_t>(&value)) return std::to_string(*whole);
  if (const auto* real = std::get_if<double>(&value)) return toml_number(*real);
  if (const auto* flag = std::get_if<bool>(&value)) return *flag ? "true" : "false";
  return {};
}

std::optional<Texts> as_texts(const Value& value) {
  if (const auto* single = std::get_if<std::string>(&value)) return Texts{*single};
  if (const auto* many = std::get_if<Texts>(&value)) return *many;
  return std::nullopt;
}

template <class T>
Read read_decimal(const Value& value, std::string_view what, T& to) {
  const std::string word = typed(value);
  const auto parsed = base::to_number<T>(word.substr(word.starts_with('+') ? 1 : 0));
  if (!parsed) return not_a(value, what);
  to = *parsed;
  return std::nullopt;
}

template <class T, Read (*read)(const Value&, T&)>
Read read_input(const Input& in, T& to) {
  return read(in.given.value, to);
}

bool has_variable(std::string_view text) {
  const std::size_t sign = text.find('$');
  const char next = sign == std::string_view::npos || sign + 1 == text.size() ? ' ' : text[sign + 1];
  return next == '{' || next == '(' || (next >= 'A' && next <= 'Z');
}

Read read_path(const Input& in, std::string& to) {
  if (auto wrong = read_text(in, to)) return wrong;
  if (to.starts_with("~/")) in.warn(in.given.key + " begins with ~, which is not expanded; write the full path");
  return std::nullopt;
}

Read read_texts(const Input& in, Texts& to) {
  const auto all = as_texts(in.given.value);
  if (!all) return in.wrong_type();
  to = *all;
  return std::nullopt;
}

Read read_rate(const Input& in, std::uint64_t& to) {
  const std::string word = typed(in.given.value);
  return word.ends_with("/s") ? read_size(word.substr(0, word.size() - 2), to) : read_size(in.given.value, to);
}

Read read_word(const Input& in, std::string& to) {
  std::size_t index = 0;
  if (auto wrong = read_choice(in.given.value, in.type.choices(), index)) return wrong;
  to = in.type.choices()[index];
  return std::nullopt;
}

std::string show_boolean(bool value) { return value ? "true" : "false"; }
std::string show_duration(Duration value) { return toml_text(base::duration_text(value)); }
std::string show_secret(const std::string& value) { return value; }

}  // namespace

Read read_boolean(const Value& value, bool& to) {
  static constexpr std::string_view kYes[] = {"true", "yes", "on", "1"};
  static constexpr std::string_view kNo[] = {"false", "no", "off", "0"};
  const bool is_yes = !base::find_word(typed(value), kYes).empty();
  if (!is_yes && base::find_word(typed(value), kNo).empty()) return not_a(value, "true or false");
  to = is_yes;
  return std::nullopt;
}

Read read_number(const Value& value, std::uint64_t& to) {
  // TOML has hexadecimal numbers, and released options accept them, too.
  if (const std::string word = typed(value); word.starts_with("0x")) {
    const char* const end = word.data() + word.size();
    std::uint64_t number = 0;
    if (std::from_chars(word.data() + 2, end, number, 16) == std::from_chars_result{end, std::errc()}) {
      to = number;
      return std::nullopt;
    }
  }
  return read_decimal(value, typed(value).starts_with('-') ? "a whole number of 0 or more" : "a whole number", to);
}

Read read_fraction(const Value& value, double& to) { return read_decimal(value, "a number, such as 0.5", to); }

Read read_size(const Value& value, std::uint64_t& to) {
  const std::string word = typed(value);
  if (word.ends_with("Mb") || word.ends_with("Gb") || word.ends_with("Kb"))
    return ValueError{"\"" + word + "\" may mean bits",
                      "say it in bytes, with a capital B: 100 Mbit are \"12.5MB\""};
  const auto size = base::parse_size(word);
  // Without a unit, "1.000" may mean a thousand.
  if (!size || (*size < 1000 && word.contains('.') && base::to_number<double>(word)))
    return not_a(value, "a number of bytes, such as 1000000, \"50MB\" or \"2GiB\"");
  to = *size;
  return std::nullopt;
}

Read read_duration(const Value& value, Duration& to) {
  const std::string word = typed(value);
  if (const auto parsed = base::parse_duration(word)) {
    to = *parsed;
    return std::nullopt;
  }
  ValueError wrong = not_a(value, "a duration, such as \"500ms\", \"30s\" or \"24h\"");
  if (base::to_number<double>(word) > 0) wrong.cure = "say the unit: \"" + word + "s\" or \"" + word + "ms\"";
  return wrong;
}

Read read_choice(const Value& value, const Words& choices, std::size_t& index) {
  const auto found = std::ranges::find(choices, base::find_word(typed(value), choices));
  if (found != choices.end()) {
    index = static_cast<std::size_t>(found - choices.begin());
    return std::nullopt;
  }
  const std::string all = toml_list(Texts(choices.begin(), choices.end()));
  const std::string_view near = base::closest(typed(value), choices);
  return ValueError{not_a(value, "one of ").cause + all.substr(1, all.size() - 2),
                    near.empty() ? "choose one of them" : "did you mean " + toml_text(near) + "?"};
}

Read read_text(const Input& in, std::string& to) {
  const auto* word = std::get_if<std::string>(&in.given.value);
  if (word == nullptr) return not_a(in.given.value, "a string, in quotes");
  if (base::unquote(*word) != *word)
    in.warn("the quotes or spaces around " + in.given.key +
            " are part of its value; remove them if they are not meant");
  to = *word;
  if (in.type.kind == Kind::secret) return std::nullopt;
  static constexpr std::string_view kSwitches[] = {"true", "false", "off", "null"};
  if (!base::find_word(to, kSwitches).empty())
    in.warn(in.given.key + " is a string, so " + toml_text(to) + " is taken as a name; for none, write \"\"");
  if (parse_written(to))
    in.warn(in.given.key + " is one string, including its brackets; it cannot be a list or a table");
  if (has_variable(to)) in.warn(in.given.key + " is taken literally: variables are not expanded");
  if (to.contains(" # ")) in.warn(in.given.key + " is taken literally: # begins no comment");
  return std::nullopt;
}

Read read_secret(const Input& in, std::string& to) {
  if (read_text(in, to)) return ValueError{"the value is not a string", "put it in quotes"};
  return std::nullopt;
}

Read read_names(const Input& in, Texts& to) {
  const auto all = as_texts(in.given.value);
  if (!all) return in.wrong_type();
  for (const std::string& some : *all) {
    const Texts entries = split_list(some);
    if (entries.empty() && !parse_written(some)) return ValueError{"an entry is empty", "remove it"};
    for (std::string entry : entries) {
      std::erase_if(entry, [](char c) { return c == '"' || c == '\''; });
      if (entry.empty()) return ValueError{"an entry is empty", "remove it"};
      if (in.type.choices != nullptr) {
        if (auto wrong = read_word({{"", "", entry}, in.type, in.warnings}, entry)) return wrong;
      }
      if (entry.starts_with('#'))
        in.warn(in.given.key + " cannot hold a comment, so the words after # are entries, too");
      to.push_back(std::move(entry));
    }
  }
  return std::nullopt;
}

std::string_view doubt_about_pair(std::string_view pair) {
  const std::size_t equals = pair.find('=');
  if (equals == std::string_view::npos) return {};
  const std::string_view key = pair.substr(0, equals);
  const std::string_view value = pair.substr(equals + 1);
  // A key in base64 ends with '=', and is no pair.
  for (const std::string& part :
       base::split_at(value.substr(std::min(value.find_first_of(",; \n"), value.size())), ",; \n")) {
    if (part.contains('=') && !part.ends_with('=')) return "is one entry, including its comma, semicolon or space";
  }
  const bool is_wrapped =
      base::trim(key) != key || key.find_first_of("\"'") != std::string_view::npos || base::unquote(value) != value;
  return is_wrapped ? "keeps the quotes or spaces around its key and value" : "";
}

Read read_map(const Input& in, Tags& to) {
  const auto* line = std::get_if<std::string>(&in.given.value);
  std::optional<Value> value = line != nullptr ? parse_written(*line) : std::nullopt;
  // A text that begins with a brace was meant as a table, and must not be read as KEY=VALUE.
  if (!value && (line == nullptr || !line->starts_with('{'))) value = in.given.value;
  if (!value)
    return ValueError{"the table is malformed, or has a null or a repeated key",
                      "write " + std::string(in.type.what)};
  const auto add = [&](const std::string& key, const std::string& entry) {
    if (has_variable(entry))
      in.warn("a value for " + in.given.key + " is taken literally: variables are not expanded");
    to[key] = entry;
  };
  if (const auto* table = std::get_if<Tags>(&*value)) {
    for (const auto& [key, entry] : *table) add(key, entry);
    return std::nullopt;
  }
  const auto pairs = as_texts(*value);
  if (!pairs) return in.wrong_type();
  for (const std::string& pair : *pairs) {
    const std::size_t equals = pair.find('=');
    if (equals == std::string::npos || equals == 0)
      return ValueError{"\"" + pair + "\" is not of the form key=value", "write for example role=web"};
    if (const std::string_view doubt = doubt_about_pair(pair); !doubt.empty()) {
      in.warn("a value for " + in.given.key + " " + std::string(doubt) + "; " +
              (in.given.where.starts_with("--") ? "repeat " + in.given.where + " for each KEY=VALUE"
                                                : "write it as { a = \"1\", b = \"2\" }"));
    }
    add(pair.substr(0, equals), pair.substr(equals + 1));
  }
  return std::nullopt;
}

std::string show_unsigned(std::uint64_t number) { return std::to_string(number); }

Field boolean(bool& place) {
  return field<read_input<bool, read_boolean>, show_boolean>(place, {Kind::boolean, ""});
}

Field fraction(double& place, Range range) {
  return field<read_input<double, read_fraction>, toml_number>(place, {Kind::fraction, "", range});
}

Field duration(Duration& place, Duration least, Duration most, bool or_zero) {
  const Range range{static_cast<std::uint64_t>(least.count()),
                    most == Duration::max() ? UINT64_MAX : static_cast<std::uint64_t>(most.count()), or_zero};
  return field<read_input<Duration, read_duration>, show_duration>(place, {Kind::duration, "", range});
}

Field text(std::string& place, std::uint64_t bytes_max) {
  return field<read_text, toml_text>(place, {Kind::text, "", {0, bytes_max}});
}

Field path(std::string& place) { return field<read_path, toml_text>(place, {Kind::text, ""}); }

Field secret(std::string& place) { return field<read_secret, show_secret>(place, {Kind::secret, ""}); }

Field names(Texts& place, std::string_view what, Words (*choices)()) {
  return field<read_names, toml_list>(place, {Kind::list, what, {}, choices});
}

Field texts(Texts& place, std::uint64_t count_max) {
  return field<read_texts, toml_list>(place, {Kind::list, "a string or a list of strings", {0, count_max}});
}

Field map(Tags& place) { return field<read_map, toml_map>(place, kMap); }

Field rate(std::uint64_t& place, Range range) {
  return field<read_rate, show_unsigned>(place, {Kind::size, "", range});
}

Field choice(std::string& place, Words (*choices)()) {
  return field<read_word, toml_text>(place, {Kind::choice, "", {}, choices});
}

}  // namespace hearsay::settings
