#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <future>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bench/workloads/catalog.hpp"

namespace muster::bench::workloads {

/// Named counts that a program adds to its output.
using named_counts = std::vector<std::pair<std::string_view, number>>;

/// Counts something during the timed part of a run. Both functions are optional.
struct probe {
  void (*start)(){nullptr};
  named_counts (*stop)(){nullptr};
};

struct run_options {
  number size{0};  ///< a positive multiple of `workload::size_step`
  std::size_t threads{0};
  std::string setting{};  ///< one of `library::settings`
};

/// One execution of a workload. The main thread sets up the actors and calls `measure`, and one actor calls `finish`.
/// The run must outlive the actors.
class run {
 public:
  run(const workload& entry, run_options options, probe counter);

  [[nodiscard]] workload_id id() const noexcept { return workload_.id; }
  [[nodiscard]] number size() const noexcept { return options_.size; }
  [[nodiscard]] std::size_t threads() const noexcept { return options_.threads; }
  [[nodiscard]] const std::string& setting() const noexcept { return options_.setting; }

  /// Starts the clock, calls `start`, and waits until an actor calls `finish`. Calls `fail` if the checksum is wrong,
  /// or if it is still missing after two minutes.
  void measure(const std::function<void()>& start);
  /// Stops the clock. Any thread may call it, but only once.
  void finish(number checksum);
  /// Prints the reason and exits the process with 1. Any thread may call it.
  [[noreturn]] void fail(std::string_view reason) const;

  /// The figures as one line of JSON. Call it after `measure`.
  [[nodiscard]] std::string as_json() const;

 private:
  struct outcome {
    number checksum;
    std::chrono::steady_clock::time_point finished_at;
  };

  const workload& workload_;
  const run_options options_;
  const probe probe_;
  std::promise<outcome> outcome_;
  std::chrono::duration<double> elapsed_{0};
  named_counts counts_;
};

}  // namespace muster::bench::workloads
