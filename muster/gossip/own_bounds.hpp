#pragma once

#include <cstdint>

#include "muster/base/result.hpp"
#include "muster/gossip/identity.hpp"
#include "muster/gossip/messages.hpp"
#include "muster/gossip/options.hpp"

namespace muster::gossip {

/// Checks a new local registration against the per-node bounds, for callers that count registrations themselves instead
/// of asking `gossip::replicator`. `count` is how many registrations the node has. Fails with `invalid_argument` for an
/// empty key or path, or with `limit_exceeded` and a message that names the bound.
[[nodiscard]] result<void> check_own_bounds(const options& bounds, const shared_text& key, const entry& entry,
                                            std::int64_t count);

}  // namespace muster::gossip
