#include "bench/workloads/run.hpp"

#include <cstdio>
#include <cstdlib>
#include <fstream>

#include <fmt/format.h>

namespace muster::bench::workloads {
namespace {

/// Unlike the figure of `getrusage`, this one does not include the memory that the process had before `exec`.
number peak_resident_kib() {
  std::ifstream status{"/proc/self/status"};
  number kibibytes = 0;
  for (std::string word; status >> word;) {
    if (word == "VmHWM:") status >> kibibytes;
  }
  return kibibytes;
}

}  // namespace

run::run(const workload& entry, run_options options, probe counter)
    : workload_{entry}, options_{std::move(options)}, probe_{counter} {}

void run::measure(const std::function<void()>& start) {
  auto future = outcome_.get_future();
  if (probe_.start != nullptr) probe_.start();
  const auto started_at = std::chrono::steady_clock::now();
  start();
  if (future.wait_for(std::chrono::minutes{2}) != std::future_status::ready) {
    fail("the actors have not finished within two minutes");
  }
  if (probe_.stop != nullptr) counts_ = probe_.stop();
  counts_.emplace_back("peak_kib", peak_resident_kib());
  const auto [checksum, finished_at] = future.get();
  elapsed_ = finished_at - started_at;
  const number expected = workload_.checksum(size());
  if (checksum != expected) fail(fmt::format("the checksum is {}, but must be {}", checksum, expected));
}

void run::finish(number checksum) { outcome_.set_value({checksum, std::chrono::steady_clock::now()}); }

void run::fail(std::string_view reason) const {
  fmt::print(stderr, "the workload {} failed: {}\n", workload_.name, reason);
  std::_Exit(1);
}

std::string run::as_json() const {
  auto text = fmt::format(R"({{"workload": "{}", "size": {}, "messages": {}, "seconds": {:.6f})", workload_.name,
                          size(), workload_.messages(size()), elapsed_.count());
  for (const auto& [name, count] : counts_) text += fmt::format(R"(, "{}": {})", name, count);
  return text + '}';
}

}  // namespace muster::bench::workloads
