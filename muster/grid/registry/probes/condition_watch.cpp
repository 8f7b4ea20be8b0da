#include "muster/grid/registry/probes/condition_watch.hpp"

#include <utility>

#include <fmt/format.h>

#include "muster/os/clock.hpp"

namespace muster::probes {
namespace {

constexpr std::chrono::seconds look_interval{5};

std::string disk_warning_for(const std::filesystem::path& directory) {
  constexpr std::uintmax_t ample_bytes = std::uintmax_t{10} << 30U;
  std::error_code failure;
  const auto space = std::filesystem::space(directory, failure);
  if (failure || space.available >= ample_bytes || space.available >= space.capacity / 10) return {};
  return fmt::format("the disk of '{}' is {}% full", directory.string(), 100 - space.available * 100 / space.capacity);
}

}  // namespace

condition_watch::condition_watch(subjects watched, std::function<void(node_protocol::daemon_condition)> on_change)
    : watched_{std::move(watched)}, on_change_{std::move(on_change)} {
  look();
}

void condition_watch::look() {
  node_protocol::daemon_condition current{MUSTER_VERSION,
                                          watched_.other_disk_warning ? watched_.other_disk_warning() : "",
                                          watched_.certificate.early_warning(os::wall_clock_ms())};
  for (const auto& directory : watched_.directories) {
    if (current.disk_warning.empty()) current.disk_warning = disk_warning_for(directory);
  }
  if (std::exchange(last_, current) != current) on_change_(current);
  strand_.at(strand_.now() + look_interval, [this] { look(); });
}

}  // namespace muster::probes
