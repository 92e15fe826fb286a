// The type of repeated tables, such as [[admit]]. A form has the fields of one table as people write it:
//
//   struct RuleForm {
//     static constexpr std::string_view kNoun = "rule";
//     static RuleForm of(const Rule& rule);                         // for printing
//     Settings rows();
//     Read add_to(std::vector<Rule>&, const Table&, const Input&);  // checks the keys against each other
//   };
#pragma once

#include "settings/setting.h"

namespace hearsay::settings {

Read tables_in(const Input& in, std::vector<Table>& tables);
Read read_table(const Table& table, const Settings& rows, const Input& in);
// Without the keys that have their defaults.
std::string show_table(const Settings& rows, const Descriptions& defaults);

template <class Form>
Descriptions keys_of() {
  return describe(Form().rows());
}

// Adds them to those of earlier files.
template <class Form, class Item>
Read read_tables(const Input& in, std::vector<Item>& to) {
  std::vector<Table> all;
  if (auto wrong = tables_in(in, all)) return wrong;
  for (std::size_t i = 0; i < all.size(); ++i) {
    Form form;
    Read wrong = read_table(all[i], form.rows(), in);
    if (!wrong) wrong = form.add_to(to, all[i], in);
    if (!wrong) continue;
    wrong->cause =
        std::string(Form::kNoun) + " " + std::to_string(in.given.tables_before + i + 1) + ": " + wrong->cause;
    return wrong;
  }
  return std::nullopt;
}

template <class Form, class Item>
std::string show_tables(const std::vector<Item>& items) {
  std::string out;
  for (const Item& item : items)
    out += (out.empty() ? "" : ", ") + show_table(Form::of(item).rows(), keys_of<Form>());
  return "[" + out + "]";
}

template <class Form, class Item>
Field tables(std::vector<Item>& place, std::uint64_t count_max) {
  return field<read_tables<Form, Item>, show_tables<Form, Item>>(
      place, {Kind::tables, "", {0, count_max}, nullptr, keys_of<Form>});
}

}  // namespace hearsay::settings
