#include "agent/consul/filter.h"

#include <algorithm>

#include "base/words.h"

namespace hearsay::agent::consul {
namespace {

namespace json = boost::json;

bool is_word_letter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '-' ||
         c == '/' || c == ':';
}

std::string field_text(const std::vector<std::string>& field) {
  std::string out;
  for (const std::string& part : field) out += (out.empty() ? "" : ".") + part;
  return out;
}

// Null: there is no such field.
const json::value* field_in(const json::value* object, std::string_view name) {
  return object != nullptr && object->is_object() ? object->get_object().if_contains(name) : nullptr;
}

std::string_view text_in(const json::value& value) {
  return {value.get_string().data(), value.get_string().size()};
}

}  // namespace

class FilterParser {
 public:
  using Term = Filter::Term;
  explicit FilterParser(std::string_view text) : text_(text) { step(); }

  Result<Term> parse() {
    auto term = alternatives();
    if (term && token_.kind != Kind::end) return wrong("the end, \"and\" or \"or\"");
    return term;
  }

 private:
  struct Token {
    enum class Kind : std::uint8_t { end, word, quoted, open, close, is, is_not, wrong };
    Kind kind = Kind::end;
    std::string text;                // of a word: as it is written
    std::vector<std::string> field;  // of a word: its parts
    std::size_t at = 0;
  };
  using Kind = Token::Kind;

  Result<Term> alternatives() { return chain("or", Term::Kind::any, &FilterParser::conditions); }
  Result<Term> conditions() { return chain("and", Term::Kind::all, &FilterParser::condition); }

  Result<Term> chain(std::string_view word, Term::Kind kind, Result<Term> (FilterParser::*part)()) {
    auto first = (this->*part)();
    if (!first || !is_word(word)) return first;
    Term all;
    all.kind = kind;
    all.terms.push_back(*std::move(first));
    while (take(word)) {
      auto next = (this->*part)();
      if (!next) return next;
      all.terms.push_back(*std::move(next));
    }
    return all;
  }

  Result<Term> condition() {
    if (++depth_ > kFilterDepthMax) return fail(Errc::invalid_argument, "the filter is nested too deeply");
    auto term = nested_condition();
    --depth_;
    return term;
  }

  Result<Term> nested_condition() {
    if (take("not")) return inverse(condition());
    if (token_.kind != Kind::open) return comparison();
    step();
    auto term = alternatives();
    if (!term) return term;
    if (token_.kind != Kind::close) return wrong("\")\"");
    step();
    return term;
  }

  static Result<Term> inverse(Result<Term> term) {
    if (!term) return term;
    Term out;
    out.kind = Term::Kind::inverse;
    out.terms.push_back(*std::move(term));
    return out;
  }

  Result<Term> comparison() {
    if (token_.kind != Kind::word && token_.kind != Kind::quoted) return wrong("a field or a value");
    const Token left = token_;
    step();
    Term term;
    term.field = left.field;
    if (const Kind kind = token_.kind; kind == Kind::is || kind == Kind::is_not) {
      step();
      term.kind = Term::Kind::equals;
      return with_value(std::move(term), left, kind == Kind::is_not);
    }
    if (take("is")) {
      const bool opposite = take("not");
      if (!take("empty")) return wrong("\"empty\"");
      if (left.kind != Kind::word) return wrong_field(left);
      term.kind = Term::Kind::empty;
      term.is_opposite = opposite;
      return term;
    }
    const bool opposite = take("not");
    if (take("in")) {
      if (token_.kind != Kind::word) return wrong("a field");
      term.kind = Term::Kind::contains;
      term.field = token_.field;
      term.value = left.text;
      step();
      term.is_opposite = opposite;
      return term;
    }
    if (take("contains")) {
      term.kind = Term::Kind::contains;
    } else if (take("matches")) {
      term.kind = Term::Kind::matches;
    } else {
      return wrong("==, !=, in, contains, matches or \"is empty\"");
    }
    return with_value(std::move(term), left, opposite);
  }

  Result<Term> with_value(Term term, const Token& left, bool opposite) {
    if (left.kind != Kind::word) return wrong_field(left);
    if (token_.kind != Kind::word && token_.kind != Kind::quoted) return wrong("a value");
    term.value = token_.text;
    if (term.kind == Term::Kind::matches) {
      term.pattern = base::Pattern::compile(term.value);
      if (!term.pattern) return wrong("a regular expression without flags, \\b and named classes");
    }
    step();
    term.is_opposite = opposite;
    return term;
  }

  bool is_word(std::string_view word) const { return token_.kind == Kind::word && token_.text == word; }
  bool take(std::string_view word) {
    if (!is_word(word)) return false;
    step();
    return true;
  }

  Failure<Error> wrong(const std::string& expected) const {
    return fail(Errc::invalid_argument,
                "the filter is wrong at character " + std::to_string(token_.at + 1) + ": expected " + expected);
  }
  static Failure<Error> wrong_field(const Token& left) {
    return fail(Errc::invalid_argument, "the filter is wrong at character " + std::to_string(left.at + 1) +
                                            ": expected a field, not a value");
  }

  void step() {
    while (at_ < text_.size() && std::string_view(" \t\r\n").contains(text_[at_])) ++at_;
    token_ = {};
    token_.at = at_;
    if (at_ == text_.size()) return;
    const char c = text_[at_];
    const std::string_view two = text_.substr(at_, 2);
    if (c == '(' || c == ')') {
      token_.kind = c == '(' ? Kind::open : Kind::close;
      ++at_;
    } else if (two == "==" || two == "!=") {
      token_.kind = two == "==" ? Kind::is : Kind::is_not;
      at_ += 2;
    } else if (c == '"' || c == '`') {
      token_.kind = take_quoted(token_.text) ? Kind::quoted : Kind::wrong;
    } else {
      token_.kind = take_field() ? Kind::word : Kind::wrong;
    }
  }

  // Fields such as Node.Meta["os"], and words without quotes, in which '.' is a part of the value.
  bool take_field() {
    const std::size_t begin = at_;
    for (;;) {
      const std::size_t part = at_;
      while (at_ < text_.size() && is_word_letter(text_[at_])) ++at_;
      if (at_ == part) return false;
      token_.field.emplace_back(text_.substr(part, at_ - part));
      while (at_ < text_.size() && text_[at_] == '[') {
        ++at_;
        if (at_ == text_.size() || !take_quoted(token_.field.emplace_back())) return false;
        if (at_ == text_.size() || text_[at_++] != ']') return false;
      }
      if (at_ == text_.size() || text_[at_] != '.') break;
      ++at_;
    }
    token_.text = text_.substr(begin, at_ - begin);
    return true;
  }

  bool take_quoted(std::string& out) {
    const char quote = text_[at_];
    if (quote != '"' && quote != '`') return false;
    for (++at_; at_ < text_.size(); ++at_) {
      char c = text_[at_];
      if (c == quote) return ++at_, true;
      if (c == '\\' && quote == '"') {
        static constexpr std::string_view kEscapes = "\\\"nrt", kMeanings = "\\\"\n\r\t";
        const std::size_t which = ++at_ < text_.size() ? kEscapes.find(text_[at_]) : std::string_view::npos;
        if (which == std::string_view::npos) return false;
        c = kMeanings[which];
      }
      out.push_back(c);
    }
    return false;
  }

  std::string_view text_;
  std::size_t at_ = 0;
  Token token_;
  unsigned depth_ = 0;
};

Result<Filter> Filter::parse(std::string_view text, const json::value& example) {
  if (text.size() > kFilterBytesMax) {
    return fail(Errc::invalid_argument,
                "the filter is longer than " + std::to_string(kFilterBytesMax) + " characters");
  }
  auto root = FilterParser(text).parse();
  if (!root) return Failure(root.error());
  if (auto error = validate_term(*root, example)) return Failure(*std::move(error));
  Filter filter;
  filter.example_ = &example;
  filter.root_ = *std::move(root);
  return filter;
}

std::optional<Error> Filter::validate_term(const Term& term, const json::value& example) {
  for (const Term& operand : term.terms) {
    if (auto error = validate_term(operand, example)) return error;
  }
  if (term.field.empty()) return std::nullopt;
  const json::value* at = &example;
  for (const std::string& part : term.field) {
    if (at->is_array()) at = &at->get_array().front();
    const json::value* any = field_in(at, "*");
    at = any != nullptr ? any : field_in(at, part);
    if (at == nullptr)
      return Error{Errc::invalid_argument, "there is no field \"" + field_text(term.field) + "\" to filter by", ""};
  }
  const auto compared = compare(term, *at);
  return compared ? std::nullopt : std::optional(compared.error());
}

bool Filter::holds(const Term& term, const json::value& object) const {
  const auto is_true = [&](const Term& operand) { return holds(operand, object); };
  if (term.kind == Term::Kind::all) return std::ranges::all_of(term.terms, is_true);
  if (term.kind == Term::Kind::any) return std::ranges::any_of(term.terms, is_true);
  if (term.kind == Term::Kind::inverse) return !is_true(term.terms.front());
  return holds(term, 0, &object, *example_);
}

bool Filter::holds(const Term& term, std::size_t depth, const json::value* found, const json::value& example) {
  const bool holds_for_nothing = (term.kind == Term::Kind::empty) != term.is_opposite;
  if (depth == term.field.size()) {
    if (found == nullptr && example.is_structured()) return holds_for_nothing;
    return compare(term, found == nullptr ? example : *found).value_or(false) != term.is_opposite;
  }
  if (example.is_array()) {
    return found != nullptr && found->is_array() && std::ranges::any_of(found->get_array(), [&](const auto& entry) {
             return holds(term, depth, &entry, example.get_array().front());
           });
  }
  const json::value* next = field_in(found, term.field[depth]);
  const json::value* any = field_in(&example, "*");
  if (any != nullptr && next == nullptr) return holds_for_nothing;  // the map does not have this key
  return holds(term, depth + 1, next, any != nullptr ? *any : example.at(term.field[depth]));
}

Result<bool> Filter::compare(const Term& term, const json::value& found) {
  const auto wrong = [&](const std::string& why) {
    return fail(Errc::invalid_argument, "the field \"" + field_text(term.field) + "\" " + why);
  };
  const json::string_view value(term.value.data(), term.value.size());
  switch (term.kind) {
    case Term::Kind::equals:
      if (found.is_string()) return text_in(found) == term.value;
      if (found.is_bool()) {
        if (term.value != "true" && term.value != "false") return wrong("is true or false");
        return found.get_bool() == (term.value == "true");
      }
      if (found.is_number()) {
        const auto number = base::to_number<double>(term.value);
        if (!number) return wrong("is a number");
        return found.to_number<double>() == *number;
      }
      return wrong("cannot be compared with ==: use \"in\" or \"is empty\"");
    case Term::Kind::contains:
      if (found.is_string()) return text_in(found).contains(term.value);
      if (found.is_object()) return found.get_object().contains(value);
      if (found.is_array()) {
        const auto& entries = found.get_array();
        if (std::ranges::any_of(entries, [](const auto& entry) { return !entry.is_string(); }))
          return wrong("is a list of objects, which only \"is empty\" can look at");
        return std::ranges::any_of(entries, [&](const auto& entry) { return text_in(entry) == term.value; });
      }
      return wrong("contains nothing");
    case Term::Kind::matches:
      if (!found.is_string()) return wrong("is no text");
      return term.pattern->found_in(text_in(found));
    default:
      if (found.is_string()) return found.get_string().empty();
      if (found.is_array()) return found.get_array().empty();
      if (found.is_object()) return found.get_object().empty();
      return found.is_null() ? Result<bool>(true) : wrong("cannot be empty");
  }
}

}  // namespace hearsay::agent::consul
