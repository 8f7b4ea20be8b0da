#include "muster/grid/agent/machine_watch.hpp"

#include <chrono>
#include <utility>

#include "muster/grid/daemon/metrics/agent_metrics.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/host_addresses.hpp"

namespace muster::grid::agent {

machine_watch::machine_watch(subjects watched, agent_driver& agent, event_log& log)
    : watched_{std::move(watched)}, agent_{agent}, log_{log} {
  has_had_address_ = address_file_.load(log).value_or(node::envelope::opened{}).content == address_;
  look();
}

void machine_watch::look() {
  constexpr std::uint64_t misses_per_call = 5;
  std::error_code failure;
  if (const auto space = std::filesystem::space(watched_.directory, failure); !failure) {
    disk_bytes_ = space.capacity;
    disk_free_bytes_ = space.available;
  }
  if (os::may_be_own_address(watched_.address)) {
    // Record that the machine has had this address. If the write fails, the next process cannot detect that the address
    // is lost, and assumes that it belongs to a NAT router.
    if (!std::exchange(has_had_address_, true)) (void)address_file_.save(address_);
    if (std::exchange(misses_, 0) != 0) agent_.handle_address_lost(/*is_lost=*/false);
  } else if (has_had_address_) {
    if (misses_ == 0) {
      log_.write(event{severity::error, "address_lost"}
                     .with("address", watched_.address)
                     .with("message",
                           "this machine no longer has the agent's address, so all its instances are critical; restore "
                           "the address, or restart the agent with another --bind"));
      agent_.handle_address_lost(/*is_lost=*/true);
    }
    if (++misses_ % misses_per_call == 0 && watched_.on_address_lost) watched_.on_address_lost();
  }
  strand_.at(strand_.now() + std::chrono::seconds{1}, [this] { look(); });
}

std::string machine_watch::metrics_text() const {
  const auto known = agent_.current();
  daemon::metrics::agent_counts counts{
      .is_stale = !known->has_source,
      .since_contact = known->has_source ? duration{} : os::now() - known->last_contact,
      .disk_bytes = disk_bytes_,
      .disk_free_bytes = disk_free_bytes_};
  const auto& local = known->snapshot.local;
  const auto* of_host = catalog::worst_of(local.host->checks);
  const auto at_best = of_host != nullptr ? of_host->last.status : catalog::health::passing;
  for (const auto& stored : local.instances) {
    ++counts.instances.at(static_cast<std::size_t>(std::max(at_best, stored.value.content->status())));
  }
  return to_prometheus_text(counts);
}

}  // namespace muster::grid::agent
