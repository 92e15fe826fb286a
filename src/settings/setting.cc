#include "settings/setting.h"

#include "base/duration_text.h"
#include "base/words.h"

namespace hearsay::settings {
namespace {

bool contains(const Range& range, std::uint64_t amount) {
  return (amount >= range.least && amount <= range.most) || (range.or_zero && amount == 0);
}

ValueError out_of_range(const Type& type, const std::string& value) {
  return {value + " is out of range", "choose " + range_text(type)};
}

}  // namespace

std::string range_text(const Type& type) {
  if (type.choices != nullptr) {
    std::string out;
    for (const std::string_view word : type.choices()) out.append(out.empty() ? "" : ", ").append(word);
    return out;
  }
  const auto [least, most, or_zero] = type.range;
  if (least == 0 && most == UINT64_MAX) return {};
  const auto shown = [&type](std::uint64_t amount) {
    return type.kind == Kind::duration ? base::duration_text(Duration(amount)) : std::to_string(amount);
  };
  if (type.kind == Kind::text) return "at most " + shown(most) + " bytes";
  if (type.kind == Kind::list || type.kind == Kind::map || type.kind == Kind::tables)
    return "at most " + shown(most);
  return shown(least) + (most == UINT64_MAX ? " or more" : " to " + shown(most)) + (or_zero ? ", or 0" : "");
}

Read check_range(const Type& type, std::uint64_t amount) {
  if (contains(type.range, amount)) return std::nullopt;
  const std::string number = std::to_string(amount);
  if (type.kind == Kind::number || type.kind == Kind::size) return out_of_range(type, number);
  return ValueError{type.kind == Kind::text ? "it is " + number + " bytes long" : number + " entries are too many",
                    "use " + range_text(type)};
}

Read check_range(const Type& type, double number) {
  if (number >= static_cast<double>(type.range.least) && number <= static_cast<double>(type.range.most))
    return std::nullopt;
  return out_of_range(type, toml_number(number));
}

Read check_range(const Type& type, Duration duration) {
  if (duration.count() >= 0 && contains(type.range, static_cast<std::uint64_t>(duration.count())))
    return std::nullopt;
  return out_of_range(type, base::duration_text(duration));
}

void copy_reloadable(const Settings& from, const Settings& to) {
  for (std::size_t i = 0; i < to.size(); ++i) {
    if (to[i].reloads) to[i].field.copy(to[i].field.place, from[i].field.place);
  }
}

Descriptions describe(const Settings& rows) {
  Descriptions all;
  for (const Setting& row : rows)
    all.push_back(
        {row.key, row.field.type, row.help, row.reloads, row.aliases, row.field.show != nullptr ? row.show() : ""});
  return all;
}

std::string_view similar_key(const Descriptions& rows, std::string_view key) {
  const auto name_in_table = [](std::string_view path) { return path.substr(path.rfind('.') + 1); };
  Words keys;
  for (const Description& row : rows) {
    if (name_in_table(row.key) == name_in_table(key)) return row.key;
    keys.push_back(row.key);
  }
  return base::closest(key, keys);
}

}  // namespace hearsay::settings
