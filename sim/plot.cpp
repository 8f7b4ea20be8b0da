#include "sim/plot.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <string_view>

#include <fmt/format.h>

namespace muster::sim {

namespace {

constexpr double width = 860;
constexpr double height = 420;
constexpr double margin_left = 60;
constexpr double margin_right = 270;  // for the names of the lines
constexpr double margin_top = 40;
constexpr double margin_bottom = 50;
constexpr double inner_width = width - margin_left - margin_right;
constexpr double inner_height = height - margin_top - margin_bottom;

// A palette for colour-blind readers (Okabe and Ito, "Color Universal Design", 2008).
constexpr std::array<std::string_view, 7> colours{"#0072b2", "#d55e00", "#009e73", "#cc79a7",
                                                  "#e69f00", "#56b4e9", "#888888"};

/// The step between ticks: 1, 2 or 5 times a power of ten, giving about six ticks.
double tick_step(double range) {
  const double ideal_step = range / 6;
  const double power = std::pow(10, std::floor(std::log10(ideal_step)));
  for (const double step : {1.0, 2.0, 5.0}) {
    if (ideal_step <= step * power) return step * power;
  }
  return 10 * power;
}

std::string escaped(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '<') {
      out += "&lt;";
    } else if (c == '&') {
      out += "&amp;";
    } else {
      out += c;
    }
  }
  return out;
}

}  // namespace

std::string to_svg(const plot_frame& frame, const std::vector<plot_line>& lines) {
  double x_max = 0;
  for (const plot_line& line : lines) {
    for (const auto& [x, y] : line.points) x_max = std::max(x_max, x);
  }
  if (x_max <= 0) x_max = 1;
  const auto svg_x = [&](double x) { return margin_left + x / x_max * inner_width; };
  const auto svg_y = [&](double y) { return margin_top + (1 - y / frame.y_max) * inner_height; };

  std::string out = fmt::format(
      "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {0:.0f} {1:.0f}\" font-family=\"sans-serif\" "
      "font-size=\"13\" fill=\"#777\">\n"
      "<text x=\"{2:.0f}\" y=\"22\" font-size=\"16\">{3}</text>\n",
      width, height, margin_left, escaped(frame.title));
  for (double x = 0; x <= x_max * 1.0001; x += tick_step(x_max)) {
    out += fmt::format(
        "<path d=\"M{0:.1f} {1:.1f}V{2:.1f}\" stroke=\"#777\" stroke-opacity=\".25\"/>"
        "<text x=\"{0:.1f}\" y=\"{3:.1f}\" text-anchor=\"middle\">{4:g}</text>\n",
        svg_x(x), margin_top, margin_top + inner_height, margin_top + inner_height + 18, x);
  }
  for (double y = 0; y <= frame.y_max * 1.0001; y += tick_step(frame.y_max)) {
    out += fmt::format(
        "<path d=\"M{0:.1f} {1:.1f}H{2:.1f}\" stroke=\"#777\" stroke-opacity=\".25\"/>"
        "<text x=\"{3:.1f}\" y=\"{4:.1f}\" text-anchor=\"end\">{5:g}</text>\n",
        margin_left, svg_y(y), margin_left + inner_width, margin_left - 6, svg_y(y) + 4, y);
  }
  out += fmt::format(
      "<text x=\"{:.1f}\" y=\"{:.1f}\" text-anchor=\"middle\">{}</text>\n"
      "<text transform=\"translate(16 {:.1f}) rotate(-90)\" text-anchor=\"middle\">{}</text>\n",
      margin_left + inner_width / 2, height - 12, escaped(frame.x_label), margin_top + inner_height / 2,
      escaped(frame.y_label));
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const std::string_view colour = colours[i % colours.size()];
    const std::string_view dashes = i < colours.size() ? "" : " stroke-dasharray=\"6 4\"";
    out += fmt::format("<polyline fill=\"none\" stroke=\"{}\" stroke-width=\"2\"{} points=\"", colour, dashes);
    for (const auto& [x, y] : lines[i].points) out += fmt::format("{:.1f},{:.1f} ", svg_x(x), svg_y(y));
    const double legend_y = margin_top + 10 + 22 * static_cast<double>(i);
    out += fmt::format(
        "\"/>\n<path d=\"M{0:.1f} {1:.1f}h22\" stroke=\"{2}\" stroke-width=\"3\"{3}/>"
        "<text x=\"{4:.1f}\" y=\"{5:.1f}\">{6}</text>\n",
        margin_left + inner_width + 16, legend_y, colour, dashes, margin_left + inner_width + 44, legend_y + 4,
        escaped(lines[i].name));
  }
  return out + "</svg>\n";
}

}  // namespace muster::sim
