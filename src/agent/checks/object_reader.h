// Reads a JSON object that people or foreign programs wrote: each key in any spelling, each value in the form that
// it must have. Remembers the first error.
//
//   ObjectReader from(object, source);
//   std::string name = from.text({"name"});
//   Duration interval = from.duration({"interval"}, 10s, 1s);
//   if (auto error = from.error()) return Failure(*error);
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "agent/checks/definition_keys.h"
#include "hearsay/result.h"
#include "hearsay/time.h"

namespace hearsay::agent {

// Keys are equal if they are so in lower case without '_'. null, "", [] and {} count as not given. The object must
// outlive its reader.
class ObjectReader {
 public:
  // Names of one key. The first is the usual one, which is suggested for similar keys.
  using Names = std::initializer_list<std::string_view>;
  using Table = std::vector<std::pair<std::string, std::string>>;

  ObjectReader(const boost::json::object& from, Source source);

  // Reads the keys of these rows into their fields.
  void read(const settings::Settings& rows);

  // Null: not given.
  const boost::json::value* find(Names names);
  // These are for keys that are known, but not supported: they are not suggested. A key that only has empty,
  // zero and false values, however deep, is not there.
  bool has(std::string_view name);
  bool has_table(std::string_view name);

  // Without control characters.
  std::string text(Names names, std::size_t bytes_max = 256);
  // May have several lines.
  std::string lines(Names names, std::size_t bytes_max);
  // A list of texts, or a single text.
  std::vector<std::string> texts(Names names, std::size_t count_max, std::size_t bytes_max);
  // Texts, or lists of texts, by name. A list gives one entry for each text.
  Table table(Names names, std::size_t count_max, std::size_t bytes_max);
  bool flag(Names names);
  std::uint64_t number(Names names, std::uint64_t otherwise, std::uint64_t least, std::uint64_t most);
  // "10s". What is written for Consul may also have nanoseconds, and zero for none, and is raised to `least`.
  Duration duration(Names names, Duration otherwise, Duration least);

  // Consul has no limits for the parts of a definition, so in its files only the size of the whole counts.
  bool refuses_size(std::size_t size, std::size_t most) const {
    return size > most && source_ != Source::consul_file;
  }

  void skip(std::string_view name, std::string why = "has no effect in hearsay") {
    skipped_.push_back({std::string(name), std::move(why)});
  }
  // Takes over what the reader of an inner object has skipped.
  void add_skipped(const ObjectReader& inner);
  // Those, and the keys that nobody asked for. REQUIRES: all keys were asked for.
  SkippedKeys skipped() const;

  // Notes an error, unless there is one.
  void refuse(std::string cause, std::string cure);
  // The same, but an unknown key explains more.
  void refuse_last(std::string cause, std::string cure) {
    last_ = {Errc::invalid_argument, std::move(cause), std::move(cure)};
  }
  // The same, for a value with which Consul starts. In Consul's files, take_unusable() withdraws this error.
  void refuse_value(std::string cause, std::string cure);
  std::optional<Error> take_unusable() { return std::exchange(unusable_, std::nullopt); }
  // The first error; without any, the first key that nobody asked for. REQUIRES: all keys were asked for.
  std::optional<Error> error() const;

 private:
  struct Entry {
    std::string folded;
    std::string_view key;
    const boost::json::value* value;
    bool used = false;
  };
  std::optional<settings::Value> value_for(const settings::Type& type, Names names);
  const boost::json::value* take(Names names);
  std::optional<std::string> text_of(const boost::json::value& value, std::string_view name, std::size_t bytes_max,
                                     bool may_have_lines);

  Source source_;
  std::vector<Entry> entries_;
  std::vector<std::string_view> known_;
  SkippedKeys skipped_;
  std::optional<Error> error_;
  std::optional<Error> unusable_;
  std::optional<Error> last_;
};

}  // namespace hearsay::agent
