#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace muster::bench {

[[nodiscard]] double median(std::vector<double> samples);
/// The samples must be positive, and there must be at least one.
[[nodiscard]] double geometric_mean(const std::vector<double>& samples);
/// The smallest sample x such that at least `fraction` of all samples are at or below x. `fraction` is in (0, 1].
[[nodiscard]] double quantile(std::vector<double> samples, double fraction);

/// Muster's figures are compared with two baselines. These are the headings of their columns.
struct baseline_names {
  std::string stock = "stock";        ///< the competing product, such as IceGrid
  std::string constant = "constant";  ///< a yardstick, such as a server that always gives the same answer
};

/// The goal for Muster's figure in a row: a ratio to one of the two baselines (`baseline_names`), or an absolute value.
/// `at_least(0.9, times_stock)` means at least 0.9 times the figure in the column `stock`.
struct target {
  enum class kind : std::uint8_t { of_stock, of_constant, absolute };
  kind basis = kind::of_stock;
  enum class bound : std::uint8_t { at_least, at_most };
  bound direction = bound::at_least;
  double value = 0;
};

/// The basis of a target, as in `at_least(0.9, times_stock)`.
inline constexpr auto times_stock = target::kind::of_stock;
inline constexpr auto times_constant = target::kind::of_constant;
inline constexpr auto absolute = target::kind::absolute;

[[nodiscard]] constexpr target at_least(double value, target::kind basis) {
  return {basis, target::bound::at_least, value};
}
[[nodiscard]] constexpr target at_most(double value, target::kind basis) {
  return {basis, target::bound::at_most, value};
}

/// One row of the result table. If a measurement is repeated, `stock[n]` and `muster[n]` come from the same
/// repetition. A column that was not measured stays empty.
struct row {
  std::string measurement;  ///< the short name of the measurement, such as "failover"; several rows may share it
  std::string label;        ///< what this row shows, such as "master killed: longest time between two answers"
  std::string unit;
  std::vector<double> stock{};
  std::vector<double> muster{};
  std::vector<double> constant{};
  std::vector<target> targets{};
  std::string remark{};
};

/// The median of the ratios `samples[n] / baseline[n]`. If the lengths differ, returns the ratio of the medians.
[[nodiscard]] std::optional<double> ratio(const std::vector<double>& samples, const std::vector<double>& baseline);
/// Whether the row meets `goal`. Empty if the goal refers to a column that was not measured.
[[nodiscard]] std::optional<bool> is_met(const row& line, const target& goal);

/// A row's medians on one line, for progress output.
[[nodiscard]] std::string as_line(const row& line, const baseline_names& names = {});
/// The rows as a Markdown table.
[[nodiscard]] std::string as_table(const std::vector<row>& rows, const baseline_names& names = {});
/// The rows as JSON, with all samples, the machine and the versions.
[[nodiscard]] std::string as_json(const std::vector<row>& rows, const std::string& command, int rounds,
                                  const baseline_names& names = {});

}  // namespace muster::bench
