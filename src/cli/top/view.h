// What `hearsay top` shows, and what its keys do.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "cli/top/screen.h"
#include "cli/top/watcher.h"

namespace hearsay::cli::top {

class View {
 public:
  enum class Action { none, quit, repaint, explain };

  void show(std::shared_ptr<const Picture> picture);
  Action on_key(const Key& key);
  // The member under the cursor; empty: there is none.
  std::string selected() const;
  // For a screen of this size.
  std::vector<Line> lines(std::size_t width, std::size_t height);
  // The sentence, all members and the last news, for a file or a pipe.
  std::string text(const Terminal& terminal) const;

 private:
  struct Row {
    std::string name;
    int urgency = 0;  // the most urgent is lowest
    std::int64_t age_ms = 0;
    std::vector<Cell> cells;
  };

  void arrange();
  void move_by(std::ptrdiff_t rows);
  void edit_filter(const Key& key);
  void add_table(std::size_t width, std::size_t height, std::vector<Line>& out);
  std::vector<Line> news_lines(std::size_t width, std::size_t height) const;
  Line foot() const;

  std::shared_ptr<const Picture> picture_;
  std::vector<Row> rows_;  // filtered and sorted
  std::size_t cursor_ = 0;
  bool follows_ = false;  // the cursor stays with its member, not at the top
  std::size_t top_ = 0;
  std::size_t page_ = 1;
  std::size_t sort_ = 2;  // the column; at first the status
  bool reversed_ = false;
  std::string filter_;
  bool typing_ = false;
  bool help_ = false;
  std::string explaining_;
};

}  // namespace hearsay::cli::top
