#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>

namespace muster::bench::scale {

/// The factor by which a row's figure should grow from N to 10 N.
enum class growth : std::uint8_t { constant = 1, linear = 10 };

/// Measures rows, and prints them as the lines that bench/scale/trial.py reads. A row that throws is reported as
/// failed, and the next row still runs. Times are the CPU time of all threads of this process.
class meter {
 public:
  using action = std::function<void()>;

  /// `length` is how long a repeated operation runs, and a fifth of the time for which an idle process is observed.
  explicit meter(std::chrono::duration<double> length) : length_{length} {}

  /// Reports the figure that `measure` returns.
  void row(std::string_view label, std::string_view unit, const std::function<double()>& measure,
           growth expected = growth::constant) const;
  /// Runs `work` once, and reports its time divided by `count`.
  void each(std::string_view label, std::size_t count, const action& work) const;
  /// Reports the time of one call of `work`.
  void repeated(std::string_view label, const action& work, growth expected = growth::constant) const;
  /// Reports the time that the process uses in a second while this thread sleeps.
  void idle(std::string_view label, growth expected = growth::constant) const;

  /// Calls `work` again and again, and returns the time of one call. A first call warms up, and is left out.
  [[nodiscard]] double time_per_call_us(const action& work) const;

 private:
  std::chrono::duration<double> length_;
};

/// Reports that the current row has failed, or the set-up if no row has begun.
void report_error(std::string_view message);

}  // namespace muster::bench::scale
