#include "bench/receptionist/workload_samples.hpp"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <stdexcept>
#include <string_view>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <boost/json.hpp>

#include "bench/interleaved.hpp"

namespace muster::bench {
namespace {

/// The line of JSON that a program of bench/workloads has printed.
class workload_output {
 public:
  /// Runs the program to its end.
  workload_output(receptionist_context& env, const workloads::workload& entry, const std::string& program,
                  const std::string& setting, int threads) {
    const std::vector<std::string> command{env.sibling_program(program), std::string{entry.name},
                                           fmt::format("--size={}", env.scaled(entry.full_size)),
                                           fmt::format("--threads={}", threads), "--setting=" + setting};
    process child{command, env.folder.make(program) / "log"};
    child.wait();
    // A program prints its figures last, and only if the run has succeeded. Warnings may precede them.
    const std::string log = child.log_tail();
    const auto begin = log.rfind(R"({"workload")");
    if (begin == std::string::npos) {
      throw std::runtime_error{fmt::format("\"{}\" printed no figures\n{}", fmt::join(command, " "), log)};
    }
    figures_ = boost::json::parse(log.substr(begin));
  }

  [[nodiscard]] double operator[](std::string_view name) const { return figures_.at(name).to_number<double>(); }

 private:
  boost::json::value figures_;
};

void add_timing(workload_series& series, const workload_output& output) {
  series.messages_per_second.push_back(output["messages"] / output["seconds"]);
  series.peak_mib.push_back(output["peak_kib"] / 1024);
}

void add_locks(workload_samples& samples, const workload_output& output) {
  samples.locks_per_message.push_back(output["locks"] / output["messages"]);
  samples.hottest_shared_locks_per_message.push_back(output["hottest_shared_locks"] / output["messages"]);
  samples.moved_locks_percent.push_back(100 * output["moved_locks"] / std::max(output["locks"], 1.0));
}

}  // namespace

workload_samples sample_workload(receptionist_context& env, const workloads::workload& entry) {
  const auto run = [&](const std::string& program, const std::string& setting, int threads = 2) {
    return workload_output{env, entry, program, setting, threads};
  };
  workload_samples samples;
  std::vector<std::function<void()>> runs{
      [&] { add_locks(samples, run("bench-workloads-locks", "plain")); },
      [&] { add_timing(samples.one_thread, run("bench-workloads", "plain", /*threads=*/1)); },
      [&] { add_timing(samples.plain, run("bench-workloads", "plain")); },
      [&] { add_timing(samples.registered, run("bench-workloads", "registered")); }};
  std::vector<std::vector<workload_series>> settings_by_library;
  for (const actor_library& library : env.libraries) {
    auto& by_setting = settings_by_library.emplace_back(library.settings.size());
    for (std::size_t n = 0; n < by_setting.size(); ++n) {
      by_setting[n].name = fmt::format("{}, {}", library.version, library.settings[n]);
      runs.emplace_back([&run, &library, &series = by_setting[n], n] {
        add_timing(series, run("bench-workloads-" + library.name, library.settings[n]));
      });
    }
  }
  interleaved(env.rounds, runs.size(), [&](std::size_t n) {
    samples.cores.sample();
    runs[n]();
  });
  for (const auto& by_setting : settings_by_library) {
    samples.peers.push_back(
        std::ranges::max(by_setting, {}, [](const auto& series) { return median(series.messages_per_second); }));
  }
  return samples;
}

}  // namespace muster::bench
