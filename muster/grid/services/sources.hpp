#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>
#include "muster/grid/catalog/state.hpp"
#include "muster/grid/deployment/grid_state.hpp"
#include "muster/grid/services/cluster_state.hpp"
#include "muster/grid/services/view.hpp"

/// Functions that convert registrations, adapters, deployed servers and other sources into service instances. They
/// leave `instance::history` empty.
namespace muster::grid::services {

/// Where the callers of a grid's services are. A loopback address serves them only if they all share one machine.
enum class audience : std::uint8_t { one_machine, several_machines };

[[nodiscard]] bool is_loopback(std::string_view host);

[[nodiscard]] instance instance_of(const std::shared_ptr<const catalog::registration>& record);
[[nodiscard]] instance instance_of(const actor_offer& offer);
/// Converts a dynamically registered Ice adapter into a service instance. `withdrawn` is null unless the adapter was
/// withdrawn because it failed its check.
[[nodiscard]] instance instance_of(const catalog::adapter& adapter, const catalog::withdrawal* withdrawn,
                                   audience callers = audience::one_machine);

/// Returns the instance that represents a replica in the built-in service `consul`.
[[nodiscard]] instance instance_of_replica(const std::string& name, const service_instance& described);

/// Assigns the instance to a host, so that the host's checks also affect the instance's health. `host` may be null.
[[nodiscard]] instance on_host(instance one, const std::shared_ptr<const catalog::host>& host);

/// Calls `visit` with the old and the new state of each changed instance of a host. Either pointer may be null.
void for_each_hosted_change(const catalog::hosted* before, const catalog::hosted* after,
                            const std::function<void(std::optional<instance>, std::optional<instance>)>& visit);

/// Returns an instance for each of the server's adapters, and one more if the server sets `Muster.Service.Name`.
/// `agent` is null unless the server's node is an agent.
/// `has_failed` means that the server has exited unexpectedly since it last passed. Its instances are then not idle.
[[nodiscard]] std::vector<instance> instances_of(const catalog::descriptor::server_entry& server,
                                                 const std::vector<const catalog::descriptor::adapter_entry*>& adapters,
                                                 const deployment::grid_state& grid,
                                                 const catalog::host* agent = nullptr, bool has_failed = false,
                                                 audience callers = audience::one_machine);

/// Updates a deployed instance with the status from its own node, independently of any replica.
[[nodiscard]] instance as_reported(instance deployed, const node::protocol::server_status& status);

}  // namespace muster::grid::services
