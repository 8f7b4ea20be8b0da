#include "muster/receptionist/service_host.hpp"

#include <array>
#include <limits>

namespace muster {

/// Keys share these by their hash. A program may make a key for each customer, so there is no table that could grow.
struct service_host::turn_counters {
  std::array<std::atomic<std::size_t>, 1024> by_hash{};
};

service_host::service_host(actor_system& system, std::shared_ptr<muster::cluster::node> cluster_node)
    : system_{&system},
      cluster_{std::move(cluster_node)},
      receptionist_{muster::receptionist::start(system, cluster_)},
      turns_{std::make_shared<turn_counters>()} {}

spawn_options service_host::options_for(bool can_restart) {
  if (!can_restart) return {};
  // Bad requests must not be able to take a service away.
  return {.on_failure = {supervision::action::restart, std::numeric_limits<std::size_t>::max(),
                         /*window=*/std::chrono::seconds{1}}};
}

std::shared_ptr<std::atomic<std::size_t>> service_host::turn_counter_of(const any_key& key) const {
  return {turns_, &turns_->by_hash.at(key.hash() % turns_->by_hash.size())};
}

}  // namespace muster
