#pragma once

#include <cstdint>
#include <vector>

#include "muster/actor/actor_address.hpp"
#include "muster/base/bytes.hpp"

namespace muster::cluster {

/// The numbers of the asks of `asker` whose `reply_to` an encoded message holds. It is only for links with nodes of
/// 0.3.0 and 0.4.0, whose requests have no record. Internal to this folder.
[[nodiscard]] std::vector<std::uint64_t> asks_named_in(byte_view content, const actor_node& asker);

}  // namespace muster::cluster
