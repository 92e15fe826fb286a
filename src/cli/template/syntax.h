// Parses a Mustache template, and checks all its names, also in sections that are empty today.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/template/data.h"

namespace hearsay::cli {

struct TemplateNode {
  enum class Type : std::uint8_t { text, line_end, comment, word, raw, section, inverted };
  Type type = Type::text;
  std::string text{};  // for a tag: its name, without a comparison
  std::size_t line = 0;
  std::optional<GlobalName> global{};   // none: it is a field of an item
  std::size_t depth = 0;                // of the list that has this item; 0 is the outermost
  std::optional<std::string> equals{};  // of a section: it is entered if the value is this one
  std::vector<TemplateNode> children{};

  bool is_list() const { return global && global->field.empty(); }
};

struct ParsedTemplate {
  std::vector<TemplateNode> nodes;
  std::set<TemplateQuestion> optional_lists;  // it says what to write if they are empty
};

// A mistake in the template at this path.
Failure<Error> template_error(const std::string& path, std::size_t line, const std::string& cause,
                              std::string cure);
// Errors: invalid_config.
Result<ParsedTemplate> parse_template(const std::string& path, std::string text);

}  // namespace hearsay::cli
