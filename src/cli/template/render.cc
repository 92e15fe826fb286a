#include "cli/template/render.h"

#include <algorithm>
#include <utility>

#include "base/words.h"
#include "cli/template/syntax.h"
#include "hearsay/address.h"

namespace hearsay::cli {
namespace {

// Lists within lists multiply.
constexpr std::size_t kRenderedBytesMax = 64 << 20;
constexpr std::size_t kRenderStepsMax = 50'000'000;

// None of these ends a word, a string, a statement or a line in the usual formats of configurations and scripts.
bool is_one_word(std::string_view value) {
  const bool is_ipv6_host =
      value.starts_with('[') && value.ends_with(']') && value.contains(':') && parse_address(value).has_value();
  if (is_ipv6_host) value = value.substr(1, value.size() - 2);
  constexpr std::string_view kSigns = "._-:/@+";
  return std::ranges::all_of(value, [&](char c) {
    const bool is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    return is_letter || (c >= '0' && c <= '9') || kSigns.contains(c);
  });
}

// As in Mustache, a line that has only section tags, comments and spaces leaves no trace.
struct RenderedText {
  struct Line {
    std::size_t begin = 0;
    bool has_section = false;
    bool has_value = false;
  };
  std::string text;
  Line line;

  void end_line(const std::string& line_end) {
    if (line.has_section && !line.has_value && text.find_first_not_of(" \t", line.begin) == std::string::npos) {
      text.resize(line.begin);
    } else {
      text += line_end;
    }
    line = {text.size()};
  }
};

class TemplateRenderer {
 public:
  TemplateRenderer(const std::string& path, const ParsedTemplate& parsed, const AskCluster& ask,
                   std::set<std::string>& warnings)
      : path_(path), parsed_(parsed), ask_(ask), warnings_(warnings) {}

  Result<std::string> render() {
    if (auto written = write_nodes(parsed_.nodes); !written) return Failure(written.error());
    out_.end_line("");
    return std::move(out_.text);
  }

 private:
  using Type = TemplateNode::Type;
  using Items = std::vector<const TemplateItem*>;
  struct Position {
    const TemplateItem* item = nullptr;
    bool is_first = false;
    bool is_last = false;
    std::optional<Error> error{};  // why this item must be left out
  };

  Result<void> write_nodes(const std::vector<TemplateNode>& nodes) {
    for (const TemplateNode& node : nodes) {
      if (++steps_ > kRenderStepsMax || out_.text.size() > kRenderedBytesMax)
        return template_error(path_, node.line, "the file would be too large", "is there a list within a list?");
      if (auto written = write_node(node); !written) return written;
    }
    return {};
  }

  Result<void> write_node(const TemplateNode& node) {
    switch (node.type) {
      case Type::text:
        out_.text += node.text;
        break;
      case Type::line_end:
        out_.end_line(node.text);
        break;
      case Type::comment:
        out_.line.has_section = true;
        break;
      case Type::word:
      case Type::raw:
        return write_value(node);
      case Type::section:
      case Type::inverted:
        out_.line.has_section = true;
        return node.is_list() ? write_list(node) : write_condition(node);
    }
    return {};
  }

  Result<void> write_children(const TemplateNode& section) {
    auto written = write_nodes(section.children);
    out_.line.has_section = true;
    return written;
  }

  // None: it is missing.
  Result<std::optional<std::string>> value_of_tag(const TemplateNode& node) {
    const auto field_of = [](const TemplateItem& item, const std::string& name) {
      const auto found = item.fields.find(name);
      return found == item.fields.end() ? std::nullopt : std::optional(found->second);
    };
    if (node.global) {
      return ask_(node.global->question).map([&](const SharedTemplateAnswer& answer) {
        return answer->items.empty() ? std::nullopt : field_of(answer->items.front(), node.global->field);
      });
    }
    const Position& position = positions_[node.depth];
    if ((node.text == "first" && position.is_first) || (node.text == "last" && position.is_last))
      return std::optional<std::string>("true");
    return field_of(*position.item, node.text);
  }

  Result<void> write_value(const TemplateNode& node) {
    const auto found = value_of_tag(node);
    if (!found) return Failure(found.error());
    out_.line.has_value = true;
    std::optional<std::string> value = *found;
    // An empty word could break the statement, or let the next word take its place.
    if (value && node.type == Type::word && base::trim(*value).empty()) value.reset();
    if (value && (node.type == Type::raw || is_one_word(base::trim(*value)))) {
      out_.text += node.type == Type::raw ? std::string_view(*value) : base::trim(*value);
      return {};
    }
    const std::string what = node.text + (node.global ? "" : " of " + positions_[node.depth].item->label);
    const bool may_be_raw = node.global || node.text == "value";
    Result<void> error =
        !value ? template_error(path_, node.line, what + " is missing or empty",
                                "if it is optional, put it into {{#" + node.text + "}}...{{/" + node.text + "}}")
               : template_error(path_, node.line, what + " has other characters than letters, digits and ._-:/@+",
                                may_be_raw ? "if you trust all who may set it, write {{{" + node.text + "}}}"
                                           : "correct it on its member");
    if (node.global) return error;
    positions_[node.depth].error = error.error();
    return {};
  }

  Result<void> write_condition(const TemplateNode& node) {
    const auto found = value_of_tag(node);
    if (!found) return Failure(found.error());
    const std::string value(base::trim(found->value_or("")));
    const bool holds = node.equals ? value == *node.equals : !value.empty();
    return holds == (node.type == Type::section) ? write_children(node) : Result<void>();
  }

  Result<void> write_list(const TemplateNode& node) {
    const GlobalName& name = node.global.value();
    const auto answer = ask_(name.question);
    if (!answer) return Failure(answer.error());
    const bool is_optional = parsed_.optional_lists.contains(name.question);
    if (!(*answer)->is_known && !is_optional) {
      return template_error(
          path_, node.line, "no member has registered the service " + name.question.name,
          "check its name, or say with {{^" + node.text + "}}...{{/" + node.text + "}} what to write without it");
    }
    Items items;
    steps_ += (*answer)->items.size();
    for (const TemplateItem& item : (*answer)->items) {
      if (name.tag.empty() || item.tags.contains(name.tag)) items.push_back(&item);
    }
    if (node.type == Type::inverted) return items.empty() ? write_children(node) : Result<void>();
    if (items.empty() && !is_optional) {
      warnings_.insert(
          describe(template_error(path_, node.line, "the list " + node.text + " is empty",
                                  "check its name, or add a section {{^" + node.text + "}} for that case")
                       .error));
    }
    // Without an item, another one may be the first or the last. So the list is written again.
    const RenderedText::Line line = out_.line;
    const std::string begun_line = out_.text.substr(line.begin);
    for (;;) {
      auto usable = write_items(node, items);
      if (!usable) return Failure(usable.error());
      if (usable->size() == items.size()) return {};
      items = *std::move(usable);
      out_.text.replace(line.begin, std::string::npos, begun_line);
      out_.line = line;
    }
  }

  // Returns the items that could be written. If none could, the mistake is probably in the template.
  Result<Items> write_items(const TemplateNode& node, const Items& items) {
    Items usable;
    std::vector<Error> errors;
    for (const TemplateItem* item : items) {
      positions_.push_back({item, item == items.front(), item == items.back()});
      if (auto written = write_children(node); !written) return Failure(written.error());
      const std::optional<Error>& error = positions_.back().error;
      error ? errors.push_back(*error) : usable.push_back(item);
      positions_.pop_back();
    }
    if (usable.empty() && !errors.empty()) return Failure(errors.front());
    for (const Error& error : errors) warnings_.insert(error.cause + ", so that one is left out; " + error.cure);
    return usable;
  }

  const std::string& path_;
  const ParsedTemplate& parsed_;
  const AskCluster& ask_;
  std::set<std::string>& warnings_;
  RenderedText out_;
  std::vector<Position> positions_;  // in the lists around the present tag
  std::size_t steps_ = 0;
};

}  // namespace

Result<std::string> render_template(const std::string& path, const std::string& text, const AskCluster& ask,
                                    std::set<std::string>& warnings) {
  const auto parsed = parse_template(path, text);
  if (!parsed) return Failure(parsed.error());
  return TemplateRenderer(path, *parsed, ask, warnings).render();
}

}  // namespace hearsay::cli
