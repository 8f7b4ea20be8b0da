#pragma once

#include "muster/grid/front_end/dns/packet.hpp"
#include "muster/grid/front_end/dns/zone.hpp"

namespace muster::dns {

/// Returns all DNS records of `name` that match the query type `type`, without following aliases. Except for CNAME
/// records, they are sorted by a hash, so their order looks random, is the same on all replicas, and hardly changes
/// when an instance comes or goes.
[[nodiscard]] reply content_of(const zone_name& name, record_type type, const services::view& view,
                               const config::service_settings& settings);

}  // namespace muster::dns
