#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "muster/grid/node/protocol/messages.hpp"

namespace muster::grid::node::protocol {

/// The record with which the next node process adopts a running server. The order of the members defines the format.
struct running_server {
  std::uint32_t format{1};
  catalog::descriptor::server_plan started_plan{};
  catalog::descriptor::server_plan running_plan{};  ///< the plan whose properties were last sent to the process
  /// The changed properties that the process has not confirmed yet. In each entry, the field `service` holds the name
  /// of the admin facet through which they are set.
  std::vector<catalog::descriptor::communicator_plan> undelivered{};
  std::uint64_t assigned_properties{0};  ///< `hash_of_properties` of the plan without the node's own properties
  catalog::encoded_proxy process{};
  std::vector<active_adapter> adapters{};
  std::int64_t started_at_ms{0};
  std::uint32_t starts{0};
  std::string check_failure{};
  bool is_activating{false};
};

}  // namespace muster::grid::node::protocol
