#pragma once

#include <string>
#include <utility>
#include <vector>

namespace muster::sim {

/// One line of a plot. Its points are sorted by x.
struct plot_line {
  std::string name;
  std::vector<std::pair<double, double>> points;
};

struct plot_frame {
  std::string title;
  std::string x_label;
  std::string y_label;
  double y_max{100};
};

/// Draws a plot as SVG, with both axes starting at 0. The output is deterministic, and suits both light and dark
/// backgrounds.
[[nodiscard]] std::string to_svg(const plot_frame& frame, const std::vector<plot_line>& lines);

}  // namespace muster::sim
