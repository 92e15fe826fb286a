#include "agent/checks/object_reader.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include <chrono>
#include <limits>
#include <set>

#include "api/text.h"
#include "base/ascii.h"
#include "base/duration_text.h"
#include "base/listed.h"
#include "base/words.h"

namespace hearsay::agent {
namespace {

std::string folded_key(std::string_view key) {
  std::string out = base::lower_case(key);
  std::erase(out, '_');
  return out;
}

bool is_given(const boost::json::value& value) {
  if (const auto* text = value.if_string()) return !text->empty();
  if (const auto* list = value.if_array()) return !list->empty();
  if (const auto* table = value.if_object()) return !table->empty();
  return !value.is_null();
}

// Whether anything in it, however deep, is neither empty, zero nor false.
bool says_something(const boost::json::value& value) {
  if (const auto* flag = value.if_bool()) return *flag;
  if (value == 0 || value == "0s") return false;
  if (const auto* list = value.if_array()) return std::ranges::any_of(*list, says_something);
  if (const auto* table = value.if_object()) {
    return std::ranges::any_of(*table, [](const auto& entry) { return says_something(entry.value()); });
  }
  return is_given(value);
}

bool is_negative_duration(const boost::json::value& value) {
  const auto* text = value.if_string();
  return text != nullptr && text->starts_with('-') && base::parse_duration({text->data() + 1, text->size() - 1});
}

std::string with_spaces_for_control_characters(std::string text, bool may_have_lines) {
  for (char& c : text) {
    if (may_have_lines && (c == '\n' || c == '\r' || c == '\t')) continue;
    if (static_cast<unsigned char>(c) < ' ' || c == 0x7f) c = ' ';
  }
  return text;
}

std::string key_in_quotes(std::string_view name) { return "\"" + api::printable(name.substr(0, 64)) + "\""; }

}  // namespace

ObjectReader::ObjectReader(const boost::json::object& from, Source source) : source_(source) {
  entries_.reserve(from.size());
  for (const auto& [key, value] : from) entries_.push_back({folded_key(key), key, &value});
}

const boost::json::value* ObjectReader::take(Names names) {
  const Entry* found = nullptr;
  for (const std::string_view name : names) {
    const std::string folded = folded_key(name);
    for (Entry& entry : entries_) {
      if (entry.folded != folded) continue;
      entry.used = true;
      if (!is_given(*entry.value)) continue;
      if (found == nullptr) {
        found = &entry;
      } else if (*found->value != *entry.value && source_ == Source::consul) {
        skip(entry.key, "means the same as " + key_in_quotes(found->key));
      } else if (*found->value != *entry.value) {
        refuse(key_in_quotes(found->key) + " and " + key_in_quotes(entry.key) + " differ, and mean the same",
               "keep one of them");
      }
    }
  }
  return found == nullptr ? nullptr : found->value;
}

const boost::json::value* ObjectReader::find(Names names) {
  if (!std::ranges::contains(known_, *names.begin())) known_.push_back(*names.begin());
  return take(names);
}

std::optional<settings::Value> ObjectReader::value_for(const settings::Type& type, Names names) {
  if (find(names) == nullptr) return std::nullopt;
  const settings::Range& range = type.range;
  switch (type.kind) {
    case settings::Kind::boolean:
      return has(*names.begin()) && flag(names);
    case settings::Kind::number:
      return static_cast<std::int64_t>(number(names, range.least, range.least, range.most));
    case settings::Kind::list:
      return texts(names, range.most, kCheckTextBytesMax);
    case settings::Kind::duration: {
      const Duration least(range.least);
      const Duration time = duration(names, Duration::zero(), least);
      if (time == Duration::zero()) return std::nullopt;
      return base::duration_text(time);
    }
    default:
      return type.what == kTextWithLines ? lines(names, range.most) : text(names, range.most);
  }
}

void ObjectReader::read(const settings::Settings& rows) {
  for (const settings::Setting& row : rows) {
    if (row.field.read == nullptr) continue;
    settings::Texts aliases = base::split_at(row.aliases, " ");
    aliases.resize(2, std::string(row.key));
    settings::Texts unused;  // JSON leaves no doubt about quotes
    if (auto value = value_for(row.field.type, {row.key, aliases[0], aliases[1]}))
      row.read({"", "", *std::move(value)}, unused);
  }
}

bool ObjectReader::has(std::string_view name) {
  const auto* value = take({name});
  return value != nullptr && says_something(*value);
}

bool ObjectReader::has_table(std::string_view name) {
  const auto* value = take({name});
  return value != nullptr && value->is_object();
}

std::optional<std::string> ObjectReader::text_of(const boost::json::value& value, std::string_view name,
                                                 std::size_t bytes_max, bool may_have_lines) {
  // Go reads such an entry of a list or table as empty.
  if (value.is_null() && is_for_consul(source_)) return "";
  const auto* text = value.if_string();
  if (text == nullptr) {
    refuse(key_in_quotes(name) + " is not a text", "put it into quotes");
    return std::nullopt;
  }
  if (refuses_size(text->size(), bytes_max)) {
    refuse(key_in_quotes(name) + " has " + std::to_string(text->size()) + " bytes",
           "use at most " + std::to_string(bytes_max));
    return std::nullopt;
  }
  const std::string given(text->data(), text->size());
  std::string clean = with_spaces_for_control_characters(given, may_have_lines);
  if (clean == given) return clean;
  if (source_ == Source::consul_file) {
    skip(api::printable(name), "has control characters, which are replaced by spaces");
    return clean;
  }
  refuse(key_in_quotes(name) + " has control characters", "remove them");
  return std::nullopt;
}

std::string ObjectReader::text(Names names, std::size_t bytes_max) {
  const auto* value = find(names);
  return value == nullptr ? std::string() : text_of(*value, *names.begin(), bytes_max, false).value_or("");
}

std::string ObjectReader::lines(Names names, std::size_t bytes_max) {
  const auto* value = find(names);
  return value == nullptr ? std::string() : text_of(*value, *names.begin(), bytes_max, true).value_or("");
}

std::vector<std::string> ObjectReader::texts(Names names, std::size_t count_max, std::size_t bytes_max) {
  const auto* value = find(names);
  std::vector<std::string> out;
  if (value == nullptr) return out;
  const std::string name = base::lower_case(std::ranges::find(entries_, value, &Entry::value)->key);
  const auto* list = value->if_array();
  if (list != nullptr && refuses_size(list->size(), count_max)) {
    refuse(key_in_quotes(name) + " has " + std::to_string(list->size()) + " entries",
           "use at most " + std::to_string(count_max));
    return out;
  }
  const auto add = [&](const boost::json::value& entry) {
    if (auto text = text_of(entry, name, bytes_max, true)) out.push_back(*std::move(text));
  };
  if (list == nullptr) {
    add(*value);
  } else {
    std::ranges::for_each(*list, add);
  }
  return out;
}

ObjectReader::Table ObjectReader::table(Names names, std::size_t count_max, std::size_t bytes_max) {
  const std::string_view name = *names.begin();
  const auto* value = find(names);
  Table out;
  if (value == nullptr) return out;
  const auto* table = value->if_object();
  if (table == nullptr) {
    refuse(key_in_quotes(name) + " is not a table",
           value->is_array() ? "write all names and their texts in one block, without [ ]"
                             : "write names and their texts");
    return out;
  }
  const auto add = [&](std::string_view key, const boost::json::value& entry) {
    const std::string path = std::string(name) + "." + std::string(key);
    if (auto text = text_of(entry, path, bytes_max, false)) out.emplace_back(key, *std::move(text));
  };
  for (const auto& [key, entry] : *table) {
    if (const auto* list = entry.if_array()) {
      for (const auto& item : *list) add(key, item);
    } else {
      add(key, entry);
    }
    if (!refuses_size(out.size(), count_max)) continue;
    refuse(key_in_quotes(name) + " has too many entries", "use at most " + std::to_string(count_max));
    break;
  }
  return out;
}

bool ObjectReader::flag(Names names) {
  const auto* value = find(names);
  if (value == nullptr) return false;
  if (!value->is_bool()) refuse(key_in_quotes(*names.begin()) + " is neither true nor false", "write one of them");
  return value->is_bool() && value->get_bool();
}

std::uint64_t ObjectReader::number(Names names, std::uint64_t otherwise, std::uint64_t least, std::uint64_t most) {
  const auto* value = find(names);
  if (value == nullptr) return otherwise;
  boost::system::error_code error;
  const auto number = value->to_number<std::uint64_t>(error);
  if (!error && number >= least && number <= most) return number;
  // People write a huge threshold to mean "never". Unlike a port, it keeps its sense when it is lowered.
  constexpr std::string_view kThresholds[] = {"success_before_passing", "failures_before_warning",
                                              "failures_before_critical"};
  if (!error && is_for_consul(source_) && std::ranges::count(kThresholds, *names.begin()) > 0) {
    skip(*names.begin(), "is lowered to the maximum of " + std::to_string(most));
    return most;
  }
  const std::string cure = "write a number from " + std::to_string(least) + " to " + std::to_string(most) +
                           (value->is_number() ? "" : ", without quotes");
  if (error && value->is_double()) {
    refuse_value(key_in_quotes(*names.begin()) + " is not a whole number", cure);
  } else if (error && !value->is_int64()) {
    refuse(key_in_quotes(*names.begin()) + " is not a whole number", cure);
  } else {
    refuse_value(key_in_quotes(*names.begin()) + " is out of range", cure);
  }
  return otherwise;
}

Duration ObjectReader::duration(Names names, Duration otherwise, Duration least) {
  const auto* value = find(names);
  if (value == nullptr) return otherwise;
  if (source_ == Source::consul_file && is_negative_duration(*value)) {
    skip(*names.begin(), "is negative, so the default is used");
    return otherwise;
  }
  std::optional<Duration> read;
  if (const auto* text = value->if_string()) read = base::parse_duration({text->data(), text->size()});
  // In a file, a small number was meant as seconds.
  if (is_for_consul(source_) && value->is_int64() &&
      value->get_int64() >= (source_ == Source::consul ? 0 : least.count()))
    read = Duration(value->get_int64());
  const std::string name = key_in_quotes(*names.begin());
  if (!read) {
    refuse(name + " is not a duration", "write it with its unit, such as \"10s\" or \"1m30s\"");
    return otherwise;
  }
  if (*read > kLongestGiven && source_ == Source::consul_file) {
    skip(*names.begin(), "is lowered to the maximum of one year");
    return kLongestGiven;
  }
  if (*read > kLongestGiven) {
    refuse(name + " is longer than a year", "choose a shorter time");
    return otherwise;
  }
  if (*read >= least) return *read;
  if (is_for_consul(source_) && *read == Duration::zero()) return otherwise;
  if (is_for_consul(source_)) {
    skip(*names.begin(),
         "is raised from " + base::duration_text(*read) + " to the minimum of " + base::duration_text(least));
    return least;
  }
  refuse(name + " is " + base::duration_text(*read), "use " + base::duration_text(least) + " or more");
  return otherwise;
}

void ObjectReader::add_skipped(const ObjectReader& inner) {
  for (SkippedKey& key : inner.skipped()) skipped_.push_back(std::move(key));
}

SkippedKeys ObjectReader::skipped() const {
  SkippedKeys all;
  std::set<std::string_view> named;  // a key is looked up several times, and several checks may have it
  for (const SkippedKey& key : skipped_) {
    if (named.insert(key.name).second) all.push_back(key);
  }
  for (const Entry& entry : entries_) {
    if (!entry.used && says_something(*entry.value)) all.push_back({std::string(entry.key), "is not known"});
  }
  return all;
}

void ObjectReader::refuse(std::string cause, std::string cure) {
  if (!error_) error_ = Error{Errc::invalid_argument, std::move(cause), std::move(cure)};
}

void ObjectReader::refuse_value(std::string cause, std::string cure) {
  std::optional<Error>& first = source_ == Source::consul_file ? unusable_ : error_;
  if (!first) first = Error{Errc::invalid_argument, std::move(cause), std::move(cure)};
}

std::optional<Error> ObjectReader::error() const {
  if (error_) return error_;
  if (unusable_) return unusable_;
  const auto unknown = std::ranges::find(entries_, false, &Entry::used);
  if (unknown == entries_.end() || (source_ == Source::consul && !last_)) return last_;
  const std::string_view near = base::closest(unknown->key, known_);
  return Error{
      Errc::invalid_argument, "there is no key " + key_in_quotes(unknown->key),
      near.empty() ? "the keys are " + base::in_words(known_) : "did you mean \"" + std::string(near) + "\"?"};
}

}  // namespace hearsay::agent
