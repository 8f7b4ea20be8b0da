#pragma once

#include <memory>
#include <string>

#include <Ice/Ice.h>

#include "muster/grid/registry/replica_runtime.hpp"

namespace muster::grid::ice {

/// Wraps the locator or the query servant, so that a stale replica never answers "not found". While this replica is
/// stale, it forwards lookups to a replica with newer data. If there is none, or it does not answer, `servant` answers.
/// If `servant` finds nothing, the request fails and its connection closes, so that the client's retry can reach
/// another replica. The exception is a lookup of one of the registry's own objects, which may still be answered with
/// "not found".
[[nodiscard]] std::shared_ptr<Ice::Object> with_referrals(std::shared_ptr<Ice::Object> servant,
                                                          registry::replica_runtime& runtime, std::string replica_name);

}  // namespace muster::grid::ice
