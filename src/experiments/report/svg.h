// Plots as inline SVG: axes with units, lines, areas, marks. Colours are CSS classes of the page, so that light,
// dark and paper have their own.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace hearsay::experiments {

// Escapes a text for HTML and SVG, also for attributes.
std::string html_text(std::string_view text);
// The shortest text that is exact to this many decimals: "12", "0.5".
std::string short_number(double value, int decimals = 3);

struct Point {
  double x = 0;
  double y = 0;
};

struct Axis {
  double low = 0;
  double high = 1;
  std::string label;  // "seconds after the crash"
  bool percent = false;
  bool numbers = true;  // false: no ticks, no numbers
};

class Chart {
 public:
  static constexpr double kWidth = 920;
  static constexpr double kLeft = 62;
  static constexpr double kRight = 150;  // for labels next to the lines
  static constexpr double kTop = 26;     // for the names of marks
  static constexpr double kBottom = 42;

  // `height` is that of the plot, `right` the space next to it. `says` describes the plot for people who cannot
  // see it.
  Chart(double height, Axis x, Axis y, std::string says, double right = kRight);

  double x(double value) const;
  double y(double value) const;
  // Anything outside the axes is clipped by the page.
  void line(const std::vector<Point>& points, std::string_view css, std::string_view tip = {});
  // Keeps each value until the next point.
  void steps(const std::vector<Point>& points, std::string_view css, std::string_view tip = {});
  void area(const std::vector<Point>& upper, const std::vector<Point>& lower, std::string_view css,
            std::string_view tip = {});
  // A shape in pixels, as returned by x() and y(): "M..." commands.
  void path(std::string_view commands, std::string_view css, std::string_view tip = {});
  // Marks a time, with its name above the plot if there is space.
  void mark(double at, std::string_view name);
  // Text to the right of the plot, moved down if it would cover another. Call it from top to bottom.
  void label(double at, std::string_view text, std::string_view css);
  void note(double at_x, double at_y, std::string_view text, std::string_view css, bool end = false);
  std::string render() const;

 private:
  std::string points_of(const std::vector<Point>& points) const;
  void shape(const std::string& commands, std::string_view css, std::string_view tip);

  double height_;
  Axis x_;
  Axis y_;
  std::string says_;
  double right_;
  std::string shapes_;
  std::string marks_;
  std::string labels_;
  double mark_free_ = 0;    // pixels: the end of the last mark's name
  double label_free_ = -1;  // likewise, downwards, for labels
};

}  // namespace hearsay::experiments
