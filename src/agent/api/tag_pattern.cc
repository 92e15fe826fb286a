#include "agent/api/tag_pattern.h"

#include "base/glob.h"

namespace hearsay::agent {
namespace {

constexpr auto kNowhere = std::string_view::npos;

bool has_class(std::string_view text) {
  const std::size_t slash = text.find('\\');
  if (slash != kNowhere && slash + 1 < text.size() && std::string_view("dswDSW.").find(text[slash + 1]) != kNowhere)
    return true;
  const std::size_t open = text.find('[');
  const std::size_t close = text.find(']', open == kNowhere ? kNowhere : open + 1);
  // "[::1]" is an address, and ["a", "b"] is a list.
  return close != kNowhere && text.substr(open, close - open).find_first_of(":\"', ") == kNowhere;
}

bool is_expression(std::string_view text) {
  return text.starts_with('^') || text.ends_with('$') || text.find('|') != kNowhere ||
         text.find(".+") != kNowhere || has_class(text);
}

}  // namespace

Result<TagPattern> TagPattern::read(std::string_view text) {
  TagPattern pattern;
  pattern.plain_ = text;
  if (!is_expression(text)) return pattern;
  pattern.expression_ = base::Pattern::compile(text);
  if (pattern.expression_) return pattern;
  return fail(Errc::invalid_argument, "\"" + std::string(text) + "\" is not a supported regular expression",
              "use . [a-z] \\d ( | ) * + ? {2} ^ $, at most 512 bytes; or * and ? alone, which stand for any text");
}

bool TagPattern::takes(std::string_view value) const {
  return base::matches(plain_, value) || (expression_ && expression_->found_in(value));
}

}  // namespace hearsay::agent
