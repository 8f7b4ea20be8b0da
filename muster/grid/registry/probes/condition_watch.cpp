#include "muster/grid/registry/probes/condition_watch.hpp"

#include <utility>

#include <fmt/format.h>

#include "muster/grid/registry/probes/disk_probe.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::grid::registry::probes {
namespace {

using node::protocol::disk_fault;
using node::protocol::disk_warning;

constexpr std::chrono::seconds probe_interval{5};
constexpr std::chrono::milliseconds probe_poll_interval{200};

disk_warning check_all_space(const std::vector<std::filesystem::path>& directories) {
  for (const auto& directory : directories) {
    if (auto warning = check_space(directory); warning.fault != disk_fault::none) return warning;
  }
  return {};
}

}  // namespace

condition_watch::condition_watch(subjects watched, std::function<void(node::protocol::daemon_condition)> on_change)
    : watched_{std::move(watched)}, on_change_{std::move(on_change)} {
  report(check_all_space(watched_.directories));
  strand_.at(strand_.now() + probe_interval, [this] { begin_probe(); });
}

void condition_watch::begin_probe() {
  std::packaged_task<disk_warning()> probe{[directories = watched_.directories] {
    const auto warning = check_writing(directories.front());
    const auto lack_of_space = warning.fault == disk_fault::failing ? disk_warning{} : check_all_space(directories);
    return lack_of_space.fault == disk_fault::none ? warning : lack_of_space;
  }};
  probe_ = probe.get_future();
  auto thread = os::try_start_thread("disk probe", std::move(probe));
  if (!thread) {
    strand_.at(strand_.now() + probe_interval, [this] { begin_probe(); });
    return;
  }
  thread->detach();  // it may hang forever
  await_probe(strand_.now() + node::protocol::disk_timeout);
}

void condition_watch::await_probe(instant deadline) {
  if (probe_.wait_for(std::chrono::seconds{0}) == std::future_status::ready) {
    report(probe_.get());
    strand_.at(strand_.now() + probe_interval, [this] { begin_probe(); });
    return;
  }
  if (strand_.now() >= deadline) {
    report({disk_fault::failing, fmt::format("'{}' hangs in a write", watched_.directories.front().string())});
  }
  strand_.at(strand_.now() + probe_poll_interval, [this, deadline] { await_probe(deadline); });
}

void condition_watch::report(disk_warning disk) {
  node::protocol::daemon_condition current{MUSTER_VERSION, std::move(disk), watched_.certificate_warning()};
  if (watched_.other_disk_warning && !current.has_failing_disk()) {
    if (auto other = watched_.other_disk_warning(); other.fault != disk_fault::none) current.disk = std::move(other);
  }
  if (!current.has_failing_disk()) watched_.on_sound_disk();
  if (std::exchange(last_, current) != current) on_change_(current);
}

}  // namespace muster::grid::registry::probes
