#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>
#include "muster/grid/catalog/state.hpp"
#include "muster/grid/deployment/grid_state.hpp"
#include "muster/grid/services/cluster_state.hpp"
#include "muster/grid/services/view.hpp"

/// Turns what each source knows into instances, still without their history.
namespace muster::services {

[[nodiscard]] instance instance_of(const std::shared_ptr<const catalog::registration>& record);
[[nodiscard]] instance instance_of(const actor_offer& offer);
/// `withdrawn` may be null.
[[nodiscard]] instance instance_of(const catalog::adapter& adapter, const catalog::withdrawal* withdrawn);

/// One for each of the server's adapters, and one if it sets `Muster.Service.Name`.
[[nodiscard]] std::vector<instance> instances_of(const descriptor::server_entry& server,
                                                 const std::vector<const descriptor::adapter_entry*>& adapters,
                                                 const deployment::grid_state& grid);

}  // namespace muster::services
