#pragma once

#include <Ice/Locator.h>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>
#include "muster/base/event.hpp"
#include "muster/grid/daemon/passed_sockets.hpp"
#include "muster/grid/daemon/settings/host_port.hpp"
#include "muster/grid/local_locator/node_access.hpp"
#include "muster/grid/node/replicas/grid_view.hpp"

namespace muster::grid::local_locator {

/// A node's locator for the programs on its machine: `Locator`, `LocatorRegistry`, `Query` and `Ice/LocatorFinder`, on
/// loopback and without TLS. It has two threads of its own. See docs/reference/ice.md.
class server {
 public:
  struct options {
    daemon::host_and_port wanted{};
    std::string instance_name{};
    std::filesystem::path directory{};  ///< for `locator-port`, `locator-answers` and `locator-objects`
    bool checks_callers{false};         ///< verify which process registers an adapter; set if the grid uses TLS
    std::string advertised_address{};   ///< see `node::options::advertised_address`
    std::function<std::shared_ptr<const node::grid_view>()> grid{};  ///< any thread may call it
  };
  struct ports {
    node_access node;
    /// The locators of the replicas with which the node has sessions, the best first. It must not block.
    std::function<std::vector<std::shared_ptr<Ice::LocatorPrx>>()> replicas;
  };

  /// Opens the port, or another one if it is taken. Connections wait until `start`.
  [[nodiscard]] static result<std::unique_ptr<server>> open(const options& settings, daemon::passed_sockets& inherited,
                                                            event_log& log);
  server(const server&) = delete;
  server& operator=(const server&) = delete;
  virtual ~server() = default;

  /// The value for `Ice.Default.Locator`.
  [[nodiscard]] virtual const std::string& proxy() const noexcept = 0;
  virtual void start(const Ice::CommunicatorPtr& communicator, ports dependencies) = 0;
  /// Remembers the well-known objects of the node's servers. Any thread may call it.
  virtual void note_objects(std::vector<catalog::encoded_proxy> objects) = 0;
  /// Stops the threads, and adds the listening socket to `out`. Call it before the communicator is destroyed. Later
  /// calls do nothing.
  virtual void stop(daemon::passed_sockets& out) = 0;

 protected:
  server() = default;
};

}  // namespace muster::grid::local_locator
