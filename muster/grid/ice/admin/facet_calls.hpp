#pragma once

#include <memory>

#include <Ice/Ice.h>

#include "muster/grid/node/protocol/inspection.hpp"

namespace muster::grid::ice {

/// Copies an incoming request into a value that can be forwarded.
[[nodiscard]] node::protocol::facet_call to_facet_call(byte_view parameters, const Ice::Current& current);

/// Sends `call` to the facet `call.facet` of `object`, without waiting. `done` gets a `facet_reply` or an error within
/// `facet_call_timeout`.
void call_facet(const std::shared_ptr<Ice::ObjectPrx>& object, const node::protocol::facet_call& call,
                const node::protocol::inspection_done& done);

}  // namespace muster::grid::ice
