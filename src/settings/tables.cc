#include "settings/tables.h"

#include "base/listed.h"
#include "base/words.h"

namespace hearsay::settings {

Read tables_in(const Input& in, std::vector<Table>& tables) {
  const auto* line = std::get_if<std::string>(&in.given.value);
  const Value value = line == nullptr ? in.given.value : parse_written(*line).value_or(false);
  if (const auto* none = std::get_if<Texts>(&value); none != nullptr && none->empty()) return std::nullopt;
  const auto* some = std::get_if<std::vector<Table>>(&value);
  if (some == nullptr)
    return ValueError{"it is not a list of tables", "write [[" + in.given.key + "]] tables in the file"};
  tables = *some;
  return std::nullopt;
}

Read read_table(const Table& table, const Settings& rows, const Input& in) {
  for (const Given& entry : table) {
    const Setting* row = find_key(rows, entry.key);
    if (row == nullptr) {
      Words keys;
      for (const Setting& known : rows) keys.push_back(known.key);
      const std::string near(base::closest(entry.key, keys));
      return ValueError{"it has no key \"" + entry.key + "\"",
                        near.empty() ? "its keys are " + base::in_words(keys) : "did you mean " + near + "?"};
    }
    Given given{entry.key, entry.where.empty() ? in.given.where : entry.where, entry.value};
    // In these tables, a list of one has always been the same as a string.
    if (const auto* list = std::get_if<Texts>(&entry.value); list != nullptr && list->size() == 1)
      given.value = list->front();
    Read wrong = row->read(given, in.warnings);
    if (!wrong) wrong = row->check();
    if (wrong) return ValueError{entry.key + ": " + wrong->cause, wrong->cure};
  }
  return std::nullopt;
}

std::string show_table(const Settings& rows, const Descriptions& defaults) {
  std::string out;
  for (std::size_t i = 0; i < rows.size(); ++i) {
    if (const std::string value = rows[i].show(); value != defaults[i].value)
      out += (out.empty() ? "" : ", ") + std::string(rows[i].key) + " = " + value;
  }
  return "{ " + out + " }";
}

}  // namespace hearsay::settings
