#pragma once

#include <memory>
#include <string>

#include "muster/actor/actor_system.hpp"
#include "muster/cluster/node.hpp"
#include "muster/net/page_server.hpp"

/// A node's HTTP endpoints; see docs/guide/clusters.md. Internal to this folder.
namespace muster::cluster {

/// Opens the HTTP port. Returns null if `address` is empty, or if the server from an earlier join is still running.
[[nodiscard]] result<std::unique_ptr<net::page_server>> open_pages(const actor_system& system,
                                                                   const std::string& address);

/// Serves the HTTP endpoints until the system actors stop, so that they stay available while the node is leaving.
void serve_pages(actor_system& system, const std::shared_ptr<node>& handle, std::unique_ptr<net::page_server> server);

}  // namespace muster::cluster
