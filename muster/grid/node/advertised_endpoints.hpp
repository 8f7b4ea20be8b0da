#pragma once

#include <span>
#include <string_view>

#include "muster/grid/node/options.hpp"
#include "muster/grid/node/protocol/messages.hpp"

/// Behind NAT, an Ice server registers endpoints at its machine's inner address. The node translates them in its
/// reports, rather than in the server's configuration, because Ice 3.7 cannot publish another host for a port that the
/// system chooses. So a running server follows a new `--advertise` without a restart.
namespace muster::grid::node {

/// Moves the endpoints that stand for this machine to `settings.advertised_address`, if there is one. An adapter keeps
/// the published endpoints that `plan` sets, and any other host that its endpoints name.
void advertise_endpoints(std::span<protocol::active_adapter> adapters, const catalog::descriptor::server_plan& plan,
                         const options& settings);

/// Undoes `advertise_endpoints` for a caller on this machine. Only the endpoints of the `own` adapters change, because
/// other machines may share the advertised address.
[[nodiscard]] catalog::encoded_proxy with_local_hosts(const catalog::encoded_proxy& proxy, std::string_view advertised,
                                                      std::span<const protocol::active_adapter> own);

}  // namespace muster::grid::node
