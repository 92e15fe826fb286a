#include "cli/top/view.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <tuple>
#include <utility>

#include "base/ascii.h"
#include "cli/overview/text.h"

namespace hearsay::cli::top {
namespace {

constexpr std::array<const char*, 5> kTopColumns{"Name", "Address", "Status", "Since", "Tags"};
constexpr std::size_t kStatusColumn = 2;
constexpr std::size_t kSinceColumn = 3;
constexpr std::size_t kNewsLinesMax = 8;

constexpr const char* kTopHelp[] = {"j k  Down Up           next and previous member",
                                    "Space b  PgDn PgUp     a page down, a page up",
                                    "d u                    half a page",
                                    "g G  Home End          first and last member",
                                    "/  F3 F4               show only members with this text; Esc shows all",
                                    "< >  F6                sort by another column",
                                    "I                      reverse the order",
                                    "Enter                  why the member has its status; Esc shows the updates",
                                    "Ctrl-L                 redraw the screen",
                                    "q  F10                 quit",
                                    "",
                                    "The same as text: hearsay summary, members, timeline, why NAME"};

constexpr char control(char letter) { return static_cast<char>(letter & 0x1f); }

// The letter that does the same as this key.
char letter_of(const Key& key) {
  using Kind = Key::Kind;
  if (key.kind == Kind::text) return key.text.size() == 1 ? key.text.front() : '\0';
  if (key.kind == Kind::function) {
    constexpr std::pair<const char*, char> kFunctions[] = {
        {"1", 'h'}, {"3", '/'}, {"4", '/'}, {"6", '>'}, {"10", 'q'}};
    for (const auto& [number, letter] : kFunctions) {
      if (key.text == number) return letter;
    }
  }
  constexpr std::pair<Kind, char> kLetters[] = {{Kind::up, 'k'},        {Kind::down, 'j'},    {Kind::page_up, 'b'},
                                                {Kind::page_down, 'f'}, {Kind::home, 'g'},    {Kind::end, 'G'},
                                                {Kind::enter, '\n'},    {Kind::escape, '\33'}};
  for (const auto& [kind, letter] : kLetters) {
    if (kind == key.kind) return letter;
  }
  return '\0';
}

int urgency_of(const api::Member& member) {
  const std::string& status = member.status;
  if (status == "suspect") return 0;
  if (status == "failed") return 1;
  if (member.unreachable_age_ms) return 2;
  return status == "leaving" ? 3 : status == "alive" ? 4 : 5;
}

bool has_text(const std::vector<Cell>& cells, const std::string& wanted) {
  const std::string part = base::lower_case(wanted);
  return std::ranges::any_of(cells, [&](const Cell& cell) { return base::lower_case(cell.text).contains(part); });
}

// Breaks lines between the cells.
void add_wrapped(const std::vector<Cell>& cells, std::size_t width, std::vector<Line>& out) {
  std::size_t used = 0;
  for (const Cell& cell : cells) {
    if (used == 0 || used + width_of(cell.text) > width) {
      out.emplace_back();
      used = 0;
    }
    out.back().cells.push_back({cell.text + " ", cell.style});
    used += width_of(cell.text) + 1;
  }
}

std::vector<Cell> word_cells(const std::string& text, Style style) {
  std::vector<Cell> words;
  for (std::size_t begin = 0; begin < text.size();) {
    const std::size_t end = std::min(text.find(' ', begin), text.size());
    words.push_back({printable(text.substr(begin, end - begin)), style});
    begin = end + 1;
  }
  return words;
}

// "01:47:08" of "2026-11-21T01:47:08.123Z"
std::string clock_of(const std::string& time) { return time.size() < 19 ? "" : printable(time.substr(11, 8)); }

std::vector<Line> last_news(const Picture& picture, std::size_t count) {
  std::vector<Line> out;
  const auto& all = picture.notices;
  for (std::size_t i = all.size() - std::min(count, all.size()); i < all.size(); ++i) {
    const std::string words = all[i].words;
    const std::string kind = all[i].kind;
    const std::string line = words.empty() ? all[i].line : kind + " " + all[i].member.value_or("") + ": " + words;
    out.push_back({{{clock_of(all[i].at) + "  ", Style::dim}, {printable(line), style_of_kind(kind)}}});
  }
  return out;
}

}  // namespace

void View::show(std::shared_ptr<const Picture> picture) {
  const bool changed = !picture_ || picture_->members != picture->members;
  picture_ = std::move(picture);
  if (changed) arrange();
}

std::string View::selected() const { return rows_.empty() ? "" : rows_[cursor_].name; }

void View::arrange() {
  const std::string before = selected();
  rows_.clear();
  for (const auto& member : picture_->members->members) {
    const auto age = member.unreachable_age_ms ? member.unreachable_age_ms : member.status_age_ms;
    Row row{member.name, urgency_of(member), age.value_or(0), {}};
    row.cells = {{printable(row.name), member.self ? Style::bold : Style::plain},
                 {printable(member.addr)},
                 status_cell(member),
                 {age_text(age)},
                 {tags_text(member.tags)}};
    if (has_text(row.cells, filter_)) rows_.push_back(std::move(row));
  }
  std::ranges::sort(rows_, [this](const Row& a, const Row& b) {
    if (sort_ == kStatusColumn) return std::tie(a.urgency, a.name) < std::tie(b.urgency, b.name);
    if (sort_ == kSinceColumn) return std::tie(a.age_ms, a.name) < std::tie(b.age_ms, b.name);
    return std::tie(a.cells[sort_].text, a.name) < std::tie(b.cells[sort_].text, b.name);
  });
  if (reversed_) std::ranges::reverse(rows_);
  const auto again = std::ranges::find(rows_, before, &Row::name);
  if (follows_ && again != rows_.end()) cursor_ = static_cast<std::size_t>(again - rows_.begin());
  cursor_ = std::min(cursor_, rows_.empty() ? 0 : rows_.size() - 1);
}

// ---- keys ----

void View::move_by(std::ptrdiff_t rows) {
  if (rows_.empty()) return;
  cursor_ = static_cast<std::size_t>(
      std::clamp<std::ptrdiff_t>(static_cast<std::ptrdiff_t>(cursor_) + rows, 0, std::ssize(rows_) - 1));
  follows_ = cursor_ > 0;
}

void View::edit_filter(const Key& key) {
  constexpr std::size_t kFilterBytesMax = 256;
  typing_ = key.kind != Key::Kind::enter && key.kind != Key::Kind::escape;
  if (key.kind == Key::Kind::escape || key.text == std::string(1, control('u'))) {
    filter_.clear();
  } else if (key.kind == Key::Kind::backspace) {
    while (!filter_.empty() && (static_cast<unsigned char>(filter_.back()) & 0xc0) == 0x80) filter_.pop_back();
    if (!filter_.empty()) filter_.pop_back();
  } else if (key.kind == Key::Kind::text && printable(key.text) == key.text && filter_.size() < kFilterBytesMax) {
    filter_ += key.text;
  }
  arrange();
}

View::Action View::on_key(const Key& key) {
  if (key.kind == Key::Kind::other || std::exchange(help_, false)) return Action::none;
  if (typing_) {
    edit_filter(key);
    return Action::none;
  }
  const char letter = letter_of(key);
  const auto is = [letter](std::initializer_list<char> letters) { return std::ranges::count(letters, letter) > 0; };
  const auto page = static_cast<std::ptrdiff_t>(page_);
  if (is({'q', 'Q'})) return Action::quit;
  if (is({control('l')})) return Action::repaint;
  if (is({'\n'}) && !rows_.empty()) {
    explaining_ = selected();
    return Action::explain;
  }
  if (is({'j', control('n')})) move_by(1);
  if (is({'k', control('p')})) move_by(-1);
  if (is({' ', 'f', control('f')})) move_by(page);
  if (is({'b', control('b')})) move_by(-page);
  if (is({'d', control('d')})) move_by((page + 1) / 2);
  if (is({'u', control('u')})) move_by(-(page + 1) / 2);
  if (is({'g'})) move_by(-std::ssize(rows_));
  if (is({'G'})) move_by(std::ssize(rows_));
  help_ = is({'h', '?'});
  typing_ = is({'/'});
  if (is({'>'})) sort_ = (sort_ + 1) % kTopColumns.size();
  if (is({'<'})) sort_ = (sort_ + kTopColumns.size() - 1) % kTopColumns.size();
  if (is({'I'})) reversed_ = !reversed_;
  if (is({'\33'})) (explaining_.empty() ? filter_ : explaining_).clear();
  if (is({'>', '<', 'I', '\33'})) arrange();
  return Action::none;
}

// ---- the screen ----

void View::add_table(std::size_t width, std::size_t height, std::vector<Line>& out) {
  std::vector<Cell> head;
  std::array<std::size_t, kTopColumns.size()> widths{};
  for (std::size_t i = 0; i < widths.size(); ++i) {
    head.push_back({std::string(kTopColumns[i]) + (i != sort_ ? " " : reversed_ ? "^" : "*"), Style::bold});
    widths[i] = head[i].text.size();
    for (const Row& row : rows_) widths[i] = std::max(widths[i], width_of(row.cells[i].text));
  }
  // Long names and addresses must leave room for the status.
  widths[0] = std::min(widths[0], width * 3 / 8);
  widths[1] = std::min(widths[1], width * 2 / 7);
  const auto add = [&](const std::vector<Cell>& cells, bool inverse) {
    Line line{{}, inverse};
    for (std::size_t i = 0; i + 1 < cells.size(); ++i)
      line.cells.push_back({fit(cells[i].text, widths[i]) + "  ", cells[i].style});
    line.cells.push_back(cells.back());
    out.push_back(std::move(line));
  };
  add(head, false);
  page_ = std::max<std::size_t>(height, 2) - 1;
  top_ = std::clamp(top_, cursor_ - std::min(cursor_, page_ - 1), cursor_);
  top_ = std::min(top_, rows_.size() - std::min(rows_.size(), page_));
  for (std::size_t i = top_; i < std::min(rows_.size(), top_ + page_); ++i) add(rows_[i].cells, i == cursor_);
  if (rows_.empty()) out.push_back({{{"No member has this text. Esc shows all.", Style::dim}}});
}

std::vector<Line> View::news_lines(std::size_t width, std::size_t height) const {
  std::vector<Line> out{Line{}};
  if (explaining_.empty()) {
    out.push_back({{{"News", Style::bold}}});
    for (Line& line : last_news(*picture_, height)) out.push_back(std::move(line));
  } else {
    out.push_back({{{"Why " + printable(explaining_), Style::bold}}});
    add_wrapped(word_cells(picture_->explained == explaining_ ? picture_->cause : "asking...", Style::plain), width,
                out);
  }
  out.resize(height + 2);
  return out;
}

Line View::foot() const {
  if (help_) return {{{"Any key returns"}}, true};
  if (typing_) return {{{"/" + filter_ + "_"}}, true};
  const std::string place = std::to_string(rows_.empty() ? 0 : cursor_ + 1) + "/" + std::to_string(rows_.size());
  return {{{place + (filter_.empty() ? "" : " with \"" + filter_ + "\"") +
            "   q quit  h help  / filter  < > sort  Enter why"}},
          true};
}

std::vector<Line> View::lines(std::size_t width, std::size_t height) {
  const Picture& picture = *picture_;
  std::vector<Line> out;
  std::vector<Cell> sentence = sentence_cells(picture.summary);
  if (picture.error) {
    add_wrapped(word_cells("Trying again: " + picture.error->cause, Style::bad), width, out);
    for (Cell& part : sentence) part.style = Style::dim;
  }
  add_wrapped(sentence, width, out);
  out.push_back({{{std::string(picture.error ? "as last seen by " : "as seen by ") +
                       printable(picture.summary.seen_by) + " at " + clock_of(picture.summary.at) + " UTC",
                   Style::dim}}});
  out.emplace_back();
  const std::size_t body = std::max<std::size_t>(height, 1) - 1;
  if (help_) {
    for (const char* line : kTopHelp) out.push_back({{{line}}});
  } else {
    const std::size_t room = body - std::min(body, out.size());
    const auto news = room < 8 ? std::vector<Line>() : news_lines(width, std::min(kNewsLinesMax, room / 4));
    add_table(width, room - news.size(), out);
    out.resize(body - news.size());
    out.insert(out.end(), news.begin(), news.end());
  }
  out.resize(body);
  out.push_back(foot());
  return out;
}

std::string View::text(const Terminal& terminal) const {
  Table table(std::vector<std::string>(kTopColumns.begin(), kTopColumns.end()));
  for (const Row& row : rows_) table.add(row.cells);
  std::string out = sentence_text(picture_->summary, terminal) + "\n" + table.render(terminal) + "\n";
  for (const Line& line : last_news(*picture_, kNewsLinesMax)) {
    for (const Cell& cell : line.cells) out += terminal.paint(cell.style, cell.text);
    out += "\n";
  }
  return out;
}

}  // namespace hearsay::cli::top
