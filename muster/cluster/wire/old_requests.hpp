#pragma once

#include <cstdint>
#include <vector>

#include "muster/actor/actor_address.hpp"
#include "muster/base/bytes.hpp"

namespace muster::cluster {

/// Scans an encoded message for `reply_to` refs that belong to asks of the node `asker`, and returns those asks'
/// numbers. Only links to releases 0.3.0 and 0.4.0 need this, because their requests carry no metadata that identifies
/// the ask. Internal to this folder.
[[nodiscard]] std::vector<std::uint64_t> asks_named_in(byte_view content, const actor_node& asker);

}  // namespace muster::cluster
