#pragma once

#include <memory>
#include <string>

#include <Ice/Ice.h>

#include "muster/grid/registry/service.hpp"

namespace muster::ice {

/// Wraps the locator or the query servant. While the replica is outdated, a lookup goes to the replica that knows
/// better. If there is none, or it does not answer, `servant` answers. But where that finds nothing, the request fails
/// and its connection closes, so that the client's retry can reach another replica.
[[nodiscard]] std::shared_ptr<Ice::Object> with_referrals(std::shared_ptr<Ice::Object> servant,
                                                          registry::service& service, std::string replica_name);

}  // namespace muster::ice
