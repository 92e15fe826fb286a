#include "services/catalogue/codec.h"

#include <charconv>
#include <initializer_list>

#include "base/hash.h"

namespace hearsay::catalogue {
namespace {

void add_line(std::string& out, std::initializer_list<std::string_view> words) {
  if (!out.empty()) out += '\n';
  bool first = true;
  for (const std::string_view word : words) {
    if (!first) out += ' ';
    first = false;
    for (const char c : word) {
      if (c == ' ' || c == '\\' || c == '\n') out += '\\';
      out += c == '\n' ? 'n' : c;
    }
  }
}

// Takes the next word off the line. Empty at its end.
std::string take_word(std::string_view& line) {
  std::string word;
  std::size_t at = 0;
  for (; at < line.size() && line[at] != ' '; ++at) {
    const bool escaped = line[at] == '\\' && at + 1 < line.size();
    if (escaped) ++at;
    word += escaped && line[at] == 'n' ? '\n' : line[at];
  }
  line.remove_prefix(at < line.size() ? at + 1 : at);
  return word;
}

std::uint16_t take_number(std::string_view& line) {
  const std::string word = take_word(line);
  std::uint16_t number = 0;
  std::from_chars(word.data(), word.data() + word.size(), number);
  return number;
}

// Calls the function with the first word and the rest of each line.
template <class F>
void each_line(std::string_view text, F f) {
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    std::string_view line = text.substr(0, end);
    text.remove_prefix(end == text.size() ? end : end + 1);
    const std::string word = take_word(line);
    f(word, line);
  }
}

}  // namespace

bool is_any_address(std::string_view text) {
  const auto address = parse_address(text);
  return address && address->is_unspecified();
}

std::string key_of_id(std::string_view id) {
  constexpr std::size_t kKeptBytes = 96;
  if (is_state_key(std::string(kFactsPrefix) + std::string(id))) return std::string(id);
  std::string key(id.substr(0, kKeptBytes));
  for (char& c : key) c = c > ' ' && c <= '~' && c != '=' ? c : '_';
  base::Hasher hasher;
  hasher.add(id);
  return key + "~" + std::to_string(hasher.value());
}

std::string encode_facts(const ServiceInstance& instance) {
  std::string out;
  add_line(out, {"service", instance.service});
  if (key_of_id(instance.id) != instance.id) add_line(out, {"id", instance.id});
  if (!instance.address.empty()) add_line(out, {"address", instance.address});
  if (instance.port != 0) add_line(out, {"port", std::to_string(instance.port)});
  if (instance.weight != 1 || instance.weight_warning != 1)
    add_line(out, {"weight", std::to_string(instance.weight), std::to_string(instance.weight_warning)});
  for (const std::string& tag : instance.tags) add_line(out, {"tag", tag});
  for (const auto& [key, value] : instance.meta) add_line(out, {"meta", key, value});
  for (const auto& [tag, place] : instance.tagged_addresses)
    add_line(out, {"tagged_address", tag, place.address, std::to_string(place.port)});
  if (instance.enable_tag_override) add_line(out, {"enable_tag_override"});
  return out;
}

std::string encode_health(const ServiceInstance& instance) {
  std::string out = name_of(instance.health);
  for (const CheckResult& check : instance.checks) {
    add_line(out, {"check", name_of(check.health), check.kind, check.id, check.name});
    if (!check.notes.empty()) add_line(out, {"notes", check.notes});
  }
  if (instance.listens) add_line(out, {"listens"});
  return out;
}

bool decode_facts(std::string_view text, ServiceInstance& instance) {
  each_line(text, [&](const std::string& word, std::string_view rest) {
    if (word == "service") {
      instance.service = take_word(rest);
    } else if (word == "id") {
      std::string id = take_word(rest);
      if (key_of_id(id) == instance.id) instance.id = std::move(id);
    } else if (word == "address") {
      instance.address = take_word(rest);
    } else if (word == "tagged_address") {
      TaggedAddress& place = instance.tagged_addresses[take_word(rest)];
      place.address = take_word(rest);
      place.port = take_number(rest);
    } else if (word == "enable_tag_override") {
      instance.enable_tag_override = true;
    } else if (word == "port") {
      instance.port = take_number(rest);
    } else if (word == "weight") {
      instance.weight = take_number(rest);
      instance.weight_warning = take_number(rest);
    } else if (word == "tag") {
      instance.tags.push_back(take_word(rest));
    } else if (word == "meta") {
      std::string key = take_word(rest);
      instance.meta[std::move(key)] = take_word(rest);
    }
  });
  if (is_any_address(instance.address)) instance.address.clear();  // releases up to 0.3 published it
  return !fault_of(instance);
}

void decode_health(std::string_view text, ServiceInstance& instance) {
  instance.health = Health::critical;
  each_line(text, [&](const std::string& word, std::string_view rest) {
    if (const auto health = read_health(word)) instance.health = *health;
    if (word == "listens") instance.listens = true;
    if (word == "notes" && !instance.checks.empty()) instance.checks.back().notes = take_word(rest);
    if (word != "check") return;
    CheckResult check;
    check.health = read_health(take_word(rest)).value_or(Health::critical);
    check.kind = take_word(rest);
    check.id = take_word(rest);
    check.name = take_word(rest);
    instance.checks.push_back(std::move(check));
  });
}

}  // namespace hearsay::catalogue
