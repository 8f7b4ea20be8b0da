#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>
#include "muster/grid/front_end/dns/packet.hpp"
#include "muster/grid/front_end/dns/zone.hpp"
#include "muster/grid/services/nearness.hpp"

namespace muster::grid::front_end::dns {

/// The instances from which the records of a service's name were built. With these, a change of the service costs only
/// the records that it touches.
struct record_sources {
  using rank = std::pair<catalog::health, services::distance>;

  catalog::named_map<services::instance> instances{};
  std::vector<std::string> tags{};
  rank best{};                     ///< the rank of the listed instances, if the name asks for the nearest ones
  int listed{0};                   ///< how many instances give a record, even one of the other address family
  std::map<record, int> counts{};  ///< how many instances give each answer
};

/// Makes `content` hold all DNS records of `name` that match the query type `type`, without following aliases. Returns
/// whether it has changed. Pass the same `sources` in each call for the same `content`.
///
/// Except for CNAME records, the records are sorted by a hash, so their order looks random, is the same on all
/// replicas, and hardly changes when an instance comes or goes.
[[nodiscard]] bool update_content(reply& content, record_sources& sources, const zone_name& name, record_type type,
                                  const services::view& view, const daemon::service_settings& settings);

}  // namespace muster::grid::front_end::dns
