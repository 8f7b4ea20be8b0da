#pragma once

#include <cstdint>

#include "muster/base/result.hpp"
#include "muster/gossip/identity.hpp"
#include "muster/gossip/messages.hpp"
#include "muster/gossip/options.hpp"

namespace muster::gossip {

/// Checks whether this node may make one more registration, without needing a `gossip::replicator`. `count` is how many
/// registrations the node has already. Fails with `invalid_argument` for an empty key or path. Fails with
/// `limit_exceeded` if the key, path or type is too long, or if `count` has reached `registrations_per_origin_max`.
[[nodiscard]] result<void> check_own_bounds(const options& bounds, const shared_text& key, const entry& entry,
                                            std::int64_t count);

}  // namespace muster::gossip
