#pragma once

#include <functional>
#include <set>
#include <string>

#include "muster/config/ip_network.hpp"
#include "muster/grid/catalog/encoded_proxy.hpp"
#include "muster/os/strand.hpp"

namespace muster::grid::registry::probes {

/// Checks once a second whether the machine still has a replica's address. It watches the first published address that
/// belongs to the machine, ignoring loopback and container bridges. While that address is missing, the replica
/// publishes each change of the machine's addresses. It still reports the loss, because clients may have the lost
/// address in their locator proxy.
class address_watch {
 public:
  /// These callbacks run on the watch's thread.
  struct ports {
    /// Publishes the machine's current addresses, and returns the replica's internal endpoints.
    std::function<catalog::encoded_proxy()> publish;
    /// Called with the address when it is lost, and with an empty string when it is back.
    std::function<void(std::string)> on_change;
  };

  address_watch(catalog::encoded_proxy published, ports replica);

 private:
  void look();

  const ports replica_;
  std::set<config::ip_address> external_;  ///< the machine's addresses at the last call of `publish`
  std::string address_;
  bool is_lost_{false};
  os::strand strand_{{.name = "address"}};
};

}  // namespace muster::grid::registry::probes
