#include "bench/scale/library/meter.hpp"

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <exception>
#include <string>
#include <thread>
#include <utility>

#include <fmt/format.h>

namespace muster::bench::scale {
namespace {

void print_line(std::string line) {
  std::ranges::replace(line, '\n', ' ');
  fmt::print("{}\n", line);
  std::fflush(stdout);
}

double cpu_time_us(const meter::action& work) {
  const std::clock_t before = std::clock();
  work();
  return 1e6 * static_cast<double>(std::clock() - before) / CLOCKS_PER_SEC;
}

}  // namespace

void report_error(std::string_view message) { print_line(fmt::format("error\t{}", message)); }

void meter::row(std::string_view label, std::string_view unit, const std::function<double()>& measure,
                growth expected) const {
  print_line(fmt::format("row\t{}\t{}\t{}", label, unit, int{std::to_underlying(expected)}));
  try {
    print_line(fmt::format("value\t{}", measure()));
  } catch (const std::exception& failure) {
    report_error(failure.what());
  }
}

void meter::each(std::string_view label, std::size_t count, const action& work) const {
  row(label, "µs", [&] { return cpu_time_us(work) / static_cast<double>(count); });
}

void meter::repeated(std::string_view label, const action& work, growth expected) const {
  row(label, "µs", [&] { return time_per_call_us(work); }, expected);
}

void meter::idle(std::string_view label, growth expected) const {
  // tidy: allow, because idle time is measured
  const auto rest = [](std::chrono::duration<double> time) { std::this_thread::sleep_for(time); };
  const auto observed = 5 * length_;
  rest(2 * length_);  // so that the work of the set-up has ended
  row(label, "ms/s", [&] { return cpu_time_us([&] { rest(observed); }) / 1e3 / observed.count(); }, expected);
}

double meter::time_per_call_us(const action& work) const {
  work();
  const auto end = std::chrono::steady_clock::now() + length_;
  std::size_t calls = 0;
  // The batches double, so that reading the clock does not count for a fast operation.
  const double total_us = cpu_time_us([&] {
    do {
      for (const std::size_t goal = 2 * calls + 1; calls < goal; ++calls) work();
    } while (std::chrono::steady_clock::now() < end);
  });
  return total_us / static_cast<double>(calls);
}

}  // namespace muster::bench::scale
