#include "cli/template/syntax.h"

#include <algorithm>
#include <kainjow/mustache.hpp>

#include "base/listed.h"
#include "base/words.h"

namespace hearsay::cli {
namespace {

namespace mustache = kainjow::mustache;
using MustacheComponent = mustache::component<std::string>;

constexpr std::size_t kTemplateBytesMax = 256 << 10;
constexpr std::size_t kTemplateDepthMax = 32;
// The parser's stack and memory grow with the depth, which is known only afterwards.
constexpr std::size_t kTemplateSectionsMax = 2000;

// An estimate. With delimiters of its own, it also counts the comments of the file's language.
std::size_t count_sections(std::string_view text) {
  std::size_t count = 0;
  const bool has_own_delimiters = text.contains("{{=");
  char before = '\0';
  for (const char next : text) {
    if ((next == '#' || next == '^') && (before == '{' || (has_own_delimiters && before != '#'))) ++count;
    if (std::isspace(static_cast<unsigned char>(next)) == 0) before = next;
  }
  return count;
}

struct MustacheError {
  std::string cause;
  std::size_t position = 0;
};

// The library reports the position only in its message: "Unclosed tag at 12". REQUIRES: `message` is not empty.
MustacheError parse_mustache_error(std::string message) {
  constexpr std::string_view kBeforePosition = " at ";
  message[0] = static_cast<char>(std::tolower(message[0]));
  const std::size_t at = message.rfind(kBeforePosition);
  if (at == std::string::npos) return {message};
  return {message.substr(0, at),
          base::to_number<std::size_t>(message.substr(at + kBeforePosition.size())).value_or(0)};
}

class TemplateChecker {
 public:
  TemplateChecker(const std::string& path, const std::string& text) : path_(path) {
    for (std::size_t end = text.find('\n'); end != std::string::npos; end = text.find('\n', end + 1))
      line_ends_.push_back(end);
  }

  Failure<Error> syntax_error(const MustacheError& error) const {
    return template_error(path_, line_at(error.position), error.cause,
                          "a value is {{name}}, and a section is {{#name}}...{{/name}}");
  }

  Result<void> add_children(const MustacheComponent& parent, std::vector<TemplateNode>& nodes, std::size_t depth) {
    for (const MustacheComponent& child : parent.children) {
      const auto type = type_of(child);
      const std::size_t line = line_at(child.position);
      if (!type)
        return template_error(path_, line, "templates cannot include each other",
                              "use {{{keys.KEY}}} for plain text");
      if (depth > kTemplateDepthMax)
        return template_error(path_, line, "its sections are nested too deeply", "use at most 32 levels");
      TemplateNode& node =
          nodes.emplace_back(TemplateNode{*type, child.is_text() ? child.text : child.tag.name, line});
      if (child.is_text() || *type == Type::comment) continue;
      if (auto resolved = resolve(node); !resolved) return resolved;
      const bool has_items = node.is_list() && node.type == Type::section;
      if (has_items) lists_.push_back(node.global.value().question.kind);
      if (auto added = add_children(child, node.children, depth + 1); !added) return added;
      if (has_items) lists_.pop_back();
    }
    return {};
  }

  std::set<TemplateQuestion> optional_lists;

 private:
  using Type = TemplateNode::Type;
  using Kind = TemplateQuestion::Kind;

  static std::optional<Type> type_of(const MustacheComponent& component) {
    switch (component.tag.type) {
      case mustache::tag_type::text:
        return component.is_newline() ? Type::line_end : Type::text;
      case mustache::tag_type::variable:
        return Type::word;
      case mustache::tag_type::unescaped_variable:
        return Type::raw;
      case mustache::tag_type::section_begin:
        return Type::section;
      case mustache::tag_type::section_begin_inverted:
        return Type::inverted;
      case mustache::tag_type::partial:
        return std::nullopt;
      default:
        return Type::comment;
    }
  }

  std::size_t line_at(std::size_t position) const {
    return 1 + static_cast<std::size_t>(std::ranges::lower_bound(line_ends_, position) - line_ends_.begin());
  }

  Result<void> resolve(TemplateNode& node) {
    const bool is_section = node.type == Type::section || node.type == Type::inverted;
    node.global = parse_global_name(node.text);
    if (const std::size_t sign = node.text.find('='); is_section && !node.is_list() && sign != std::string::npos) {
      node.equals = base::unquote(std::string_view(node.text).substr(sign + 1));
      node.text = std::string(base::trim(std::string_view(node.text).substr(0, sign)));
      node.global = parse_global_name(node.text);
    }
    if (!node.global) return resolve_field(node, is_section);
    if (node.is_list() && (!is_section || node.equals)) {
      return template_error(path_, node.line, node.text + " is a list",
                            "write {{#" + node.text + "}}...{{/" + node.text + "}}");
    }
    if (node.type == Type::inverted) optional_lists.insert(node.global->question);
    return {};
  }

  Result<void> resolve_field(TemplateNode& node, bool is_section) const {
    const bool is_position = is_section && (node.text == "first" || node.text == "last");
    for (node.depth = lists_.size(); node.depth-- > 0;) {
      if (!is_position && !is_field_of(lists_[node.depth], node.text)) continue;
      if (node.type != Type::raw || lists_[node.depth] == Kind::keys) return {};
      return template_error(path_, node.line, "with three braces, another member could add anything to the file",
                            "write {{" + node.text + "}}");
    }
    std::vector<std::string> known;
    for (const std::string_view field : fields_of_items(lists_.empty() ? Kind::self : lists_.back()))
      known.push_back((lists_.empty() ? "self." : "") + std::string(field) + (field.ends_with('.') ? "NAME" : ""));
    if (lists_.empty()) known.insert(known.begin(), {"services.NAME", "members", "members:TAG=VALUE", "keys.KEY"});
    return template_error(path_, node.line, "the name \"" + node.text + "\" is unknown",
                          "here you can use " + base::in_words(known));
  }

  const std::string& path_;
  std::vector<std::size_t> line_ends_;
  std::vector<Kind> lists_;  // around the present tag
};

}  // namespace

Failure<Error> template_error(const std::string& path, std::size_t line, const std::string& cause,
                              std::string cure) {
  return fail(Errc::invalid_config, path + ":" + std::to_string(line) + ": " + cause, std::move(cure));
}

Result<ParsedTemplate> parse_template(const std::string& path, std::string text) {
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  if (text.starts_with(kByteOrderMark)) text.erase(0, kByteOrderMark.size());
  if (text.contains('\0')) return template_error(path, 1, "it is UTF-16, or not text", "save it as UTF-8");
  if (text.size() > kTemplateBytesMax || count_sections(text) > kTemplateSectionsMax)
    return template_error(path, 1, "it has more than 256 KiB or 2,000 sections", "split it");
  mustache::context<std::string> no_data;
  mustache::context_internal<std::string> state(no_data);
  MustacheComponent root;
  std::string message;
  const mustache::parser<std::string> parser(text, state, root, message);
  TemplateChecker checker(path, text);
  if (!message.empty()) return checker.syntax_error(parse_mustache_error(message));
  ParsedTemplate parsed;
  if (auto added = checker.add_children(root, parsed.nodes, 0); !added) return Failure(added.error());
  parsed.optional_lists = std::move(checker.optional_lists);
  return parsed;
}

}  // namespace hearsay::cli
